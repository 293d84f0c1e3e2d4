/** Decides which officers may act for a patient who has no device. */
import { isOfPerson } from '../../../primitives/calls/directives/directive-matcher.ts'
import type { Actor } from '../../../primitives/calls/directives/directives.ts'
import { custodianMember } from '../../charts/read.ts'
import { refusedActors } from '../../guardians/oversight.ts'
import type { FamilySources } from '../../guardians/read.ts'
import { accounts } from '../../identity/accounts.ts'
import { isWhollyErased } from '../../identity/merges/erasures.ts'
import { isClaimed } from '../../identity/merges/groups.ts'
import { mergeRowOf } from '../../identity/merges/tables.ts'
import { isOfficerOf } from '../../identity/officers.ts'
import { lacksSignIn } from '../../identity/persons.ts'
import type { Reader } from '../../runtime/table.ts'
import { liveDirectives } from '../directives.ts'
import { keptRefusals } from '../inherited.ts'
import { personFacts } from '../person-facts.ts'
import type { PAPER_CODES } from './codes.ts'

/** The account and those merged with it, the survivor first. A choice has one part for each. */
export const listPaperAccounts = (reader: Reader, patient: Uint8Array): Uint8Array[] =>
  mergeRowOf(reader, patient)
    .group.map(({ account }) => account)
    .filter((account) => !isWhollyErased(reader, account))

/** Whether the account is an officer of the institution that keeps the patient's chart. */
function isOfficerFor(
  { reader, timeMs }: FamilySources,
  officer: Uint8Array,
  patient: Uint8Array,
): boolean {
  const found = reader.get(accounts, patient)
  if (found?.kind !== 'patient') return false
  const member = custodianMember(reader, found.member)
  return isOfficerOf(reader, officer, member, timeMs)
}

/**
 * Whether an actor is, or may be, an account, group, role or specialty of the officer. A whole
 * institution names no officer, or she could never share with her own hospital.
 */
export function namesOfficer(
  sources: FamilySources,
  actors: readonly Actor[],
  officer: Uint8Array,
): boolean {
  const facts = personFacts(sources, officer, [])
  return actors.some((actor) => {
    if (actor.kind === 'member') return false
    if (isOfPerson(actor, facts)) return true
    if (facts.isUnmatched !== true) return false
    if (actor.kind === 'group') return actor.value.member === facts.member
    return actor.kind === 'account' && lacksSignIn(sources, actor.value, facts.member)
  })
}

/** Why the account can take no step at all for the patient. Undefined if it can. */
export function officerFault(
  sources: FamilySources,
  officer: Uint8Array,
  patient: Uint8Array,
): keyof typeof PAPER_CODES | undefined {
  const { reader, timeMs } = sources
  if (!isOfficerFor(sources, officer, patient)) return 'PAPER_NOT_OFFICER'
  const group = mergeRowOf(reader, patient).group.map(({ account }) => account)
  if (group.some((account) => isClaimed(reader, account))) return 'PAPER_ACCOUNT_CLAIMED'
  const refused = [
    ...group.flatMap((account) => liveDirectives(reader, account)),
    ...group.flatMap((account) => keptRefusals(sources, mergeRowOf(reader, account))),
  ].flatMap((each) => refusedActors(each, timeMs))
  return namesOfficer(sources, refused, officer) ? 'PAPER_OFFICER_REFUSED' : undefined
}
