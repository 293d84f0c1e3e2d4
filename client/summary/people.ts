/** Who a chart is about, by its own Patient resources. */
import { strictWordsOf } from '../../clinical/names.ts'
import type { ChartResource } from '../charts/types.ts'
import { listOf, resourceOf, textOf } from '../../clinical/json.ts'
import { nameWords, personName } from '../../clinical/values.ts'
import { keyOf } from './items.ts'

export interface Person {
  /** The `patientKey` of its account. */
  readonly account: string
  readonly isReplaced: boolean
  readonly name: string
  /** Earlier names too. */
  readonly names: readonly string[]
  readonly birthDate: string
}

/** The same for all merged accounts. */
export const patientKey = ({ subject, mergedInto }: ChartResource): string =>
  keyOf(mergedInto ?? subject)

/** The survivors of merges come first. */
export function peopleIn(resources: readonly ChartResource[]): Person[] {
  const people = resources.flatMap((resource) => {
    const { mergedInto, descriptor, bytes } = resource
    const json = descriptor.resourceType === 'Patient' ? resourceOf(bytes) : undefined
    if (json === undefined) return []
    const names = listOf(json['name']).map(nameWords).filter(Boolean)
    const birthDate = textOf(json['birthDate'])
    const isReplaced = mergedInto !== undefined
    return [{ account: patientKey(resource), isReplaced, name: personName(json), names, birthDate }]
  })
  return people.sort((a, b) => Number(a.isReplaced) - Number(b.isReplaced))
}

/** A note may leave out a middle name, or the birth date. What either side lacks is not compared. */
export function differsFrom(person: Person, note: Pick<Person, 'name' | 'birthDate'>): boolean {
  const a = person.birthDate
  const b = note.birthDate
  if (!a.startsWith(b) && !b.startsWith(a)) return true
  const words = strictWordsOf(note.name)
  const fits = (name: string): boolean => words.every((word) => strictWordsOf(name).includes(word))
  return person.names.length > 0 && !person.names.some(fits)
}
