/**
 * Drafts a message unless the chart has it already. Such a resend stores nothing, but its sender is
 * told how many of its records were withdrawn or erased since.
 */
import type { Labeller } from '../../interop/labels/labeller.ts'
import { newestOf } from '../../primitives/calls/charts/chart-log.ts'
import type { ImportRun } from '../writes/import-run.ts'
import { everTagged, mayHaveRemovedRecords } from '../charts/log-index.ts'
import { resourcesOf } from '../enrolment/claim.ts'
import { instanceOf } from '../charts/resource-entry.ts'
import { draftDocumentOnly } from './document-only.ts'
import { draftUpdate, type DraftedMessage } from './drafts.ts'
import type { SentConversion } from './messages.ts'
import { nameOf, WorkingView } from './working-view.ts'

/**
 * Drafts a conversion. A resend gives undefined, and `run` counts its withdrawn and erased records.
 */
export async function draftUnlessResent(
  run: ImportRun,
  conversion: SentConversion,
  view: WorkingView,
  labeller: Labeller,
): Promise<DraftedMessage | undefined> {
  const drafted = conversion.fullBundle
    ? await draftDocumentOnly(run, conversion, view, labeller)
    : await draftUpdate(conversion, view, labeller)
  if (drafted !== undefined) return drafted
  for (const state of findClosedStates(conversion, view)) run.skipped[state]++
  return undefined
}

/** Lists the state of each record of the conversion that is no longer live. */
function findClosedStates(
  conversion: SentConversion,
  view: WorkingView,
): ('withdrawn' | 'erased')[] {
  const charts = view.charts.filter(({ stored }) => mayHaveRemovedRecords(stored.log))
  return charts.flatMap(({ stored, scope }) =>
    resourcesOf(conversion).flatMap((resource) => {
      const tag = scope.tags.tagOf(instanceOf(nameOf(resource)))
      const entry = everTagged(stored.log, tag).at(-1)
      const state = entry === undefined ? 'live' : newestOf(entry).state
      return state === 'live' ? [] : [state]
    }),
  )
}
