/** Says who the accounts in an audit trail are, from the ledger and the signed staff directories. */
import { roleKey, roleRow } from '../../primitives/rows/audit-rows.ts'
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import { ROLES } from '../../primitives/calls/attributes.ts'
import type { Role } from '../../primitives/calls/attributes.ts'
import { newClientKeysKey, newClientKeysRow } from '../../primitives/calls/client-keys.ts'
import type { Account } from '../../primitives/calls/identity.ts'
import { decode } from '../../primitives/codec.ts'
import { errorCode } from '../../primitives/error.ts'
import { isStaffOf } from '../../primitives/staff-directory/staff-directory.ts'
import type { Client, SignedOptions } from '../create-client.ts'
import { provenAccounts, provenMembers, provenValues } from '../proven-rows.ts'
import { fetchDirectory } from '../staff/fetch-directory.ts'
import type { DirectoryState } from '../staff/fetch-directory.ts'
import { nameAt } from '../staff/former-names.ts'
import { entryOfPerson, provenPeople, withLinked } from '../staff/people.ts'
import type { Attempt } from './attempt.ts'
import { INSTITUTION_ENTRY } from '../../primitives/staff-directory/staff-directory-parts.ts'
import { fetchNameReports, findNameChange, type NameChange } from '../staff/name-changes.ts'

/** Nothing here comes from what the requester typed. */
export interface Requester {
  readonly kind: Account['kind']
  /** The institution that enrolled the account. */
  readonly member: number
  /** Its name on the ledger, which the other members agreed to. */
  readonly memberName: string
  /** Its display name, or `memberName`. */
  readonly institution: string
  /** `unavailable`: no node served directories. */
  readonly directory: DirectoryState | 'unavailable'
  /**
   * The person's name at the time of the request, from the accounts that were linked by then. If that
   * time is unknown, every name that the person has had, joined by " / ".
   */
  readonly name: string | null
  /** The account's own name at that time, if `name` is a linked account's and differs. */
  readonly accountName?: string
  /** What the institution has done since to the name that it gave for that time. */
  readonly nameChange?: NameChange
  /** The institution had another display name at that time. */
  readonly isInstitutionRenamed?: true
  /** The person's accounts in hex, if there are several. */
  readonly accounts?: readonly string[]
  readonly title: string | null
  readonly left: boolean
  /** The role that this institution last certified, unless that had ended before the request. */
  readonly role: Role | null
  /** For a gateway's client: when it last got a new key before the request, if it ever did. */
  readonly newKeyMs?: number
}

export type RequesterAt = (account: Uint8Array, timeMs: number | undefined) => Requester | null

const ROLE_WORDS = new Map<number, Role>(
  Object.entries(ROLES).map(([word, value]) => [value, word as Role]),
)

/** Takes a few requests for each institution and for every 64 accounts, however long the trail is. */
export async function loadRequesters(
  client: Client,
  ids: readonly Uint8Array[],
  attempt: Attempt,
  options: SignedOptions,
): Promise<RequesterAt> {
  const accounts = await provenAccounts(client, ids, options)
  const numbers = [...accounts.values()].map(({ member }) => member)
  const members = await provenMembers(client, numbers, options)
  const roleKeys = ids.flatMap((id) => {
    const account = accounts.get(toHex(id))
    return account !== undefined && isStaffOf(account.member, account)
      ? [roleKey(id, account.member)]
      : []
  })
  const accountsOf = await attempt('names', () => provenPeople(client, ids, options, accounts))
  const linkedTo = (own: readonly Uint8Array[]): readonly Uint8Array[] =>
    accountsOf ? withLinked(accountsOf, own) : own
  const fetching = [...members].map(async ([member, { operatorKey }]) => {
    const own = linkedTo(ids.filter((id) => isStaffOf(member, accounts.get(toHex(id)))))
    const [found, reports] =
      (await attempt('names', () =>
        Promise.all([
          fetchDirectory(client, { member, operatorKey, accounts: own }, options),
          fetchNameReports(client, member, [INSTITUTION_ENTRY, ...own], options),
        ]),
      )) ?? []
    const staff = new Map(found?.directory?.staff.map((entry) => [toHex(entry.account), entry]))
    return [member, { ...found, staff, reports }] as const
  })
  const services = ids.filter((id) => accounts.get(toHex(id))?.kind === 'service')
  const [newKeys, roles, directories] = await Promise.all([
    attempt('roles', () =>
      provenValues(client, services.map(newClientKeysKey), options).catch((error: unknown) => {
        // A node of an older release proves no such row, and its network has none.
        if (errorCode(error) !== 'RPC_NOT_FOUND') throw error
        return undefined
      }),
    ),
    attempt('roles', () => provenValues(client, roleKeys, options)),
    Promise.all(fetching).then((each) => new Map(each)),
  ])

  return (id, timeMs) => {
    const account = accounts.get(toHex(id))
    if (account === undefined) return null
    const { kind, member } = account
    const memberName = members.get(member)?.name ?? `member ${member}`
    const found = directories.get(member)
    const linked = linkedTo([id])
    // A later link must not put another account's name on this one's old entries.
    const links = accountsOf?.(id).find((each) => equalBytes(each.account, id))?.links ?? []
    const later = links.filter(({ sinceMs }) => sinceMs > (timeMs ?? 0))
    const linkedThen = linked.filter(
      (other) => !later.some((each) => equalBytes(each.account, other)),
    )
    const staff = isStaffOf(member, account) ? found?.staff : undefined
    const entry = entryOfPerson(linkedThen, staff)
    const nameOf = (each: typeof entry): string | undefined =>
      each && nameAt(each, found?.former ?? [], timeMs)
    const name = nameOf(entry) ?? null
    const accountName = nameOf(staff?.get(toHex(id)))
    const changeOf = (named: Uint8Array, shown: string | null = null): NameChange | undefined =>
      findNameChange(found?.reports ?? [], named, timeMs, found?.directory && shown)
    const nameChange = linkedThen
      .map((each) => changeOf(each, nameOf(staff?.get(toHex(each)))))
      .find(Boolean)
    const row = roles?.(roleKey(id, member))
    const certified = row === undefined ? undefined : decode(roleRow, row)
    const holds = certified !== undefined && (timeMs ?? 0) < certified.until
    const times = newKeys?.(newClientKeysKey(id))
    const newKeyMs = times && decode(newClientKeysRow, times).findLast((ms) => ms <= (timeMs ?? ms))
    return {
      ...(newKeyMs !== undefined && { newKeyMs: Number(newKeyMs) }),
      kind,
      member,
      memberName,
      institution: found?.directory?.name ?? memberName,
      directory: found?.state ?? 'unavailable',
      name,
      ...(accountName && accountName !== name && { accountName }),
      ...(nameChange && { nameChange }),
      ...(changeOf(INSTITUTION_ENTRY, found?.directory?.name) === 'changed' && {
        isInstitutionRenamed: true,
      }),
      ...(linked.length > 1 && { accounts: linked.map(toHex) }),
      title: entry?.title ?? null,
      left: entry?.left ?? false,
      role: holds ? (ROLE_WORDS.get(certified.value) ?? null) : null,
    }
  }
}
