/** Checks that the accounts which a link's number has found are of one person. */
import type { ChartResource } from 'stele'
import { identityConflictOf } from 'stele/portal'
import { keyOf, peopleIn, type Person } from 'stele/summary'
import type { PatientAccount } from './target.ts'

export interface Candidate {
  readonly account: PatientAccount
  /** Undefined if the account could not be read, or its readable records name nobody. */
  readonly person: Person | undefined
}

/** Lists the accounts to choose from, unless each has a name and they all agree. */
export function candidatesIn(
  accounts: readonly PatientAccount[],
  resources: readonly ChartResource[],
): Candidate[] | undefined {
  const people = peopleIn(resources).filter(({ name }) => name)
  const candidates = accounts.map((account) => ({
    account,
    person: people.find((each) => each.account === keyOf(account.subject)),
  }))
  const isOnePerson =
    candidates.every(({ person }) => person) && identityConflictOf(resources) === null
  return accounts.length === 1 || isOnePerson ? undefined : candidates
}
