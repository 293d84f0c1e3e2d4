/**
 * Finds the records that may fit a search in a chart's saved index, without loading its log.
 *
 * A checkpoint records where the log ended when the index was saved. While it still ends there, the
 * first search after a start reads one row of the log, and not all of it. The index has the type,
 * date, codes and identifiers of each entry (`facts.ts`). A candidate is a record's newest version,
 * if that is live.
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
 * its head, or if a candidate has no facts. The first `savedCount` entries have theirs on disk.
 */
export function buildCheckpoint(
  { head: { revision }, rows, chart: { entries } }: ChartLog,
  facts: readonly (Facts | null)[],
  savedCount = 0,
): Checkpoint | undefined {
  if (revision === 0 || rows.length !== revision) return undefined
  const nonCandidates: number[] = []
  for (const [at, entry] of entries.entries()) {
    if (!isCandidate(entry)) nonCandidates.push(at)
    else if (at >= savedCount && !facts[at]) return undefined
  }
  return {
    revision,
    lastRow: rowIdentity(rows.at(-1)!),
    entries: entries.length,
    closed: nonCandidates,
  }
}

/**
 * Counts the entries in the whole blocks that a checkpoint vouches for, in a log that may have
 * grown since. It is 0 if the log has another history, or if a record was opened again.
 */
export function countSaved({ rows, chart: { entries } }: ChartLog, saved?: Checkpoint): number {
  if (saved === undefined || saved.entries > entries.length) return 0
  const lastRow = rows[saved.revision - 1]
  if (lastRow === undefined || rowIdentity(lastRow) !== saved.lastRow) return 0
  if (saved.closed.some((at) => isCandidate(entries[at]!))) return 0
  return saved.entries - (saved.entries % BLOCK_ENTRIES)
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
  const checkpoint = store.checkpoint(subject)
  if (checkpoint === undefined) return undefined
  // The checkpoint holds if the log still ends in the same row, and nothing is erased or lost.
  const { head, rows, lost } = await rowsFrom(subject, checkpoint.revision - 1)
  if (head.erased || lost !== undefined || head.revision !== checkpoint.revision) return undefined
  const lastRow = decode(chartRow, bytesOf('rows', rows[0]))
  if (rowIdentity(lastRow) !== checkpoint.lastRow) return undefined

  const outlineOf = outlinerFor(question)
  const mayFit = (summary: Facts): boolean => outlineOf(summary) !== undefined
  const nonCandidates = new Set(checkpoint.closed)
  const pause = gently(signal, FULL_SPEED)
  const found: Candidate[] = []
  for (let start = 0; start < checkpoint.entries; start += BLOCK_ENTRIES) {
    const count = Math.min(BLOCK_ENTRIES, checkpoint.entries - start)
    const block = store.search({ subject, start, count }, mayFit)
    if (block === undefined) return undefined
    block.places.forEach(([id, version, position], at) => {
      // An entry is left out if it is no candidate, or if `outlineOf` finds that it cannot fit.
      const outline = nonCandidates.has(start + at) ? undefined : outlineOf(block.facts[at]!)
      if (outline !== undefined) found.push({ record: fromHex(id), version, position, outline })
    })
    await pause()
  }
  return found
}
