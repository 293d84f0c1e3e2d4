import { concatBytes, u64Bytes } from '../../primitives/bytes.ts'
import type { SubtreeHash } from '../../primitives/merkle.ts'
import { annotationsOf, readerOf } from '../../contracts/index.ts'
import { rowKey } from '../../state/db/keyspace.ts'
import { blockWrites, orderedWrite, receiptWrites, transactionWrites } from '../../state/db/indexes.ts'
import type { IndexWrite } from '../../state/db/indexes.ts'
import type { RowReader } from '../../state/db/database.ts'
import { worldError } from '../../state/db/errors.ts'
import type { ExecutedBlock, HistoryNode } from './executed-block.ts'
import { periodRows } from './trail-periods.ts'

/** The rows a committed block adds beside the state: found again by id and height, and in the indexes that the block's contract versions declare. */
export function indexRows(block: ExecutedBlock): IndexWrite[] {
  const { height, hash, index, transactions, receipts, receiptBytes, historyNodes, registry, layer } = block
  const rows = [...blockWrites(height, hash, index), ...historyRows(historyNodes), ...receiptWrites(height, receiptBytes), ...transactionWrites(height, transactions.map(({ id }) => id))]
  const reader = readerOf(layer)
  transactions.forEach(({ id }, position) => {
    receipts[position]!.events.forEach(({ contract, name, data }, ordinal) => {
      const declared = registry.contract(contract, block.header.height)?.indexRows?.({ name, data, transactionId: id, timeMs: block.header.timeMs }, reader) ?? []
      for (const row of declared) rows.push(orderedWrite(row.index, row.owner, { height, position, ordinal }, row.value))
    })
    for (const row of annotationsOf(receipts[position]!)) rows.push(orderedWrite(row.index, row.owner, { height, position, ordinal: 0 }, row.value))
  })
  rows.push(...periodRows(block, reader))
  return rows
}

export function historyRows(nodes: readonly HistoryNode[]): IndexWrite[] {
  return nodes.map(({ level, index, hash }) => ({ space: 'history' as const, key: historyKey(level, index), value: hash }))
}

function historyKey(level: number, index: number): Uint8Array {
  return concatBytes(Uint8Array.of(level), u64Bytes(index))
}

/** Subtree hashes of the block history, for inclusion paths. `STATE_DAMAGED` when a row that must be there is not. */
export function historySubtree(view: RowReader): SubtreeHash {
  return (level, index) => {
    const hash = view.get(rowKey('history', historyKey(level, index)))
    if (hash === undefined) throw worldError('STATE_DAMAGED', { row: `history ${level}/${index}` })
    return hash
  }
}

/** The rows of a history of `size` blocks of which only its peaks are known: enough for the paths of every later block. */
export function historyPeakRows(size: number, peaks: readonly Uint8Array[]): IndexWrite[] {
  const places: { level: number; index: number }[] = []
  const unused: SubtreeHash = (level, index) => {
    places.push({ level, index })
    return new Uint8Array(0)
  }
  walkPeaks(size, unused)
  return historyRows(places.map((place, i) => ({ ...place, hash: peaks[i]! })))
}

/** The largest complete subtrees of a history of `size` blocks, largest first: where its accumulator goes on. */
export function historyPeaks(view: RowReader, size: number): Uint8Array[] {
  return walkPeaks(size, historySubtree(view))
}

function walkPeaks(size: number, subtree: SubtreeHash): Uint8Array[] {
  const peaks: Uint8Array[] = []
  let start = 0
  for (let level = Math.floor(Math.log2(Math.max(1, size))); level >= 0; level--) {
    const span = 2 ** level
    if (start + span > size) continue
    peaks.push(subtree(level, start / span))
    start += span
  }
  return peaks
}
