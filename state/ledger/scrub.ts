/** Reads sealed segments beside an open ledger, to summarize them and to find damage. */
import { SteleError, errorCode } from '../../primitives/error.ts'
import type { FileSystem } from '../fs/file-system.ts'
import { readLedgerStart } from './base.ts'
import { DATA_OFFSET, segmentSeed } from './format.ts'
import { readWhole } from './image.ts'
import { firstPlace } from './prune.ts'
import { RecordReader } from './reader.ts'
import { readPreface, scanRecords, type Piece } from './scan.ts'
import { listSegments, segmentPath } from './segment.ts'
import { SummaryFiles } from './summary-files.ts'
import { isChained, summarize } from './summary.ts'

/** Checked between two pauses: about a millisecond of work. */
const SLICE_BYTES = 128 * 1024

export class LedgerScrub {
  readonly #fileSystem: FileSystem
  readonly #directory: string
  readonly #pause: () => Promise<void>
  readonly #summaries: SummaryFiles
  /** Segments that can have no summary. Every start reads them. */
  readonly #irregular = new Set<number>()

  constructor(fileSystem: FileSystem, directory: string, pause: () => Promise<void>) {
    this.#fileSystem = fileSystem
    this.#directory = directory
    this.#pause = pause
    this.#summaries = new SummaryFiles(fileSystem, directory)
  }

  /** Writes the missing summaries, and deletes those of pruned segments. Throws `LEDGER_DAMAGED`. */
  async summarizeNew(): Promise<void> {
    const { first, last } = await this.#sealed()
    const known = new Set(await this.#summaries.list())
    for (const segment of known) if (segment < first) await this.#summaries.remove(segment)
    for (let segment = first; segment <= last; segment++) {
      if (!known.has(segment) && !this.#irregular.has(segment)) await this.#check(segment, false)
    }
  }

  /** Checks the segment after `done` and returns its number, or 0 at the end. Throws `LEDGER_DAMAGED`. */
  async checkNext(done: number): Promise<number> {
    const { first, last } = await this.#sealed()
    const segment = Math.max(first, done + 1)
    if (segment > last) return 0
    await this.#check(segment, (await this.#summaries.list()).includes(segment))
    return segment
  }

  /** All but the two newest segments, which hold the slots that count and are read at every start. */
  async #sealed(): Promise<{ first: number; last: number }> {
    const start = await readLedgerStart(this.#fileSystem, this.#directory, undefined)
    const newest = (await listSegments(this.#fileSystem, this.#directory)).at(-1) ?? 0
    return { first: start?.segment ?? 1, last: newest - 2 }
  }

  /**
   * Reports only what a full read repairs, or what happened since the summary was made. The summary
   * goes first, so the traces of a repair cannot send the node into repair again and again.
   */
  async #check(segment: number, hadSummary: boolean): Promise<void> {
    const found = await this.#read(segment).catch((error: unknown) => {
      if (errorCode(error) !== 'ENOENT') throw error
      return 'damaged' as const
    })
    if (hadSummary) await this.#summaries.remove(segment)
    if (typeof found === 'object')
      return this.#summaries.save(segment, found.summary, found.seed, found.stamp)
    if (found === 'irregular' && !hadSummary) return void this.#irregular.add(segment)
    const wasPruned = segment < (await this.#sealed()).first
    if (wasPruned) return
    // All of them, since a broken link may be the next segment's fault.
    await this.#summaries.clear()
    throw new SteleError({
      code: 'LEDGER_DAMAGED',
      message: 'a sealed segment is not as it was written',
      details: { segment },
    })
  }

  async #read(segment: number) {
    const path = segmentPath(this.#directory, segment)
    const stamp = await this.#fileSystem.stamp(path)
    const { whole, unreadable } = await readWhole(this.#fileSystem, path, DATA_OFFSET)
    const { header, stains } = readPreface(whole, segment, undefined)
    if (header === undefined || whole.length < header.segmentBytes) return 'damaged'
    const seed = segmentSeed(header.salt, segment)
    const kinds = new Set<Piece['kind']>()
    const summary = await summarize(whole, this.#paced(scanRecords(whole, seed), kinds))
    if (unreadable.length > 0 || stains.length > 0 || kinds.has('payload')) return 'damaged'
    if (summary === undefined) return 'irregular'
    const reader = new RecordReader(this.#fileSystem, this.#directory, header.salt)
    try {
      // Only the next segment shows that the last records were zeroed.
      const next = reader.headerAt(firstPlace(segment + 1))
      return isChained(summary.end, next) ? { summary, seed, stamp } : 'irregular'
    } finally {
      reader.close()
    }
  }

  async *#paced(pieces: Iterable<Piece>, seen: Set<Piece['kind']>): AsyncGenerator<Piece> {
    let pausedAt = 0
    for (const piece of pieces) {
      seen.add(piece.kind)
      yield piece
      if (piece.offset - pausedAt < SLICE_BYTES) continue
      pausedAt = piece.offset
      await this.#pause()
    }
  }
}
