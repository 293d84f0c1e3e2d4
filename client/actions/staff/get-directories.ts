/** Reads the institutions' staff directories, verified against the ledger, and finds people in them. */
import { wordsOf } from '../../../clinical/names.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { isStaffOf } from '../../../primitives/staff-directory/staff-directory.ts'
import type { StaffEntry } from '../../../primitives/staff-directory/staff-directory.ts'
import type { Client, SignedOptions } from '../../create-client.ts'
import { provenAccounts, provenMembers } from '../../proven-rows.ts'
import { fetchDirectory } from '../../staff/fetch-directory.ts'
import { mainAccount, provenPeople } from '../../staff/people.ts'
import type { DirectoryState } from '../../staff/fetch-directory.ts'

export type { DirectoryState, StaffEntry }

export interface Directory {
  readonly member: number
  /** The member's name on the ledger, which the other members agreed to. */
  readonly memberName: string
  /** Its display name, or `memberName` if it has no verified directory. */
  readonly name: string
  readonly state: DirectoryState
  /** 0 if it has no verified directory. */
  readonly sequence: number
  readonly staff: readonly StaffEntry[]
}

export interface DirectoryOptions extends SignedOptions {
  /** Default: all present members. Former members keep their directories. */
  readonly members?: readonly number[]
  /** Keeps only these entries. That saves proving the other accounts, 64 to a request. */
  readonly filter?: (entry: StaffEntry) => boolean
  /** Keeps only the entries of these accounts. That also saves fetching most of a large directory. */
  readonly accounts?: readonly Uint8Array[]
}

/**
 * One item for each member. The signature is checked against the member's proven operator key, and
 * an entry is kept only if the ledger proves a staff account that this member enrolled.
 */
export async function getDirectories(
  client: Client,
  { members, filter = () => true, accounts: only, ...options }: DirectoryOptions = {},
): Promise<Directory[]> {
  const numbers =
    members ??
    (await client.call('identity_members', {}, options)).items.map(({ member }) => member)
  const rows = await provenMembers(client, numbers, options)
  const wanted = only && new Set(only.map(toHex))
  const isKept = (entry: StaffEntry): boolean =>
    (wanted?.has(toHex(entry.account)) ?? true) && filter(entry)
  const directories = await Promise.all(
    [...rows].map(async ([member, { name: memberName, operatorKey }]) => {
      const { state, directory } = await fetchDirectory(
        client,
        { member, operatorKey, accounts: only },
        options,
      )
      const { name = memberName, sequence = 0, staff = [] } = directory ?? {}
      return { member, memberName, name, state, sequence, staff: staff.filter(isKept) }
    }),
  )
  const listed = directories.flatMap(({ staff }) => staff.map(({ account }) => account))
  const accounts = await provenAccounts(client, listed, options)
  return directories.map((each) => ({
    ...each,
    staff: each.staff.filter(({ account }) => isStaffOf(each.member, accounts.get(toHex(account)))),
  }))
}

export interface StaffMatch extends StaffEntry {
  readonly member: number
  readonly memberName: string
  /** The institution's display name. */
  readonly institution: string
}

/**
 * Everyone whose name has all the words of `name`, ignoring case, accents and punctuation: "rao"
 * finds "Dr Rao". Any institution can list any name, so treat several matches as ambiguous, and
 * show the institution. People who have left are found only with `includeLeft`. Of one person's
 * linked accounts that match, only the main one is returned.
 */
export async function findStaff(
  client: Client,
  name: string,
  {
    includeLeft = false,
    ...options
  }: Omit<DirectoryOptions, 'filter'> & { readonly includeLeft?: boolean } = {},
): Promise<StaffMatch[]> {
  const wanted = wordsOf(name)
  if (wanted.length === 0) return []
  const filter = (entry: StaffEntry): boolean => {
    const words = wordsOf(entry.name)
    return (includeLeft || !entry.left) && wanted.every((word) => words.includes(word))
  }
  const directories = await getDirectories(client, { ...options, filter })
  const matches = directories.flatMap(({ member, memberName, name: institution, staff }) =>
    staff.map((entry) => ({ ...entry, member, memberName, institution })),
  )
  if (matches.length < 2) return matches
  const ids = matches.map(({ account }) => account)
  const found = new Set(ids.map(toHex))
  const accountsOf = await provenPeople(client, ids, options)
  return matches.filter(({ account }) => {
    const main = mainAccount(accountsOf(account).filter((each) => found.has(toHex(each.account))))
    return toHex(main?.account ?? account) === toHex(account)
  })
}
