/** The state of the `charts` contract. */
import { chartHead } from '../../primitives/calls/charts/chart-log.ts'
import { chartRow } from '../../primitives/calls/charts/chart-row.ts'
import {
  CHART_LIMITS,
  dealing,
  packFile,
  versionLimitFields,
} from '../../primitives/calls/charts/charts.ts'
import { announcedRow, erasureRow, queueRow } from '../../primitives/calls/erasures.ts'
import type { QueueRow } from '../../primitives/calls/erasures.ts'
import { PACK_LIMITS } from '../../primitives/calls/charts/pack-labels.ts'
import { RECORD_LIMITS } from '../../primitives/calls/records.ts'
import {
  array,
  boolean,
  fixedBytes,
  oneOf,
  optional,
  struct,
  u32,
  u64,
} from '../../primitives/codec.ts'
import type { Infer, Schema } from '../../primitives/codec.ts'
import { defineTable, idPart, u32Part } from '../runtime/table.ts'
import type { KeyPart, Table } from '../runtime/table.ts'

const id = fixedBytes(32)
export const halfIdPart: KeyPart<Uint8Array> = { length: 16, encode: (value) => value }

export function table<K extends readonly unknown[], V>(
  name: string,
  number: number,
  key: { readonly [I in keyof K]: KeyPart<K[I]> },
  value: Schema<V>,
): Table<K, V> {
  return defineTable<K, V>({ contract: 'charts', name, number, key, value })
}

const packRow = struct({
  subject: id,
  position: u32,
  blob: id,
  size: u64,
  files: array(packFile, { max: PACK_LIMITS.filesMax }),
  /** The nodes that signed a storage receipt. */
  nodes: array(u32, { max: RECORD_LIMITS.receiptsMax }),
})
export type PackRow = Infer<typeof packRow>

/** `previous` stays, because permits that are still in force name it. */
const dealingRow = struct({ current: dealing, previous: optional(dealing), timeMs: u64 })

const markRow = struct({
  /** Later versions of the record are in packs. */
  continued: boolean,
  /** Of its versions in format 1. */
  state: oneOf('live', 'withdrawn', 'erased'),
})

/** Keys are released to `key` at block times from `from` to before `until`. */
const recoveryRow = struct({ transaction: id, number: u32, key: id, from: u64, until: u64 })

/** subject → the length of its log. */
export const heads = table('heads', 1, [idPart], chartHead)
/** (subject, position from 0) → one change. */
export const rows = table('rows', 2, [idPart, u32Part], chartRow)
/** pack → where it is in the log, and its blobs. */
export const packs = table('packs', 3, [idPart], packRow)
/** pack → who holds shares of its keys. From protocol 6, a replaced pack loses this row. */
export const dealings = table('dealings', 4, [idPart], dealingRow)
/** format 1 record → what has happened to it since the upgrade. */
export const marks = table('marks', 5, [idPart], markRow)
/** First 16 bytes of a subject → the subject. It resolves the id of a packed record. */
export const prefixes = table('prefixes', 6, [halfIdPart], id)
/** member that enrolled them → how many of its subjects have a chart. */
export const subjectCounts = table('subjectCounts', 7, [u32Part], u32)
/** (member, position from 0) → subject. */
export const subjects = table('subjects', 8, [u32Part, u32Part], id)
/** transaction → an erasure and its confirmations. */
export const erasures = table('erasures', 9, [idPart], erasureRow)
/** Single leaf: how many erasures there have been. */
export const erasureCount = table<[], number>('erasureCount', 10, [], u32)
/** position from 0 → erasure. Nodes and custodians catch up from this list. */
export const erasureList = table('erasureList', 11, [u32Part], id)
/** member → its newest recovery. */
export const recoveries = table('recoveries', 12, [u32Part], recoveryRow)
/** Single leaf: the delay before a recovery in ms, where genesis set another than the default. */
export const recoveryDelay = table<[], bigint>('recoveryDelay', 13, [], u64)
/** (departed member, voter) → the successor that it voted for. */
export const successorVotes = table('successorVotes', 14, [u32Part, u32Part], u32)
/** departed member → the member that took over its charts. */
export const successors = table('successors', 15, [u32Part], u32)
/** member → the auditors to whom the details of requests for its charts are sealed. */
export const auditors = table(
  'auditors',
  16,
  [u32Part],
  array(id, { max: CHART_LIMITS.auditorsMax }),
)
/** transaction → an erasure that had to wait. */
export const announced = table('announced', 17, [idPart], announcedRow)
/** Single leaf: the part of `announcedList` in which erasures may still wait. */
export const announcedQueue = table<[], QueueRow>('announcedQueue', 18, [], queueRow)
/** position from 0 → announced erasure, in the order in which they fall due. */
export const announcedList = table('announcedList', 19, [u32Part], id)
/** subject → the erasure of everything that waits. */
export const closedCharts = table('closedCharts', 20, [idPart], id)
/** member that enrolled the subjects → how many erasures wait, apart from those of backup copies. */
export const alarmCounts = table('alarmCounts', 21, [u32Part], u32)
/** subject → the same for one chart. */
export const subjectAlarmCounts = table('subjectAlarmCounts', 22, [idPart], u32)
/** member → how many `deal` calls it has made since protocol 3. */
export const redealCounts = table('redealCounts', 23, [u32Part], u32)
/** (member, position from 0) → the packs of one such call, each with the hash of its dealing. */
export const redeals = table(
  'redeals',
  24,
  [u32Part, u32Part],
  array(struct({ pack: id, dealing: id }), { max: CHART_LIMITS.dealingsPerCallMax }),
)
/** member → the last height at which it got a pack that is not dealt for the planned change. */
export const lateDealings = table('lateDealings', 64, [u32Part], u64)
/** (departed member, successor) → the key to which that member's charts are released. */
export const successionKeys = table(
  'successionKeys',
  65,
  [u32Part, u32Part],
  struct({ transaction: id, number: u32, key: id }),
)
/** departed member → the block time since which its successor is recovering the keys. */
export const openSuccessions = table('openSuccessions', 66, [u32Part], u64)
/** (subject, entry key) → the record's earlier versions that open only with other records. */
export const versionLimits = table(
  'versionLimits',
  72,
  [idPart, halfIdPart],
  struct(versionLimitFields),
)
