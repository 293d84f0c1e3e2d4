/** Break-glass for a clinician: the emergency summary, then the rest (docs/clinicians/emergency.md). */
import { isNarrowed, type ChartFilter } from '../../charts/filter.ts'
import type { WholeChartOptions } from '../../charts/types.ts'
import type { Client } from '../../create-client.ts'
import { firstStep, resumeStep, secondStep } from '../../emergency/declaration.ts'
import { checkInput } from '../../emergency/declare-all.ts'
import { EmergencyReading } from '../../emergency/emergency-reading.ts'
import { orInOutage } from '../../emergency/in-outage.ts'
import type { BreakGlassInput, BreakGlassOptions, EmergencyChart } from '../../emergency/types.ts'
import { invalidCall } from '../../invalid.ts'
import type { OpenedChart } from '../open-chart.ts'

export type { BreakGlassInput, BreakGlassOptions, EmergencyChart }

/**
 * Declares an emergency at each account and reads the summary. An open emergency is used again, so
 * a retry is safe. `details.reason` must not be empty. Check `identityConflict`, `failed` and
 * `missing`. Only if no account could be read, it throws as `readChart`, or `CLIENT_TX_FAILED` for
 * the declaration.
 *
 * Of a long chart it opens only what the current entries rest on, if the keeper answers. The caution
 * then says so. With a filter, it searches all records of the first step.
 *
 * If the network is down, every step falls back on the charts that the clinician's own hospital keeps,
 * and the result has `outage`. Where that is not possible, it throws `CLIENT_NETWORK_DOWN`.
 */
export async function breakGlass(
  client: Client,
  input: BreakGlassInput,
  options: BreakGlassOptions = {},
): Promise<EmergencyChart> {
  checkInput(input)
  return orInOutage(client, options, async (through) => {
    const reading = await EmergencyReading.after(firstStep, through, input, options)
    return isNarrowed(input) || reading.isAnyFull ? reading.readAll() : (await reading.open()).chart
  })
}

/**
 * The second step: reads the rest of the chart too, and notifies everyone again. It is safe to
 * repeat. Throws as `breakGlass`, and `CLIENT_NO_EMERGENCY` without the first step.
 */
export async function extendBreakGlass(
  client: Client,
  input: BreakGlassInput,
  options: BreakGlassOptions = {},
): Promise<EmergencyChart> {
  checkInput(input)
  return orInOutage(client, options, async (through) =>
    (await EmergencyReading.after(secondStep, through, input, options)).readAll(),
  )
}

export interface OpenBreakGlassInput extends Omit<BreakGlassInput, keyof ChartFilter> {
  /**
   * `summary` is the step of `breakGlass`, and `full` that of `extendBreakGlass`. `resume` declares
   * nothing: an account without an open emergency fails with `CLIENT_NO_EMERGENCY`.
   */
  readonly step: 'summary' | 'full' | 'resume'
}

/**
 * Takes a step of break-glass, and opens the chart as `openChart` does. Each load gets only what the
 * step allows, and renews `caution` and `identityConflict`. Throws as the step's own function.
 */
export async function openBreakGlass(
  client: Client,
  { step, ...input }: OpenBreakGlassInput,
  options: BreakGlassOptions & Pick<WholeChartOptions, 'keep' | 'onReadingWhole'> = {},
): Promise<OpenedChart<EmergencyChart>> {
  const declare = { summary: firstStep, full: secondStep, resume: resumeStep }[step]
  if (declare === undefined) throw invalidCall('step', 'must be summary, full or resume')
  checkInput(input)
  return orInOutage(client, options, async (through) =>
    (await EmergencyReading.after(declare, through, input, options)).open(),
  )
}
