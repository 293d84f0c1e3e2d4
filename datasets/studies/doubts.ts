/** Finds why a criterion's answer for one patient may be wrong, so that the report can say so. */
import type { StudyEvent } from '../../client/studies/study-types.ts'
import { isBefore } from './days.ts'
import type { Denial, Fact, PatientFacts } from './facts.ts'

export const DOUBTS = {
  uncoded: 'records of that kind were passed over, because they have no code of its code systems',
  contradicted:
    'a record counts although a later one refutes it, or says that the medicine is not taken',
} as const

export const systemOf = (term: string): string => term.slice(0, term.indexOf('|'))

const denies = (denial: Denial, fact: Fact): boolean =>
  denial.event === fact.event &&
  !isBefore(denial.recorded, fact.recorded) &&
  denial.terms.some((term) => fact.terms.includes(term))

/** `found` are the facts that match the criterion, whose codes are of `systems`. */
export function doubtOf(
  { facts, denials }: PatientFacts,
  found: readonly Fact[],
  event: StudyEvent | undefined,
  systems: ReadonlySet<string>,
): keyof typeof DOUBTS | undefined {
  if (found.some((fact) => fact.isCurrent && denials.some((each) => denies(each, fact))))
    return 'contradicted'
  const isUncoded = ({ terms, namedTerms }: Fact): boolean =>
    ![...terms, ...namedTerms].some((term) => systems.has(systemOf(term)))
  const isPassedOver =
    systems.size > 0 && facts.some((each) => each.event === event && isUncoded(each))
  return isPassedOver ? 'uncoded' : undefined
}
