/**
 * Proposes from the disk alone while a chart's log ends where it did when its index was saved. The
 * first question after a start then reads one row of the log, and not all of it.
 *
 * A checkpoint records that end. The index has the facts of each entry (`facts.ts`), and a
 * candidate is a live, newest version. `closed` numbers the entries that are no candidates.
 */
import type { ChartLog } from '../../client/actions/get-chart-log.ts'
import type { FetchedRows } from '../../client/charts/log-pages.ts'
import { bytesOf } from '../../client/hex.ts'
import type { Candidate, Question } from '../../custodian-api/messages/candidates.ts'
import { FULL_SPEED, gently } from '../../host/gently.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { chartRow, type ChartRow } from '../../primitives/calls/charts/chart-row.ts'
import { decode } from '../../primitives/codec.ts'
import { BLOCK_ENTRIES, type Checkpoint, type FactStore } from './fact-store.ts'
import { isCandidate, outlinerFor, type Facts } from './facts.ts'

export interface CheckpointParts {
  readonly store: FactStore
  /** Reads a chart's log from a position on, at a linearizable state. */
  readonly rowsFrom: (subject: Uint8Array, position: number) => Promise<FetchedRows>
  readonly signal: AbortSignal
}

const rowIdentity = ({ transaction, timeMs }: ChartRow): string => `${toHex(transaction)} ${timeMs}`

/**
 * Describes the state of the log that a complete index covers. Undefined if the log has gone beyond
 * its head, or if a candidate has no facts.
 */
export function buildCheckpoint(
  { head: { revision }, rows, chart: { entries } }: ChartLog,
  facts: readonly (Facts | null)[],
): Checkpoint | undefined {
  if (revision === 0 || rows.length !== revision) return undefined
  const closed: number[] = []
  for (const [at, entry] of entries.entries()) {
    if (!isCandidate(entry)) closed.push(at)
    else if (!facts[at]) return undefined
  }
  return { revision, lastRow: rowIdentity(rows.at(-1)!), entries: entries.length, closed }
}

/**
 * Finds the candidates in the saved index. Undefined if the chart has changed, or if a part of its
 * index is missing.
 */
export async function proposeFromDisk(
  { store, rowsFrom, signal }: CheckpointParts,
  subject: Uint8Array,
  question: Question,
): Promise<Candidate[] | undefined> {
  const saved = store.checkpoint(subject)
  if (saved === undefined) return undefined
  const { head, rows, lost } = await rowsFrom(subject, saved.revision - 1)
  if (head.erased || lost !== undefined || head.revision !== saved.revision) return undefined
  const lastRow = decode(chartRow, bytesOf('rows', rows[0]))
  if (rowIdentity(lastRow) !== saved.lastRow) return undefined

  const outlineOf = outlinerFor(question)
  const mayFit = (summary: Facts): boolean => outlineOf(summary) !== undefined
  const closed = new Set(saved.closed)
  const pause = gently(signal, FULL_SPEED)
  const found: Candidate[] = []
  for (let start = 0; start < saved.entries; start += BLOCK_ENTRIES) {
    const count = Math.min(BLOCK_ENTRIES, saved.entries - start)
    const block = store.search({ subject, start, count }, mayFit)
    if (block === undefined) return undefined
    block.places.forEach(([id, version, position], at) => {
      const outline = closed.has(start + at) ? undefined : outlineOf(block.facts[at]!)
      if (outline !== undefined) found.push({ record: fromHex(id), version, position, outline })
    })
    await pause()
  }
  return found
}
