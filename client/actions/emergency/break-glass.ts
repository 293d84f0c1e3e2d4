/** Break-glass for a clinician: the emergency summary, then the rest (docs/clinicians/emergency.md). */
import { equalBytes, toHex } from '../../../primitives/bytes.ts'
import { SteleError } from '../../../primitives/error.ts'
import { DETAILS_LIMITS } from '../../../privacy/audit-details.ts'
import { checkFilter } from '../../charts/filter.ts'
import type { ChartFilter } from '../../charts/filter.ts'
import type { ChartInput, ChartOptions, ChartResource } from '../../charts/types.ts'
import type { Client } from '../../create-client.ts'
import { CARD_ACCOUNTS_MAX } from '../../emergency/card.ts'
import {
  EMERGENCY_CAUTION,
  MEDICINES_CAUTION,
  MISSING_CAUTION,
  OLDER_CAUTION,
  SUMMARY_CAUTION,
} from '../../emergency/caution.ts'
import { catchUp, firstStep, secondStep } from '../../emergency/declaration.ts'
import type { Declaration } from '../../emergency/declaration.ts'
import { identityConflictOf } from '../../emergency/identity-conflict.ts'
import type { IdentityConflict } from '../../emergency/identity-conflict.ts'
import { invalidCall } from '../../invalid.ts'
import { mergedAccounts } from '../on-demand.ts'
import { readMergedChart } from '../read-chart.ts'
import type { AddedAccount, MergedChart } from '../read-chart.ts'
import { checkAuditors } from '../request-access.ts'

export interface BreakGlassInput extends ChartFilter, Pick<ChartInput, 'details' | 'auditors'> {
  /** The accounts of one patient, for example from `parseEmergencyCard`. */
  readonly subjects: readonly Uint8Array[]
}

export interface EmergencyChart extends MergedChart {
  readonly emergencies: readonly Declaration[]
  /** Show this with the resources, also when there are none. It starts with a conflict's warning. */
  readonly caution: string
  /** If set, the accounts may be of different people: show `resources` apart, by `subject`. */
  readonly identityConflict: IdentityConflict | null
}

export interface BreakGlassOptions extends Omit<ChartOptions, 'onOlderAtSecondStep'> {
  /** Called before the reading, which may still be denied. */
  readonly onDeclared?: (emergency: Declaration) => void
}

/**
 * Declares an emergency at each account and reads the summary. An open emergency is used again, so
 * a retry is safe. `details.reason` must not be empty. Check `identityConflict`, `failed` and
 * `missing`. Only if no account could be read, it throws as `readChart`, or `CLIENT_TX_FAILED` for
 * the declaration.
 */
export function breakGlass(
  client: Client,
  input: BreakGlassInput,
  options: BreakGlassOptions = {},
): Promise<EmergencyChart> {
  return readAfter(firstStep, client, input, options)
}

/**
 * The second step: reads the rest of the chart too, and notifies everyone again. It is safe to
 * repeat. Throws as `breakGlass`, and `CLIENT_NO_EMERGENCY` without the first step.
 */
export function extendBreakGlass(
  client: Client,
  input: BreakGlassInput,
  options: BreakGlassOptions = {},
): Promise<EmergencyChart> {
  return readAfter(secondStep, client, input, options)
}

/** A declaration cannot be taken back, so all input is checked before it. */
function checkInput(input: BreakGlassInput): void {
  const { subjects, details } = input
  const fits = subjects.length > 0 && subjects.length <= CARD_ACCOUNTS_MAX
  if (!fits || subjects.some(({ length }) => length !== 32))
    throw invalidCall('subjects', `must be 1 to ${CARD_ACCOUNTS_MAX} account ids`)
  for (const field of ['who', 'device', 'reason'] as const) {
    const text = details[field]
    const max = DETAILS_LIMITS[`${field}Max`]
    if (typeof text !== 'string' || text.length > max || /\p{Cs}/u.test(text))
      throw invalidCall(`details.${field}`, `must be text of at most ${max} characters`)
  }
  if (!/[\p{L}\p{N}]/u.test(details.reason))
    throw invalidCall('details.reason', 'must state why this is an emergency')
  checkFilter(input)
  checkAuditors(input)
}

/** A care plan is in the summary only for its code status, so the rest waits for the second step. */
async function trimCarePlans(
  resources: MergedChart['resources'],
  emergencies: readonly Declaration[],
): Promise<MergedChart['resources']> {
  const isDue = ({ subject, descriptor }: ChartResource): boolean =>
    descriptor.resourceType === 'CarePlan' &&
    !emergencies.some((each) => each.full && equalBytes(each.subject, subject))
  if (!resources.some(isDue)) return resources
  const { withOnlyCodeStatus } = await import('../../emergency/care-plans.ts')
  return resources.map((each) => (isDue(each) ? withOnlyCodeStatus(each) : each))
}

async function readAfter(
  step: typeof firstStep,
  client: Client,
  input: BreakGlassInput,
  { onDeclared, ...options }: BreakGlassOptions,
): Promise<EmergencyChart> {
  checkInput(input)
  const { subjects, ...asked } = input
  await catchUp(client, options)
  const failed: MergedChart['failed'][number][] = []
  const distinct = new Map(subjects.map((subject) => [toHex(subject), subject]))
  const attempt = <T>(subject: Uint8Array, work: Promise<T>): Promise<T | undefined> =>
    work.catch((error: unknown) => {
      if (options.signal?.aborted === true || !(error instanceof SteleError)) throw error
      return void failed.push({ subject, error })
    })
  const results = await Promise.all(
    [...distinct.values()].map((subject) => attempt(subject, step(client, subject, options))),
  )
  // A node names merged accounts only to a clinician who has declared.
  const added: AddedAccount[] = []
  for (const { subject: via } of results.filter((each) => each !== undefined)) {
    const merged = await attempt(via, mergedAccounts(client, via, { ...options, purpose: 'BTG' }))
    for (const subject of merged?.accounts.filter((id) => !distinct.has(toHex(id))) ?? []) {
      distinct.set(toHex(subject), subject)
      added.push({ subject, via })
      // The merge may have come after the first step.
      const declared = await attempt(subject, firstStep(client, subject, options))
      const isDone = declared === undefined || step === firstStep
      results.push(isDone ? declared : await attempt(subject, step(client, subject, options)))
    }
  }
  const emergencies = results.filter((each) => each !== undefined)
  if (emergencies.length === 0) throw failed[0]!.error
  for (const each of emergencies) onDeclared?.(each)
  const accounts = emergencies.map(({ subject }) => ({ subject }))
  const use = { action: 'read', purpose: 'BTG', capacity: 'emergency' } as const
  let hasOlder = false
  const chart = await readMergedChart(
    client,
    { ...asked, ...use, accounts },
    { partial: true, ...options, onOlderAtSecondStep: () => (hasOlder = true) },
  )
  const isFull = emergencies.every(({ full }) => full)
  const later = isFull ? [] : [SUMMARY_CAUTION, hasOlder && OLDER_CAUTION]
  const identityConflict = identityConflictOf(chart.resources)
  const gap = chart.missing.length > 0 && MISSING_CAUTION
  const caution = [
    identityConflict?.warning,
    gap,
    !isFull && MEDICINES_CAUTION,
    EMERGENCY_CAUTION,
    ...later,
  ]
    .filter(Boolean)
    .join(' ')
  for (const each of chart.failed)
    if (!failed.some(({ subject }) => equalBytes(subject, each.subject))) failed.push(each)
  added.push(...(chart.added ?? []).filter(({ subject }) => !distinct.has(toHex(subject))))
  return {
    ...chart,
    resources: await trimCarePlans(chart.resources, emergencies),
    failed,
    ...(added.length > 0 && { added }),
    emergencies,
    caution,
    identityConflict,
  }
}
