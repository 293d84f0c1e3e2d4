/** A message that a chart has already stores nothing, but its sender is told what is closed of it. */
import { newestOf } from '../../primitives/calls/chart-log.ts'
import type { ImportRun } from '../writes/import-run.ts'
import { everTagged, hasClosedRecords } from '../charts/log-index.ts'
import { resourcesOf } from '../enrolment/claim.ts'
import { instanceOf } from '../charts/resource-entry.ts'
import { draftDocumentOnly } from './document-only.ts'
import { draftUpdate } from './drafts.ts'
import { nameOf } from './working-view.ts'

/** As `draftUpdate`, and counts the closed records of a resend among the run's skipped ones. */
export const draftOrCount =
  (run: ImportRun): typeof draftUpdate =>
  async (conversion, view, labeller) => {
    const drafted = conversion.fullBundle
      ? await draftDocumentOnly(run, conversion, view, labeller)
      : await draftUpdate(conversion, view, labeller)
    if (drafted !== undefined) return drafted
    for (const { stored, scope } of view.charts.filter((each) =>
      hasClosedRecords(each.stored.log),
    )) {
      for (const resource of resourcesOf(conversion)) {
        const entry = everTagged(stored.log, scope.tags.tagOf(instanceOf(nameOf(resource)))).at(-1)
        const state = entry === undefined ? 'live' : newestOf(entry).state
        if (state !== 'live') run.skipped[state]++
      }
    }
    return undefined
  }
