/** Compares the patient of a held message with a patient on record. */
import type { HeldPerson } from 'stele/portal'

const disagree = (a: readonly string[], b: readonly string[]): boolean =>
  a.length > 0 && b.length > 0 && !a.some((each) => b.includes(each))

const namesIn = ({ names }: HeldPerson): string[] =>
  names.map((name) => name.normalize().toLowerCase())

const numbersIn = ({ identifiers }: HeldPerson, system: string): string[] =>
  identifiers.filter((each) => each.system === system).map(({ value }) => value)

/** Says which fields differ. What only one of the two has is no difference. */
export function findDifferences(a: HeldPerson, b: HeldPerson): Record<keyof HeldPerson, boolean> {
  return {
    names: disagree(namesIn(a), namesIn(b)),
    birthDates: disagree(a.birthDates, b.birthDates),
    identifiers: a.identifiers.some(({ system }) =>
      disagree(numbersIn(a, system), numbersIn(b, system)),
    ),
  }
}
