/** Joins and splits groups of accounts, and tells whose agreement that needs. */
import { bytesToText, equalBytes } from '../../../primitives/bytes.ts'
import { mergeChanged } from '../../../primitives/calls/merges.ts'
import type { MergeChange, MergePair } from '../../../primitives/calls/merges.ts'
import { CURRENT_PROTOCOL } from '../../../primitives/protocol.ts'
import { inheritedRefusals } from '../../consent/inherited.ts'
import { keepAnswers } from '../../emergency/answers.ts'
import { endAtMergedAccounts } from '../../guardians/joining.ts'
import { isSuspended, type FamilySources } from '../../guardians/read.ts'
import { keyChanges } from '../../guardians/tables.ts'
import { sourcesOf, type ApplyContext, type CheckContext } from '../../runtime/contract.ts'
import type { Reader, Table } from '../../runtime/table.ts'
import { accounts } from '../accounts.ts'
import { memberOf, MERGE_LIMITS, mergeHistory, mergeRowOf, merges } from './tables.ts'
import type { Member, MergeRow } from './tables.ts'
import { spareNewcomers } from './erasures.ts'

export const groupOf = (reader: Reader, id: Uint8Array): Member[] => mergeRowOf(reader, id).group

export const isClaimed = (reader: Reader, id: Uint8Array): boolean =>
  (reader.get(accounts, id)?.signKeys.length ?? 0) > 0

export function bothGroups(reader: Reader, { from, into }: MergePair): Member[] {
  const group = groupOf(reader, into)
  return memberOf(group, from) ? group : [...group, ...groupOf(reader, from)]
}

export const requestsOf = (reader: Reader, id: Uint8Array): MergePair[] =>
  groupOf(reader, id).flatMap(({ account }) => mergeRowOf(reader, account).requests)

export const isWithin = (group: readonly Member[], { from, into }: MergePair): boolean =>
  memberOf(group, from) !== undefined && memberOf(group, into) !== undefined

/** An agreement from before the account lost a key may be a thief's. */
export function hasAgreed(reader: Reader, id: Uint8Array, other: Uint8Array): boolean {
  const given = mergeRowOf(reader, id).agreed.find(({ account }) => equalBytes(account, other))
  if (given === undefined || isSuspended(reader, id)) return false
  return given.height > (reader.get(keyChanges, id)?.height ?? -1n)
}

/** Whether each claimed account of one side and each of the other have agreed to one another. */
function doAgree(reader: Reader, ...sides: [Member[], Member[]]): boolean {
  const [these, those] = sides.map((side) =>
    side.map(({ account }) => account).filter((id) => isClaimed(reader, id)),
  )
  return these!.every((a) =>
    those!.every((b) => hasAgreed(reader, a, b) && hasAgreed(reader, b, a)),
  )
}

export const mayJoin = (reader: Reader, { from, into }: MergePair): boolean =>
  doAgree(reader, groupOf(reader, from), groupOf(reader, into))

export function update(
  context: ApplyContext,
  id: Uint8Array,
  change: (row: MergeRow) => Partial<MergeRow>,
): void {
  const row = mergeRowOf(context, id)
  context.put(merges, [id], { ...row, ...change(row) })
}

/** Adds the change to the history of every account on both sides. */
export function announce(context: ApplyContext, change: MergeChange, pair: MergePair): void {
  const { height, timeMs } = context.block
  const event = { subject: pair.from, change, ...pair }
  const entry = { event, transaction: context.transactionId, height, timeMs }
  for (const { account } of bothGroups(context, pair)) {
    context.put(mergeHistory, [account, mergeRowOf(context, account).changes], entry)
    update(context, account, ({ changes }) => ({ changes: changes + 1 }))
  }
  context.emit('mergeChanged', mergeChanged, event)
}

/** Stores a group, and admits each waiting account for which no agreement is missing. */
export function putGroup(context: ApplyContext, members: readonly Member[]): void {
  const group = [...members]
  for (const [at, each] of members.entries()) {
    const admitted = group.filter(({ waiting }) => !waiting)
    if (each.waiting && doAgree(context, [each], admitted)) group[at] = { ...each, waiting: false }
  }
  for (const { account } of group) {
    update(context, account, ({ requests, kept }) => ({
      group,
      sinceHeight: context.block.height,
      sinceMs: context.block.timeMs,
      requests: requests.filter((each) => !isWithin(group, each)),
      kept: kept.filter(({ patient }) => memberOf(group, patient)?.waiting !== false),
    }))
  }
}

export function join(context: ApplyContext, pair: MergePair): void {
  const joining = groupOf(context, pair.from)
  const joined = groupOf(context, pair.into)
  spareNewcomers(context, joining, joined)
  spareNewcomers(context, joined, joining)
  const [root, ...rest] = joining
  putGroup(context, [...joined, { ...root!, into: pair.into }, ...rest])
  announce(context, 'merged', pair)
  endAtMergedAccounts(context, pair.into)
}

function subtree(group: readonly Member[], root: Uint8Array): Member[] {
  const found: Member[] = [{ ...memberOf(group, root)!, into: null }]
  for (const each of group) if (each.into && memberOf(found, each.into)) found.push(each)
  return found
}

/** `from` leaves with all that was merged into it. If `into` is among those, it leaves instead. */
function sidesOf(reader: Reader, { from, into }: MergePair): Member[][] {
  const group = groupOf(reader, into)
  if (!memberOf(group, from)) return [groupOf(reader, from), group]
  const leaving = subtree(group, memberOf(subtree(group, from), into) ? into : from)
  return [leaving, group.filter(({ account }) => !memberOf(leaving, account))]
}

export type Split = readonly { group: Member[]; kept: MergeRow['kept'][] }[]

/** All accounts inherit the same directives. Paying for them each time could pass a block's limit. */
function readingOnce(reader: Reader): Reader {
  const rows = new Map<string, unknown>()
  return {
    get<K extends readonly unknown[], V>(table: Table<K, V>, ...key: K) {
      const name = bytesToText(table.keyOf(...key))
      if (!rows.has(name)) rows.set(name, reader.get(table, ...key))
      return rows.get(name) as V | undefined
    },
  }
}

/** The refusals that stay on an account when its group shrinks to `rest`. */
function keptBy(sources: FamilySources, account: Uint8Array, rest: Member[]): MergeRow['kept'] {
  const { group, kept } = mergeRowOf(sources.reader, account)
  const isAgreed = (id: Uint8Array): boolean =>
    memberOf(group, id)?.waiting === false && isClaimed(sources.reader, id)
  const own = new Set(kept.flatMap(({ id, isOwn }) => (isOwn ? [bytesToText(id)] : [])))
  return inheritedRefusals(sources, account)
    .filter(({ patient }) => memberOf(rest, patient)?.waiting !== false)
    .map(({ patient, id, version }) => {
      const isOwn = own.has(bytesToText(id)) || (isAgreed(account) && isAgreed(patient))
      return { patient, id, version, isOwn }
    })
}

/** Undefined if an account would have to keep too many refusals. */
export function planSplit(context: CheckContext, pair: MergePair): Split | undefined {
  const sources = { ...sourcesOf(context), reader: readingOnce(context) }
  const sides = sidesOf(context, pair).map((group) => ({
    group,
    kept: group.map(({ account }) => keptBy(sources, account, group)),
  }))
  const fits = sides.every(({ kept }) => kept.every(({ length }) => length <= MERGE_LIMITS.kept))
  return fits ? sides : undefined
}

/** Ends every link, request and agreement between the two sides. */
export function split(context: ApplyContext, sides: Split): void {
  const all = sides.flatMap(({ group }) => group)
  // Sides that were only asked to merge, or of which one never agreed, may be strangers.
  if (context.block.protocol >= CURRENT_PROTOCOL && all.length > 0) {
    const agreed = sides.map(({ group }) =>
      group.flatMap(({ account, waiting }) =>
        !waiting && isClaimed(context, account) ? [account] : [],
      ),
    )
    const wereMerged = groupOf(context, all[0]!.account).length === all.length
    if (wereMerged && agreed.every(({ length }) => length > 0)) keepAnswers(context, agreed.flat())
  }
  for (const [side, { group, kept }] of sides.entries()) {
    for (const [at, { account }] of group.entries()) {
      update(context, account, ({ revision, requests, agreed }) => ({
        revision: revision + 1,
        requests: requests.filter((each) => !isWithin(all, each)),
        agreed: agreed.filter((each) => !memberOf(sides[1 - side]!.group, each.account)),
        kept: kept[at]!,
      }))
    }
    putGroup(context, group)
  }
}

/** Call it when an account gets its first keys. The ledger cannot tell whose wallet holds them. */
export function awaitAgreement(context: ApplyContext, id: Uint8Array): void {
  endAtMergedAccounts(context, id)
  const group = groupOf(context, id)
  const own = memberOf(group, id)!
  const other = group.find((each) => each !== own && isClaimed(context, each.account))
  if (other === undefined) return
  putGroup(context, group.with(group.indexOf(own), { ...own, waiting: true }))
  announce(context, 'asked', { from: id, into: other.account })
}
