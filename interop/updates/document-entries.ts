/** Recognizes an entry of a FHIR document in a later one, which usually gives it a new `fullUrl`. */
import { textAt } from '../../clinical/json.ts'
import { identifiersOf, searchName } from '../fhir/search.ts'
import { codeOf, msOf, timeOf, typeOf } from './elements.ts'
import { EVENT_TYPES } from './keys.ts'
import type { Resource } from './view.ts'

const IDENTIFIERS_MAX = 8

/**
 * Builds a name for an entry from each of its identifiers. Vendors reuse identifiers, so a name
 * also has the code, and the time of an event or episode.
 */
function buildNames(entry: Resource): string[] {
  const type = typeOf(entry)
  if (type === 'Composition' || !('subject' in entry || 'patient' in entry)) return []
  const isEvent = EVENT_TYPES.test(type) || type === 'MedicationAdministration'
  const time = isEvent ? timeOf(entry) : textAt(entry, 'onsetDateTime', 'effectivePeriod.start')
  // Nothing tells an undated event from another of its kind, so it gets no name.
  if (isEvent && time === '') return []
  return identifiersOf(entry['identifier'])
    .filter(({ system }) => system !== '')
    .slice(0, IDENTIFIERS_MAX)
    .map((each) => `${searchName(type, each)} ${codeOf(entry)} ${msOf(time) ?? ''}`)
}

/** For each entry, the names that no other entry of the document has. */
export function businessNames(entries: readonly Resource[]): string[][] {
  const names = entries.map((each) => [...new Set(buildNames(each))])
  const uses = Map.groupBy(names.flat(), (name) => name)
  return names.map((ofEntry) => ofEntry.filter((name) => uses.get(name)!.length === 1))
}
