/** What an erasure is on the ledger, where its rows are in the state, and what it destroys. */
import { invariant } from '../assert.ts'
import { concatBytes, u32Bytes } from '../bytes.ts'
import { array, boolean, fixedBytes, oneOf, struct, u32, u64 } from '../codec.ts'
import type { Infer } from '../codec.ts'
import { DAY_MS } from '../time.ts'
import type { ChartRow } from './charts/chart-row.ts'
import { CHART_LIMITS } from './charts/charts.ts'

const numbers = array(u32, { max: 1024 })

export const erasureRow = struct({
  subject: fixedBytes(32),
  position: u32,
  by: oneOf('patient', 'custodian'),
  /** The nodes that have confirmed it, and the members whose custodians have. */
  nodes: numbers,
  custodians: numbers,
})
export type ErasureRow = Infer<typeof erasureRow>

const recordIds = array(fixedBytes(32), { max: CHART_LIMITS.recordsPerCallMax })

/** An erasure that closed its records, and destroys their keys from `dueMs` on. */
export const announcedRow = struct({
  subject: fixedBytes(32),
  /** The member that enrolled the subject. */
  member: u32,
  by: oneOf('patient', 'custodian'),
  dueMs: u64,
  /** It erases only replaced backup copies, and raises no alarm. */
  quiet: boolean,
  state: oneOf('waiting', 'undone', 'final'),
  /** While it waits: its records (none for all), and those that it closed in format 1. */
  records: recordIds,
  formatOne: recordIds,
})
export type AnnouncedRow = Infer<typeof announcedRow>

/**
 * Of `count` announced erasures, none before `first` still waits. `undone` counts the calls that
 * undid an erasure or withdrawals.
 */
export const queueRow = struct({ first: u32, count: u32, undone: u32 })
export type QueueRow = Infer<typeof queueRow>

const inCharts = (table: number, ...parts: Uint8Array[]): Uint8Array =>
  concatBytes(Uint8Array.of(7, table), ...parts)

/** State keys, for asking for proofs. The tables are in contracts/charts/, and a test compares. */
export const erasureKeys = {
  chartRow: (subject: Uint8Array, position: number) => inCharts(2, subject, u32Bytes(position)),
  pack: (pack: Uint8Array) => inCharts(3, pack),
  erasure: (id: Uint8Array) => inCharts(9, id),
  listed: (position: number) => inCharts(11, u32Bytes(position)),
  announced: (id: Uint8Array) => inCharts(17, id),
  queue: () => inCharts(18),
  queued: (position: number) => inCharts(19, u32Bytes(position)),
  closed: (subject: Uint8Array) => inCharts(20, subject),
  successor: (member: number) => inCharts(15, u32Bytes(member)),
} as const

export interface ErasureScope {
  readonly subject: Uint8Array
  readonly height: number
  readonly timeMs: number
  /** It erases every record, and the chart takes nothing new. */
  readonly all: boolean
  /** The records that it names, in either format. Empty if `all`. */
  readonly records: readonly Uint8Array[]
}

/** `row` is the erasure's own row of the log. */
export function erasureScope(subject: Uint8Array, row: ChartRow): ErasureScope {
  invariant(row.change.kind === 'erasure', 'an erasure names its own row of the log')
  const { records } = row.change.value
  const height = Number(row.height)
  const timeMs = Number(row.timeMs)
  return { subject, height, timeMs, all: records.length === 0, records }
}

/** How long keys and shares wait for the transaction that registers them. */
export const UNREGISTERED_KEPT_MS = DAY_MS

/** More than clocks can differ while signed requests still pass. */
const CLOCK_MARGIN_MS = 600_000

/**
 * Whether an erasure also destroys a pack of its subject that is not on the ledger. Such a pack is
 * left from an interrupted import and may hold the same records. An erasure ends every import that
 * began before it, but a later one must keep its keys.
 */
export function erasesUnregistered({ all, timeMs }: ErasureScope, storedAtMs: bigint): boolean {
  return all || Number(storedAtMs) < timeMs - CLOCK_MARGIN_MS
}
