/**
 * Keeps the content of a withdrawn or erased record from returning inside a live one.
 *
 * Release 0.5.0 stored each mention of a visit, and each version of a note whose number it did not
 * read, as a record of its own. Today they are joined, and tombstones never bar a new version of a
 * live record. So where such a record is closed, the resource arrives as that release made it.
 */
import { imagingDocumentOf } from '../../clinical/imaging-document.ts'
import { idOf, typeOf } from './elements.ts'
import { withoutOtherMentions } from './joined-visits.ts'
import { numberKeys } from './keys.ts'
import { withoutLaterComponentNumbers } from './note-numbers.ts'
import type { ChartView, Resource } from './view.ts'

/** Returns the elements to change, of which undefined ones are to be removed. */
function findReduction(view: ChartView, resource: Resource): Resource {
  const type = typeOf(resource)
  if (type === 'Encounter' && numberKeys(resource).some((key) => view.hasClosed?.(type, key)))
    return withoutOtherMentions(resource)
  if (
    type === 'DocumentReference' &&
    view.isRetired?.(`${type}/${idOf(resource)}`, numberKeys(resource))
  )
    return withoutLaterComponentNumbers(resource)
  // The name of a finding's study is the title of its original.
  const original = imagingDocumentOf(resource)
  if (original && view.isRetired?.(`DocumentReference/${original.id}`, []))
    return { extension: undefined }
  return {}
}

export function withoutClosedParts(view: ChartView, resource: Resource): Resource {
  const reduction = findReduction(view, resource)
  if (Object.keys(reduction).length === 0) return resource
  const elements = Object.entries({ ...resource, ...reduction })
  return Object.fromEntries(elements.filter(([, value]) => value !== undefined))
}
