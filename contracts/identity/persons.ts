/** Tells which accounts belong to one member of staff. Protocols before 3 have no links. */
import { linkedIn, NO_LINKS, PERSON_KINDS, personRow } from '../../primitives/calls/persons.ts'
import type { PersonRow } from '../../primitives/calls/persons.ts'
import { u64 } from '../../primitives/codec.ts'
import { AUTHORITY_PROTOCOL, REPLACEMENT_PROTOCOL } from '../../primitives/protocol.ts'
import { defineTable, idPart } from '../runtime/table.ts'
import type { Reader } from '../runtime/table.ts'
import { accounts } from './accounts.ts'

/** account → its links. Each link is stored under both of its accounts. */
export const persons = defineTable({
  contract: 'identity',
  name: 'persons',
  number: 16,
  key: [idPart],
  value: personRow,
})

/** account ‖ suspended account → the height at which the governance key approved their link. */
export const replacements = defineTable({
  contract: 'identity',
  name: 'replacements',
  number: 60,
  key: [idPart, idPart],
  value: u64,
})

export interface PersonSources {
  readonly reader: Reader
  readonly protocol: number
}

/** Reads nothing under an older protocol, so that the cost of its calls stays the same. */
export const personRowOf = ({ reader, protocol }: PersonSources, account: Uint8Array): PersonRow =>
  (protocol >= AUTHORITY_PROTOCOL ? reader.get(persons, account) : undefined) ?? NO_LINKS

/**
 * The account itself, then every account that is or was linked to it. Use it for restrictions, such
 * as refusals, bars and limits. It must not open anything: the operator key alone can link.
 */
export const accountsOfPerson = (sources: PersonSources, account: Uint8Array): Uint8Array[] => [
  account,
  ...personRowOf(sources, account).links.map((link) => link.account),
]

/**
 * The linked accounts whose consents hold for `borrower`. A suspended account
 * lends only to its replacement, because a thief may have confirmed its other links.
 */
export function lendersTo(
  sources: PersonSources,
  borrower: Uint8Array,
  { links }: PersonRow = personRowOf(sources, borrower),
): Uint8Array[] {
  const { reader, protocol } = sources
  const isReplaced = (lender: Uint8Array): boolean =>
    protocol >= REPLACEMENT_PROTOCOL && reader.get(replacements, borrower, lender) !== undefined
  return links
    .filter(({ state }) => state === 'confirmed')
    .map(({ account }) => account)
    .filter((lender) => !reader.get(accounts, lender)!.suspended || isReplaced(lender))
}

/** Whether the account is of a person at `member` who has no known sign-in, and so could own a new one. */
export function lacksSignIn(sources: PersonSources, account: Uint8Array, member: number): boolean {
  const found = sources.reader.get(accounts, account)
  if (found?.member !== member || !PERSON_KINDS.includes(found.kind)) return false
  const row = personRowOf(sources, account)
  const rows = [row, ...linkedIn(row).map((other) => personRowOf(sources, other))]
  return rows.every(({ signIn }) => signIn === 'none')
}
