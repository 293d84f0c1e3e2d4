/**
 * Recognises the consents that one grant left at several accounts. The ledger does not link them.
 *
 * A relation is a wallet's keys and account for one institution. A consent's `requires` lists
 * groups of tags, which stand for types or codes and differ in each account.
 */
import { fromHex, toHex } from '../../primitives/bytes.ts'
import type { ConsentTerms } from '../../primitives/calls/index.ts'
import { RESOURCE_TYPES } from '../../primitives/terminology/resource-types.ts'
import type { RpcConsent } from '../../primitives/rpc-types.ts'
import { createTagDictionary } from '../../privacy/tags.ts'
import type { TagDictionary } from '../../privacy/tags.ts'
import { RESOURCE_TYPE_SYSTEM } from '../consent-choices.ts'
import type { ConsentChoices } from '../consent-choices.ts'
import type { Wallet } from '../wallet.ts'

export type ListedTerms = Pick<
  RpcConsent,
  | 'grantee'
  | 'from'
  | 'until'
  | 'requires'
  | 'classes'
  | 'confidentialityMax'
  | 'purposes'
  | 'actions'
>

export const listedGrantee = (grantee: ConsentChoices['grantee']): RpcConsent['grantee'] => ({
  account: 'account' in grantee ? toHex(grantee.account) : null,
  member: 'member' in grantee ? grantee.member : null,
})

/** Converts the terms of a grant to the form in which `consent_list` returns them. */
export function asListed({ grantee, from, until, requires, ...rest }: ConsentTerms): ListedTerms {
  return {
    ...rest,
    grantee: listedGrantee(
      grantee.kind === 'account' ? { account: grantee.value } : { member: grantee.value },
    ),
    from: Number(from),
    until: Number(until),
    requires: requires.map((group) => group.map(toHex)),
  }
}

export const isSameGrantee = (a: RpcConsent['grantee'], b: RpcConsent['grantee']): boolean =>
  a?.account === b?.account && a?.member === b?.member

/** Not revoked and not expired. It may begin later. */
export const isOpen = ({ status, until }: RpcConsent, nowMs: number): boolean =>
  status === 'active' && until > nowMs

const setKey = (items: readonly string[]): string => [...new Set(items)].sort().join()
const tagGroupsKey = (groups: ListedTerms['requires']): string =>
  groups.map(setKey).sort().join(';')

/** Whether two consents allow the same from now on, apart from their tags. */
function isAlike(a: ListedTerms, b: ListedTerms, nowMs: number): boolean {
  return (
    isSameGrantee(a.grantee, b.grantee) &&
    Math.max(a.from, nowMs) === Math.max(b.from, nowMs) &&
    a.until === b.until &&
    a.confidentialityMax === b.confidentialityMax &&
    (['classes', 'purposes', 'actions'] as const).every((key) => setKey(a[key]) === setKey(b[key]))
  )
}

/** Whether two consents of one account allow the same from now on, tags included. */
export const hasSameTerms = (a: ListedTerms, b: ListedTerms, nowMs: number): boolean =>
  isAlike(a, b, nowMs) && tagGroupsKey(a.requires) === tagGroupsKey(b.requires)

/** A copy of a relation's dictionary that also knows every resource type. */
function buildDictionary(wallet: Wallet, relation: number): TagDictionary | undefined {
  const { tagKey } = wallet.relations[relation]!
  if (tagKey === undefined) return undefined
  const tags = createTagDictionary(tagKey, wallet.tags(relation).meanings())
  for (const value of RESOURCE_TYPES)
    tags.add({ kind: 'type', system: RESOURCE_TYPE_SYSTEM, value })
  return tags
}

/**
 * Tells which consents of relation `to` are the counterpart of `terms` at relation `from`. Each
 * account has its own tags. If the wallet cannot translate them, any tags in the same numbers match:
 * a revocation had better end one consent too many than leave one in force.
 */
export function counterpartMatcher(
  wallet: Wallet,
  { terms, from, to }: { readonly terms: ListedTerms; readonly from: number; readonly to: number },
  nowMs: number,
): (other: ListedTerms) => boolean {
  const source = buildDictionary(wallet, from)
  const target = buildDictionary(wallet, to)
  const meanings = terms.requires.map((group) =>
    group.map((tag) => source?.meaningOf(fromHex(tag))),
  )
  if (from === to) return (other) => hasSameTerms(terms, other, nowMs)
  if (target === undefined || meanings.flat().includes(undefined)) {
    const sizes = ({ requires }: ListedTerms): string => requires.map(({ length }) => length).join()
    return (other) => isAlike(terms, other, nowMs) && sizes(terms) === sizes(other)
  }
  const requires = meanings.map((group) => group.map((meaning) => toHex(target.add(meaning!))))
  return (other) => hasSameTerms({ ...terms, requires }, other, nowMs)
}
