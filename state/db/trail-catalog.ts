/** The rows that say which index rows are archived, and where (docs/reference/spec/trail-archive.md). */
import { concatBytes, u64Bytes } from '../../primitives/bytes.ts'
import { bytes, decode, encode, fixedBytes, struct, u32, u64 } from '../../primitives/codec.ts'
import type { Infer } from '../../primitives/codec.ts'
import { sha256 } from '../../primitives/hash.ts'
import { BLOCK_DAY_MS } from '../../primitives/time.ts'
import { rowsOf } from './database.ts'
import type { Row, RowReader } from './database.ts'
import type { IndexWrite } from './indexes.ts'
import { KEYSPACE, rowKey, spaceEnd } from './keyspace.ts'

export const PERIOD_MS = 90n * BLOCK_DAY_MS

/** The indexes that grow with every read or search, in key order. */
export const ARCHIVED_INDEXES = [
  'auditBySubject',
  'auditByRequester',
  'permitByCustodian',
  'openedByRequest',
  'explanationByRequest',
  'activityByCustodian',
  'searchByMember',
  'outageByRequest',
] as const
const ARCHIVED = new Set<number>(ARCHIVED_INDEXES.map((space) => KEYSPACE[space]))
const PLACE_BYTES = 14

const numberAt = (data: Uint8Array, at: number): number =>
  Number(new DataView(data.buffer, data.byteOffset).getBigUint64(at))
export const isArchivable = (key: Uint8Array): boolean => ARCHIVED.has(key[0]!)
/** Of a row of an event index. */
export const heightOf = (key: Uint8Array): number => numberAt(key, key.length - PLACE_BYTES)
export const keyAfter = (key: Uint8Array): Uint8Array => concatBytes(key, Uint8Array.of(0))

const periodRow = struct({ endMs: u64, deleteUpToMs: u64 })

/** The row of the first block after a period. Periods that end by `deleteUpToMs` are deleted. */
export function periodEnd(height: number, row: Infer<typeof periodRow>): IndexWrite {
  return { space: 'trailPeriod', key: u64Bytes(height), value: encode(periodRow, row) }
}

/** Present once all parts of the period are stored. */
export const builtKey = (end: number): Uint8Array => rowKey('trailBuilt', u64Bytes(end))

/** The blocks from height `start` to below `end`. Their times are before `endMs`. */
export interface Period {
  readonly start: number
  readonly end: number
  readonly endMs: number
  readonly isBuilt: boolean
}

export interface Catalog {
  /** All that have ended, oldest first. */
  readonly periods: readonly Period[]
  /** Those that are read from their archives. */
  readonly archived: readonly Period[]
  /** Rows below this height do not count, even while the database still holds them. */
  readonly horizon: number
  /** The newest deleted period. */
  readonly deleted: Period | undefined
}

/**
 * An archive counts only once the next period has ended too. So every node has a whole period in
 * which to build it, and all switch to it at the same height.
 */
export async function readCatalog(view: RowReader): Promise<Catalog> {
  const periods: Period[] = []
  let deleteUpToMs = 0
  const range = { from: rowKey('trailPeriod'), to: spaceEnd('trailPeriod') }
  for await (const { key, value } of rowsOf(view.pages(range))) {
    const end = numberAt(key, 1)
    const row = decode(periodRow, value)
    const isBuilt = view.get(builtKey(end)) !== undefined && periods.at(-1)?.isBuilt !== false
    periods.push({ start: periods.at(-1)?.end ?? 0, end, endMs: Number(row.endMs), isBuilt })
    deleteUpToMs = Math.max(deleteUpToMs, Number(row.deleteUpToMs))
  }
  const due = periods.slice(0, -1).filter(({ isBuilt }) => isBuilt)
  return {
    periods,
    archived: due.filter(({ endMs }) => endMs > deleteUpToMs),
    horizon: due.at(-1)?.end ?? 0,
    deleted: due.findLast(({ endMs }) => endMs <= deleteUpToMs),
  }
}

/** Leaves out whatever depends on how far this node's background work has come. */
export function isInSnapshot({ horizon, deleted }: Catalog, { key, value }: Row): boolean {
  const isArchived = (end: number): boolean => end <= horizon && end > (deleted?.end ?? 0)
  if (key[0] === KEYSPACE.trailBuilt) return numberAt(key, 1) <= horizon
  if (key[0] === KEYSPACE.trailPart) return isArchived(numberAt(key, 1))
  if (key[0] === KEYSPACE.trailBlob) return isArchived(numberAt(value, 0))
  return horizon === 0 || !isArchivable(key) || heightOf(key) >= horizon
}

/** An encrypted blob of rows, with the key that opens it. */
export const sealedRef = struct({ blob: fixedBytes(32), size: u32, key: fixedBytes(32) })
export type SealedRef = Infer<typeof sealedRef>

const partRow = struct({ ref: sealedRef, first: bytes({ max: 64 }), digest: fixedBytes(32) })

/** The rows of one index, from key `first` to key `last`, of the period that ends at `end`. */
export type Part = Infer<typeof partRow> & { readonly end: number; readonly last: Uint8Array }

export const partKey = (end: number, last: Uint8Array = new Uint8Array(0)): Uint8Array =>
  rowKey('trailPart', u64Bytes(end), last)

export const partFrom = ({ key, value }: Row): Part => ({
  ...decode(partRow, value),
  end: numberAt(key, 1),
  last: key.subarray(9),
})

export const catalogRows = ({ end, last, ...row }: Part): Row[] => [
  { key: partKey(end, last), value: encode(partRow, row) },
  { key: rowKey('trailBlob', row.ref.blob), value: u64Bytes(end) },
]

export const xor = (a: Uint8Array, b: Uint8Array): Uint8Array => a.map((byte, i) => byte ^ b[i]!)

/** A checksum that ignores order, so that a replay can compute it block by block. */
export const digestOfRows = (rows: readonly Row[]): Uint8Array =>
  rows.map(({ key, value }) => sha256(concatBytes(key, value))).reduce(xor, new Uint8Array(32))
