/**
 * Takes the lines of an export in any order, and gives them back by patient, in bounded memory.
 *
 * A line is one resource, and a part is the lines that are stored together, usually one patient's.
 * The lines wait in a scratch file, while the thread of sort-thread.ts indexes them.
 */
import { createHash } from 'node:crypto'
import { statfsSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { extname } from 'node:path'
import { noScratchSpace, ScratchStore } from '../../host/scratch-store.ts'
import { Thread } from '../../host/thread.ts'
import type { Ties } from '../../interop/fhir/import/export-ties.ts'
import type { IndexedPart, Location, SortIndex } from './sort-thread.ts'

const NEWLINE = 0x0a
const LINES_PER_CALL = 1000
/** A part is held in memory. */
const PART_LINES_MAX = 1_000_000
/** An export beyond this size must leave as much free, because others may share the disk. */
const RESERVE_BYTES = 2 ** 30

export interface ExportSize {
  readonly parts: number
  readonly lines: number
  /** The SHA-256 of all lines, in their order. */
  readonly digest: string
}

/** `Note` is JSON that stays with a line, such as its number. */
export class SortedExport<Note> {
  /** Holds the lines on disk. A patient's lines are far apart, so reading ahead would be wasted. */
  readonly #scratch = new ScratchStore(undefined, 0)
  readonly #index = new Thread<SortIndex>(
    new URL(`./sort-thread${extname(import.meta.filename)}`, import.meta.url),
  )
  readonly #digest = createHash('sha256')
  #pending: (Ties & Location)[] = []
  #indexing: Promise<void> | undefined
  /** The size of the scratch file at which the free disk space is checked next. */
  #nextCheck = RESERVE_BYTES

  /**
   * Adds a line, with the names that tie it to a patient and to other lines. Await each call.
   * Throws `OUTPUT_UNWRITABLE` when temporary space runs out.
   */
  async add(bytes: Uint8Array, note: Note, ties: Ties): Promise<void> {
    const stored = Buffer.concat([Buffer.from(`${JSON.stringify(note)}\n`), bytes])
    const position = this.#scratch.append(stored)
    this.#digest.update(bytes)
    if (position > this.#nextCheck) {
      this.#nextCheck = position + RESERVE_BYTES / 16
      const { bavail, bsize } = statfsSync(tmpdir())
      if (bavail * bsize < RESERVE_BYTES) throw noScratchSpace({ code: 'ENOSPC' })
    }
    this.#pending.push({ ...ties, position, length: stored.length })
    if (this.#pending.length === LINES_PER_CALL) await this.#flush()
  }

  /** Divides the lines into parts. Call it after the last `add`. */
  async finish(): Promise<ExportSize> {
    await this.#flush()
    await this.#indexing
    return { ...(await this.#index.call('finish')), digest: this.#digest.digest('hex') }
  }

  /** How many lines are in no part, because they repeat the `content` of an earlier one. */
  countDropped(): Promise<number> {
    return this.#index.call('countDropped')
  }

  /** Lists the lines of a part. Parts count from 0, and the same input gives the same parts. */
  part(number: number, linesMax: number = PART_LINES_MAX): Promise<IndexedPart> {
    return this.#index.call('part', number, linesMax)
  }

  read({ position, length }: Location): { readonly note: Note; readonly bytes: Uint8Array } {
    const stored = this.#scratch.read(position, length)
    const end = stored.indexOf(NEWLINE)
    const note = JSON.parse(Buffer.from(stored.subarray(0, end)).toString()) as Note
    return { note, bytes: new Uint8Array(stored.subarray(end + 1)) }
  }

  async close(): Promise<void> {
    this.#scratch.close()
    await this.#index.close()
  }

  async #flush(): Promise<void> {
    await this.#indexing
    this.#indexing = this.#index.call('add', this.#pending)
    // The next flush awaits this call, and throws its error, so it is ignored here.
    this.#indexing.catch(() => {})
    this.#pending = []
  }
}
