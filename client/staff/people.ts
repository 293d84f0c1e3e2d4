/** Proves which accounts belong to one member of staff (contracts/identity/README.md). */
import { concatBytes, equalBytes, toHex } from '../../primitives/bytes.ts'
import type { Account } from '../../primitives/calls/identity.ts'
import { linkedIn, NO_LINKS, PERSON_KINDS, personRow } from '../../primitives/calls/persons.ts'
import type { PersonRow } from '../../primitives/calls/persons.ts'
import { decode } from '../../primitives/codec.ts'
import { errorCode } from '../../primitives/error.ts'
import type { Client, SignedOptions } from '../create-client.ts'
import { provenAccounts, provenValues } from '../proven-rows.ts'

export interface PersonAccount extends PersonRow {
  readonly account: Uint8Array
  readonly kind: Account['kind']
  readonly member: number
  readonly suspended: boolean
}

/**
 * All accounts of the person who has `account`. The first gives the person's name: an account with
 * the person's own keys comes before a gateway's sign-in. Empty for an unknown account.
 */
export type AccountsOf = (account: Uint8Array) => readonly PersonAccount[]

/** The table `persons` of the `identity` contract. */
const personKey = (account: Uint8Array): Uint8Array => concatBytes(Uint8Array.of(2, 16), account)

/** `known` holds the accounts of `ids`, if the caller has proven them already. */
export async function provenPeople(
  client: Client,
  ids: readonly Uint8Array[],
  options: SignedOptions = {},
  known?: ReadonlyMap<string, Account>,
): Promise<AccountsOf> {
  const found = new Map<string, PersonAccount & Pick<Account, 'createdHeight'>>()
  async function load(wanted: readonly Uint8Array[], accounts: ReadonlyMap<string, Account>) {
    const staff = wanted.filter((id) => PERSON_KINDS.includes(accounts.get(toHex(id))?.kind ?? ''))
    const valueAt = await provenValues(client, staff.map(personKey), options).catch(withoutTable)
    for (const account of wanted) {
      const row = accounts.get(toHex(account))
      if (row === undefined) continue
      const { kind, member, suspended, createdHeight } = row
      const value = valueAt?.(personKey(account))
      const links = value === undefined ? NO_LINKS : decode(personRow, value)
      found.set(toHex(account), { account, kind, member, suspended, createdHeight, ...links })
    }
  }
  await load(ids, known ?? (await provenAccounts(client, ids, options)))
  const others = [...found.values()].flatMap(linkedIn).filter((id) => !found.has(toHex(id)))
  await load(others, await provenAccounts(client, others, options))

  return (account) => {
    const own = found.get(toHex(account))
    if (own === undefined) return []
    return [account, ...linkedIn(own)]
      .flatMap((id) => found.get(toHex(id)) ?? [])
      .sort(
        (a, b) =>
          Number(a.signIn !== 'none') - Number(b.signIn !== 'none') ||
          PERSON_KINDS.indexOf(a.kind) - PERSON_KINDS.indexOf(b.kind) ||
          Number(a.createdHeight - b.createdHeight) ||
          (toHex(a.account) < toHex(b.account) ? -1 : 1),
      )
  }
}

/** A node of an earlier release does not know the table, and its network has no links. */
function withoutTable(error: unknown): undefined {
  if (errorCode(error) !== 'RPC_NOT_FOUND') throw error
  return undefined
}

/** `ids` and the accounts that are linked to them. */
export const withLinked = (accountsOf: AccountsOf, ids: readonly Uint8Array[]): Uint8Array[] =>
  ids.flatMap((id) => {
    const accounts = accountsOf(id).map(({ account }) => account)
    return accounts.length === 0 ? [id] : accounts
  })

/** The account that a new consent for this person should name. */
export const mainAccount = (accounts: readonly PersonAccount[]): PersonAccount | undefined =>
  accounts.find(({ suspended }) => !suspended) ?? accounts[0]

/** The directory entry that names the person: that of the first account that has one. */
export const entryOfPerson = <Entry>(
  accounts: readonly Uint8Array[],
  entries: Pick<ReadonlyMap<string, Entry>, 'get'> | undefined,
): Entry | undefined => accounts.map((id) => entries?.get(toHex(id))).find(Boolean)

/** Whether the consents that name `lender` also hold for `borrower`, while neither is suspended. */
export const sharesConsents = (lender: Uint8Array, borrower: PersonRow): boolean =>
  borrower.links.some(({ account, state }) => state === 'confirmed' && equalBytes(account, lender))
