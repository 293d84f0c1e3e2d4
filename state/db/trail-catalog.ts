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

/** The indexes that grow with every read, search or notice, in key order. */
export const ARCHIVED_INDEXES = [
  'auditBySubject',
  'auditByRequester',
  'permitByCustodian',
  'openedByRequest',
  'explanationByRequest',
  'noticeByAccount',
  'activityByCustodian',
  'searchByMember',
  'outageByRequest',
] as const
const ARCHIVED = new Set<number>(ARCHIVED_INDEXES.map((space) => KEYSPACE[space]))
const PLACE_BYTES = 14

const numberAt = (data: Uint8Array, at: number): number =>
  Number(new DataView(data.buffer, data.byteOffset).getBigUint64(at))
const isNotice = (key: Uint8Array): boolean => key[0] === KEYSPACE.noticeByAccount
/** Of a row of an event index. */
export const heightOf = (key: Uint8Array): number => numberAt(key, key.length - PLACE_BYTES)
export const keyAfter = (key: Uint8Array): Uint8Array => concatBytes(key, Uint8Array.of(0))

const periodRow = struct({ endMs: u64, deleteUpToMs: u64 })
/**
 * Begins the row of a period whose archive holds notices, and ends the row of a blob with notices.
 * No encoded `periodRow` begins with this byte.
 */
const NOTICES_MARK = Uint8Array.of(KEYSPACE.noticeByAccount)

/** The row of the first block after a period. Periods that end by `deleteUpToMs` are deleted. */
export function periodEnd(
  height: number,
  row: Infer<typeof periodRow>,
  hasNotices = false,
): IndexWrite {
  const times = encode(periodRow, row)
  const value = hasNotices ? concatBytes(NOTICES_MARK, times) : times
  return { space: 'trailPeriod', key: u64Bytes(height), value }
}

/** Present once all parts of the period are stored. */
export const builtKey = (end: number): Uint8Array => rowKey('trailBuilt', u64Bytes(end))

/** The blocks from height `start` to below `end`. Their times are before `endMs`. */
export interface Period {
  readonly start: number
  readonly end: number
  readonly endMs: number
  readonly isBuilt: boolean
  /** Its archive holds the notices from this height on. Undefined if it ended before protocol 6. */
  readonly noticesStart: number | undefined
}

/** Which rows of an index are read from archives. */
export interface Coverage {
  /** The periods that are read from their archives. */
  readonly archived: readonly Period[]
  /** Rows below this height do not count, even while the database still holds them. */
  readonly horizon: number
}

/** Its own coverage is that of every archived index but the notices. */
export interface Catalog extends Coverage {
  /** All that have ended, oldest first. */
  readonly periods: readonly Period[]
  /** The newest deleted period. */
  readonly deleted: Period | undefined
  /** Notices are never deleted, and the first archive that has any has all earlier ones too. */
  readonly notices: Coverage
}

/** The coverage of the archived index that a key belongs to. */
export const coverageOf = (catalog: Catalog, key: Uint8Array): Coverage =>
  isNotice(key) ? catalog.notices : catalog

/** The heights whose rows of a key's index go into a period's archive. Undefined if none do. */
export function spanOf(period: Period, key: Uint8Array): Period | undefined {
  if (!isNotice(key)) return period
  return period.noticesStart === undefined ? undefined : { ...period, start: period.noticesStart }
}

/** Whether a row is archived or deleted, so that the database may or may not still hold it. */
export function isBelowHorizon(catalog: Catalog, key: Uint8Array): boolean {
  const { horizon } = coverageOf(catalog, key)
  return horizon > 0 && ARCHIVED.has(key[0]!) && heightOf(key) < horizon
}

/** Whether the members' vote deletes a part. `last` is the key of its last row. */
export const isDeletedPart = (
  { deleted }: Catalog,
  { end, last }: Pick<Part, 'end' | 'last'>,
): boolean => end <= (deleted?.end ?? 0) && !isNotice(last)

/**
 * An archive counts only once the next period has ended too. So every node has a whole period in
 * which to build it, and all switch to it at the same height.
 */
export async function readCatalog(view: RowReader): Promise<Catalog> {
  const periods: Period[] = []
  let deleteUpToMs = 0
  let noticesEnd = 0
  const range = { from: rowKey('trailPeriod'), to: spaceEnd('trailPeriod') }
  for await (const { key, value } of rowsOf(view.pages(range))) {
    const end = numberAt(key, 1)
    const hasNotices = value[0] === NOTICES_MARK[0]
    const row = decode(periodRow, hasNotices ? value.subarray(1) : value)
    const isBuilt = view.get(builtKey(end)) !== undefined && periods.at(-1)?.isBuilt !== false
    const start = periods.at(-1)?.end ?? 0
    const noticesStart = hasNotices ? noticesEnd : undefined
    periods.push({ start, end, endMs: Number(row.endMs), isBuilt, noticesStart })
    if (hasNotices) noticesEnd = end
    deleteUpToMs = Math.max(deleteUpToMs, Number(row.deleteUpToMs))
  }
  const due = periods.slice(0, -1).filter(({ isBuilt }) => isBuilt)
  const withNotices = due.flatMap((period) => spanOf(period, rowKey('noticeByAccount')) ?? [])
  return {
    periods,
    archived: due.filter(({ endMs }) => endMs > deleteUpToMs),
    horizon: due.at(-1)?.end ?? 0,
    deleted: due.findLast(({ endMs }) => endMs <= deleteUpToMs),
    notices: { archived: withNotices, horizon: withNotices.at(-1)?.end ?? 0 },
  }
}

/** Leaves out whatever depends on how far this node's background work has come. */
export function isInSnapshot(catalog: Catalog, { key, value }: Row): boolean {
  // A part's key, and a blob's value, are the period's end and then what tells the index.
  const isArchived = (named: Uint8Array): boolean => {
    const part = { end: numberAt(named, 0), last: named.subarray(8) }
    return part.end <= catalog.horizon && !isDeletedPart(catalog, part)
  }
  if (key[0] === KEYSPACE.trailBuilt) return numberAt(key, 1) <= catalog.horizon
  if (key[0] === KEYSPACE.trailPart) return isArchived(key.subarray(1))
  if (key[0] === KEYSPACE.trailBlob) return isArchived(value)
  return !isBelowHorizon(catalog, key)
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
  {
    key: rowKey('trailBlob', row.ref.blob),
    value: isNotice(last) ? concatBytes(u64Bytes(end), NOTICES_MARK) : u64Bytes(end),
  },
]

export const xor = (a: Uint8Array, b: Uint8Array): Uint8Array => a.map((byte, i) => byte ^ b[i]!)

/** A checksum that ignores order, so that a replay can compute it block by block. */
export const digestOfRows = (rows: readonly Row[]): Uint8Array =>
  rows.map(({ key, value }) => sha256(concatBytes(key, value))).reduce(xor, new Uint8Array(32))
