/** The state of compaction. No row is ever deleted, so old decisions still lead to the log. */
import { compactionRow, originsRow, SMALL_PACK } from '../../primitives/calls/charts/compactions.ts'
import { array, fixedBytes, struct, u32 } from '../../primitives/codec.ts'
import { defineTable, idPart, u32Part } from '../runtime/table.ts'

const contract = 'charts'
const id = fixedBytes(32)
const slots = array(u32, { min: 1, max: SMALL_PACK.entriesMax })

/** compacted pack → how far it has come. */
export const compactions = defineTable({
  contract,
  name: 'compactions',
  number: 40,
  key: [idPart] as const,
  value: compactionRow,
})
/** compacted pack → where the log has its entries. */
export const origins = defineTable({
  contract,
  name: 'origins',
  number: 41,
  key: [idPart] as const,
  value: originsRow,
})
/** logged pack → the last compaction that took it, and its slots there. */
export const moves = defineTable({
  contract,
  name: 'moves',
  number: 42,
  key: [idPart] as const,
  value: struct({ pack: id, from: slots, to: slots }),
})
/** member that enrolled the subjects → its `count` compactions. Those before `first` are settled. */
export const compactionQueues = defineTable({
  contract,
  name: 'compactionQueues',
  number: 43,
  key: [u32Part] as const,
  value: struct({ first: u32, count: u32 }),
})
/** (member, position from 0) → compacted pack. */
export const compactionList = defineTable({
  contract,
  name: 'compactionList',
  number: 44,
  key: [u32Part, u32Part] as const,
  value: id,
})
/**
 * member that enrolled the subjects → how far the dealings of replaced packs are dropped: those of
 * all compactions before `position` of its list, and of the first `packs` packs of that one.
 */
export const dropCursors = defineTable({
  contract,
  name: 'dropCursors',
  number: 45,
  key: [u32Part] as const,
  value: struct({ position: u32, packs: u32 }),
})
