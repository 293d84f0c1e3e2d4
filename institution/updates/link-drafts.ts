/** Tells the drafts of one message or document which records they repeat. */
import { textAt } from '../../clinical/json.ts'
import type { PlannedResource } from '../../interop/fhir/plan.ts'
import { citedIds } from '../../interop/updates/elements.ts'
import { originOf } from '../../interop/updates/keys.ts'
import { toHex } from '../../primitives/bytes.ts'
import { InputLinks } from '../links/input-links.ts'
import type { Known, WorkingView } from './working-view.ts'
import type { ResourceDraft } from '../writes/pack-import.ts'

type Changed = Omit<Known, 'draft'> & { draft: ResourceDraft }

/**
 * Storing sees only what changes in one account. `planned` also has the unchanged records and those
 * of merged accounts, and starts with one resource for each of `changed`.
 */
export function linkDrafts(
  changed: readonly Changed[],
  planned: readonly PlannedResource[],
  view: WorkingView,
): void {
  const { made } = new InputLinks(planned)
  changed.forEach((each, at) => {
    const { inside = [], outside = [] } = made.get(planned[at]!) ?? {}
    const names = [
      ...inside.map(({ resourceType, id }) => `${resourceType}/${id}`),
      ...quotedParents(each),
    ]
    const madeInto = [...names.map((name) => referenceTo(name, each, view)), ...outside]
    if (madeInto.length > 0) each.draft = { ...each.draft, madeInto }
  })
}

/** A susceptibility has the name of its organism, which is that result's value. */
const quotedParents = ({ resource }: Known): string[] =>
  textAt(resource, 'derivedFrom.display') && originOf(resource) === 'message'
    ? citedIds(resource, 'derivedFrom').map((id) => `Observation/${id}`)
    : []

/** A record that is not stored together with `from` goes by its record id. */
function referenceTo(name: string, from: Known, view: WorkingView): string {
  const known = view.known.get(name)
  if (known === undefined) return name
  const { chart, draft, resource } = known
  if (draft !== undefined && chart === from.chart) return name
  const record = known.record ?? chart.stored.byName(chart.scope, draft!.name).record
  return `${resource['resourceType']}/${toHex(record)}`
}
