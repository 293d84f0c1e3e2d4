/**
 * Updates the mark that lets break-glass open a restricted record while it is current, such as an
 * active medication or a pregnancy. It is safe to repeat.
 */
import type { ChartLog } from '../../client/actions/get-chart-log.ts'
import { CURRENT_MARK } from '../../primitives/calls/charts/current-mark.ts'
import { isWithinConfidentiality } from '../../primitives/calls/labels.ts'
import { flagsOf, newestOf, type ChartEntry } from '../../primitives/calls/charts/chart-log.ts'
import { decodeFlags } from '../../primitives/calls/charts/pack-labels.ts'
import { hasTag } from '../../primitives/calls/charts/record-links.ts'
import { planAndRelabel, type LinkParts } from './link-patient.ts'
import type { NameParts } from './link-plan.ts'
import { keepFormerDefault } from './former-default.ts'

export interface MarkParts extends LinkParts, NameParts {
  /** The erased or lost accounts of the patient who has these merged accounts. */
  readonly findFormerAccounts: (group: readonly Uint8Array[]) => Promise<Uint8Array[]>
}

/** Whether the entry is the live, newest version of a restricted record in the emergency summary. */
function mayOpenByMark(entry: ChartEntry): boolean {
  const { confidentiality, summary } = decodeFlags(flagsOf(entry))
  return (
    summary &&
    !isWithinConfidentiality(confidentiality, 'N') &&
    entry.state === 'live' &&
    newestOf(entry) === entry
  )
}

export const hasMarks = ({ chart }: ChartLog): boolean =>
  chart.entries.some((entry) => mayOpenByMark(entry) && hasTag(entry, CURRENT_MARK))

/**
 * Marks one patient's current records, and unmarks the others. False if it must be tried again.
 * Call it after the summary's flags are complete.
 */
export async function markCurrent(
  parts: MarkParts,
  logs: readonly ChartLog[],
  since: bigint,
): Promise<boolean> {
  if (!logs.some(({ chart }) => chart.entries.some(mayOpenByMark))) return true
  return planAndRelabel(parts, logs, async (accounts) => {
    const { planMarks } = await import('./plan-marks.ts')
    const { lazyRefusedFinder } = await import('./rewrite-names.ts')
    const erased = logs.filter(({ head }) => head.erased)
    const plan = await planMarks(accounts, {
      since,
      nowMs: parts.client.nowMs(),
      erased,
      refusedIn: (source) => lazyRefusedFinder(parts, source),
    })
    const group = logs.filter(({ head }) => !head.erased).map(({ chart }) => chart.subject)
    if (plan.hasCurrent)
      await keepFormerDefault(parts, group, await parts.findFormerAccounts(group))
    return plan
  })
}
