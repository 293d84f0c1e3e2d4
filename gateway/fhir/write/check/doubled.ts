/** Notices the lines of a bulk import that their chart already has from another source. */
import { writtenBy } from '../../../../institution/charts/resource-entry.ts'
import { findDoubled } from '../../../../institution/ingest/doubled-records.ts'
import { Refusal } from '../../../core/refusal.ts'
import type { AdmittedRequest } from '../rules/admit.ts'
import { authorshipOf } from '../shared/authorship.ts'
import { refuseAll, RefusedStep } from '../shared/outcome.ts'
import type { Warning, Write } from '../shared/write.ts'
import type { LabelledWrite } from './labelled-writes.ts'

const WARNING =
  'it is now stored twice, because the chart has it from another source. If both come from one ' +
  'system, the first is updated only by the route that stored it. To have such a ' +
  'chart refused before anything is stored in it, send the header "Prefer: handling=strict"'
const REFUSAL =
  'the chart has some of these lines from another source. If they come from the same system, ' +
  'import them by the route that stored them. If not, send them again without handling=strict'

/** Warns of each such line. A strict import instead refuses all lines for that chart. */
export function checkDoubled(
  { caller, options }: AdmittedRequest,
  writes: readonly LabelledWrite[],
): Warning[] | RefusedStep {
  // An application must learn nothing of the hospital's records, and has fingerprints of its own.
  if (!options.isImport || caller.grant.author) return []
  const importer = {
    ownTag: writtenBy(authorshipOf(caller).writerAccount!),
    // A scope alone opens no chart, so the client must also have read-back.
    mayRead: (type: string): boolean =>
      caller.grant.profile.readBack && caller.scopes.allows(type, 's'),
  }
  const warnings: Warning[] = []
  const inDoubledCharts: Write[] = []
  for (const [chart, list] of Map.groupBy(writes, ({ target }) => target.chart)) {
    const resources = list.map(({ resource }) => resource)
    const doubled = new Set(findDoubled(chart.stored, chart.scope, resources, importer))
    if (doubled.size === 0) continue
    for (const { target, resource } of list) {
      const { write } = target.placed
      inDoubledCharts.push(write)
      if (doubled.has(resource)) warnings.push({ write, message: WARNING })
    }
  }
  if (!options.refusesDoubled || warnings.length === 0) return warnings
  const refusal = new Refusal(409, 'GATEWAY_OTHER_SOURCE', REFUSAL)
  return new RefusedStep(refuseAll(inDoubledCharts, refusal))
}
