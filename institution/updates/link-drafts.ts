/**
 * Links each draft with the records whose content it repeats, as an original message repeats its
 * results. An erasure of those records then reaches the draft's record too.
 *
 * A draft is a record version that is not stored yet. Its links are the names in `madeInto`.
 */
import { textAt } from '../../clinical/json.ts'
import type { PlannedResource } from '../../interop/fhir/import/plan.ts'
import { citedIds } from '../../interop/updates/elements.ts'
import { originOf } from '../../interop/updates/keys.ts'
import { toHex } from '../../primitives/bytes.ts'
import { InputLinks } from '../links/input-links.ts'
import type { ChangedRecord } from './changed-record.ts'
import type { KnownRecord, WorkingView } from './working-view.ts'

/**
 * Returns the changes with their links. Storing cannot find all of these, because it sees only what
 * changes in one account. `planned` starts with one resource for each of `changed`, and also has
 * the unchanged records and those of merged accounts.
 */
export function linkDrafts(
  changed: readonly ChangedRecord[],
  planned: readonly PlannedResource[],
  view: WorkingView,
): ChangedRecord[] {
  const { made } = new InputLinks(planned)
  return changed.map((each, at) => {
    const { inside = [], outside = [] } = made.get(planned[at]!) ?? {}
    const names = [
      ...inside.map(({ resourceType, id }) => `${resourceType}/${id}`),
      ...quotedParents(each),
    ]
    const madeInto = [...names.map((name) => referenceTo(name, each, view)), ...outside]
    return madeInto.length > 0 ? { ...each, draft: { ...each.draft, madeInto } } : each
  })
}

/** Lists the results whose value this one repeats, as a susceptibility names its organism. */
const quotedParents = ({ resource }: KnownRecord): string[] =>
  textAt(resource, 'derivedFrom.display') && originOf(resource) === 'message'
    ? citedIds(resource, 'derivedFrom').map((id) => `Observation/${id}`)
    : []

/**
 * Names the target of a link. A record that is not stored together with `from` goes by its record
 * id.
 */
function referenceTo(name: string, from: KnownRecord, view: WorkingView): string {
  const known = view.known.get(name)
  if (known === undefined) return name
  const { chart, draft, resource } = known
  if (draft !== undefined && chart === from.chart) return name
  const record = known.record ?? chart.stored.byName(chart.scope, draft!.name).record
  return `${resource['resourceType']}/${toHex(record)}`
}
