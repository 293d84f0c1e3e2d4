/** Who a chart is about, by its own Patient resources. */
import type { ChartResource } from 'stele'
import { foldedWords } from './filter.ts'
import { keyOf } from './items.ts'
import { listOf, resourceOf, textOf } from './json.ts'
import { nameWords, personName } from './values.ts'

export interface Person {
  /** The `keyOf` its account. */
  readonly account: string
  readonly name: string
  /** Earlier names too. */
  readonly names: readonly string[]
  readonly birthDate: string
}

export function peopleIn(resources: readonly ChartResource[]): Person[] {
  return resources.flatMap(({ subject, descriptor, bytes }) => {
    const json = descriptor.resourceType === 'Patient' ? resourceOf(bytes) : undefined
    if (json === undefined) return []
    const names = listOf(json['name']).map(nameWords).filter(Boolean)
    const birthDate = textOf(json['birthDate'])
    return [{ account: keyOf(subject), name: personName(json), names, birthDate }]
  })
}

/** A note may leave out a middle name, or the birth date. What either side lacks is not compared. */
export function differsFrom(person: Person, note: Pick<Person, 'name' | 'birthDate'>): boolean {
  const [a, b] = [person.birthDate, note.birthDate]
  if (!a.startsWith(b) && !b.startsWith(a)) return true
  const words = foldedWords(note.name)
  const fits = (name: string): boolean => words.every((word) => foldedWords(name).includes(word))
  return person.names.length > 0 && !person.names.some(fits)
}
