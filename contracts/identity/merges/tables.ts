/** Which patient accounts are merged. Protocols before 3 have no merges. */
import { equalBytes } from '../../../primitives/bytes.ts'
import { mergeChanged, mergePair, restatement } from '../../../primitives/calls/merges.ts'
import { array, boolean, optional, struct, u32, u64 } from '../../../primitives/codec.ts'
import type { Infer } from '../../../primitives/codec.ts'
import { accountId, transactionId } from '../../../primitives/ids.ts'
import { AUTHORITY_PROTOCOL } from '../../../primitives/protocol.ts'
import { defineTable, idPart, u32Part, type Reader } from '../../runtime/table.ts'
import type { PersonSources } from '../persons.ts'

export const MERGE_LIMITS = { accounts: 32, requests: 8, kept: 128 } as const

/** `waiting`: it was claimed beside another claimed account, and the wallets have yet to agree. */
const member = struct({ account: accountId, into: optional(accountId), waiting: boolean })
export type Member = Infer<typeof member>

/** `isOwn`: both wallets had agreed to the merge, so the refusal is not a stranger's. */
const keptRefusal = struct({ patient: accountId, id: transactionId, version: u32, isOwn: boolean })

const mergeRow = struct({
  /** A tree, each account after the one that it was merged into. All members hold the same list. */
  group: array(member, { min: 1, max: MERGE_LIMITS.accounts }),
  /** When the group last changed. */
  sinceHeight: u64,
  sinceMs: u64,
  revision: u32,
  /** Merges that wait for agreement, each under both of its accounts. */
  requests: array(mergePair, { max: MERGE_LIMITS.requests }),
  agreed: array(struct({ account: accountId, height: u64 }), { max: MERGE_LIMITS.accounts }),
  /** The refusals of other accounts that held for this one when they were unmerged. */
  kept: array(keptRefusal, { max: MERGE_LIMITS.kept }),
  /** The length of its history. */
  changes: u32,
})
export type MergeRow = Infer<typeof mergeRow>

const contract = 'identity'

export const merges = defineTable({
  contract,
  name: 'merges',
  number: 21,
  key: [idPart],
  value: mergeRow,
})

/** (account, position from 0) → a change. */
export const mergeHistory = defineTable({
  contract,
  name: 'mergeHistory',
  number: 22,
  key: [idPart, u32Part],
  value: struct({ event: mergeChanged, transaction: transactionId, height: u64, timeMs: u64 }),
})

/** (refusal, another account) → the directive that stands for it there. */
export const restatements = defineTable({
  contract,
  name: 'restatements',
  number: 23,
  key: [idPart, idPart],
  value: struct({ item: restatement, height: u64 }),
})

/** (account, a merged account) → the height from which the second's erasure spares the first. */
export const spared = defineTable({
  contract,
  name: 'spared',
  number: 24,
  key: [idPart, idPart],
  value: u64,
})

const UNCHANGED = { sinceHeight: 0n, sinceMs: 0n, revision: 0, changes: 0 }

export const mergeRowOf = (reader: Reader, account: Uint8Array): MergeRow =>
  reader.get(merges, account) ?? {
    ...UNCHANGED,
    group: [{ account, into: null, waiting: false }],
    requests: [],
    agreed: [],
    kept: [],
  }

/** Reads nothing under an older protocol, so that the cost of its calls stays the same. */
export const storedMergeRow = (sources: PersonSources, id: Uint8Array): MergeRow | undefined =>
  sources.protocol >= AUTHORITY_PROTOCOL ? sources.reader.get(merges, id) : undefined

export const memberOf = (group: readonly Member[], id: Uint8Array): Member | undefined =>
  group.find(({ account }) => equalBytes(account, id))

/** The other accounts whose refusals hold for `id`. A waiting account is bound, but binds nobody. */
export const bindersIn = (group: readonly Member[], id: Uint8Array): Uint8Array[] =>
  group.flatMap(({ account, waiting }) => (waiting || equalBytes(account, id) ? [] : [account]))
