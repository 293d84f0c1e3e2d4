/** The state that protocols 5 and 6 add to `membership`. */
import { changeTerms, planRow, type Plan } from '../../primitives/calls/planned-change.ts'
import { operatorKeys } from '../../primitives/calls/rebuild.ts'
import { array, fixedBytes, u32, u64, type Schema } from '../../primitives/codec.ts'
import { defineTable, idPart, u32Part, type KeyPart, type Table } from '../runtime/table.ts'
import { changeUnderWay, type ChangeUnderWay } from './tables.ts'

export const OVERTAKEN_MAX = 8

function table<K extends readonly unknown[], V>(
  name: string,
  number: number,
  key: { readonly [I in keyof K]: KeyPart<K[I]> },
  value: Schema<V>,
): Table<K, V> {
  return defineTable<K, V>({ contract: 'membership', name, number, key, value })
}

/** Single leaf: the planned change that waits. */
export const planTable = table<[], Plan>('plan', 13, [], planRow)
/** proposal → its terms, if it was proposed with any. */
export const proposalTerms = table('terms', 14, [idPart], changeTerms)
/** member → the height that its last confirmation was about. */
export const confirmations = table('confirmations', 15, [u32Part], u64)
/** (proposal, member) → the voters that accept this member's risk. */
export const riskVotes = table('riskVotes', 16, [idPart, u32Part], array(u32, { max: 64 }))
/** Single leaf: the changes that an urgent one has overtaken. The last one resumes first. */
export const overtaken = table<[], ChangeUnderWay[]>(
  'overtaken',
  17,
  [],
  array(changeUnderWay, { max: OVERTAKEN_MAX }),
)
/** Single leaf: the block time of the last vote that gave a node a new attestation key. */
export const lastRekey = table<[], bigint>('lastRekey', 18, [], u64)
/** proposal → the operator keys that its member gets with the new node, if it is a rebuild. */
export const proposedOperators = table('proposedOperators', 19, [idPart], operatorKeys)
/** hash of a rebuild's request → its proposal. A request is proposed only once. */
export const usedRequests = table('usedRequests', 20, [idPart], fixedBytes(32))
