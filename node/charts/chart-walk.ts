/** Reads a chart's log in steps of bounded work, so that a large chart does not stop the node. */
import { readRows } from '../../contracts/charts/read.ts'
import { heads } from '../../contracts/charts/tables.ts'
import type { Reader } from '../../contracts/index.ts'
import { bisect } from '../../primitives/collections/bisect.ts'
import { equalBytes } from '../../primitives/bytes.ts'
import { announcedBy, undoneBy } from '../../primitives/calls/charts/announcements.ts'
import type { ChartRow } from '../../primitives/calls/charts/chart-row.ts'
import { firstHalf } from '../../primitives/calls/charts/pack-labels.ts'

/** A step ends with the row that brings its rows and keys to this number. */
const STEP_SIZE = 512

export interface Step {
  readonly rows: readonly ChartRow[]
  /** The entry keys that the rows name. */
  readonly keys: readonly Uint8Array[]
  /** An undo, or an erasure of everything, also changes records that it does not name. */
  readonly changesOthers: boolean
}

export const revisionOf = (reader: Reader, subject: Uint8Array): number =>
  reader.get(heads, subject)?.revision ?? 0

export const rowAt = (reader: Reader, subject: Uint8Array, position: number): ChartRow =>
  readRows(reader, subject, position, position + 1)[0]!

/** Empty for a row that does not name its records: an undo, or an erasure of everything. */
export function keysOf(row: ChartRow): readonly Uint8Array[] {
  const { change } = row
  if (change.kind === 'pack') return change.value.labels.keys
  if (change.kind === 'relabel') return change.value.keys
  return undoneBy(row) ? [] : (announcedBy(row) ?? change.value.records).map(firstHalf)
}

/** The first rows from `from` to before `to`. */
export function stepAt(reader: Reader, subject: Uint8Array, from: number, to: number): Step {
  const rows: ChartRow[] = []
  const keys: Uint8Array[] = []
  let changesOthers = false
  for (let at = from; at < to && rows.length + keys.length < STEP_SIZE; at++) {
    const row = rowAt(reader, subject, at)
    const named = keysOf(row)
    rows.push(row)
    keys.push(...named)
    changesOthers ||= named.length === 0
  }
  return { rows, keys, changesOthers }
}

/** The keys of all records that these rows may have changed, a step at a time. A key may repeat. */
export async function* changedKeys(
  reader: Reader,
  subject: Uint8Array,
  { from, to }: { readonly from: number; readonly to: number },
  pause: () => Promise<void>,
): AsyncGenerator<readonly Uint8Array[]> {
  for (let at = from; at < to;) {
    if (at > from) await pause()
    const { rows, keys, changesOthers } = stepAt(reader, subject, at, to)
    if (changesOthers && from > 0)
      return yield* changedKeys(reader, subject, { from: 0, to }, pause)
    yield keys
    at += rows.length
  }
}

export const isOneImport = ({ change: a }: ChartRow, { change: b }: ChartRow): boolean =>
  a.kind === 'pack' && b.kind === 'pack' && equalBytes(a.value.import, b.value.import)

/** The position of the first row that took effect above a height. An import does so with its last pack. */
export function firstRowAbove(reader: Reader, subject: Uint8Array, height: bigint): number {
  const row = (at: number): ChartRow => rowAt(reader, subject, at)
  const revision = revisionOf(reader, subject)
  if (revision === 0 || row(revision - 1).height <= height) return revision
  let first = bisect(revision, (at) => row(at).height > height)
  while (first > 0 && isOneImport(row(first - 1), row(first))) first--
  return first
}
