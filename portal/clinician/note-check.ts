/** Compares what a patient said of herself with the accounts of her chart. */
import { differsFrom, type Person } from 'stele/summary'

/** Of accounts that agree with each other, one may lack a middle name, so any of their names will do. */
export function contradictsNote(
  people: readonly Person[],
  note: Pick<Person, 'name' | 'birthDate'>,
  { isApart }: { readonly isApart: boolean },
): boolean {
  const current = people.filter(({ isReplaced }) => !isReplaced)
  const names = current.flatMap((each) => each.names)
  return current.some((each) => differsFrom(isApart ? each : { ...each, names }, note))
}
