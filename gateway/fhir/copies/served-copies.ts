/**
 * Remembers which caller was served which record, and under which id (ADR 0149).
 *
 * Each chart has an append-only list in numbered pages, so a read rewrites only the last page.
 * A read of records that the caller was served before writes nothing.
 */
import { hash } from 'node:crypto'
import { LRUCache } from 'lru-cache'
import { forEachBounded } from '../../../primitives/bounded.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { errorCode } from '../../../primitives/error.ts'
import type { Caller } from '../../auth/caller.ts'
import type { GatewayContext } from '../../core/context.ts'
import type { Store } from '../../core/store.ts'

const PAGE_LINES = 1_000
const PAGE_BYTES_MAX = 1024 * 1024
const CACHED_LINES_MAX = 200_000
/** What a cached chart weighs without its lines. */
const CHART_OVERHEAD_LINES = 8
const UNSAVED_LINES_MAX = 100_000
const CHARTS_AT_ONCE = 16

/** A record as a caller knows it. `subject` and `record` are in hex, and `id` may be an alias. */
export interface Copy {
  readonly subject: string
  readonly record: string
  readonly type: string
  readonly id: string
}

/**
 * The stored form of a copy. `holder` is the caller's pseudonym. The id is left out if it is the
 * record's.
 */
type Line = readonly [holder: string, record: string, type: string, id?: string]

/** What is cached of a chart's list: a short hash of each line, and the page to append to. */
interface CachedChart {
  readonly digests: Set<string>
  lastPage: number
}

const digestLine = (line: Line): string => hash('sha256', line.join(' '), 'base64').slice(0, 12)

export class ServedCopies {
  readonly #context: GatewayContext
  readonly #charts = new LRUCache<string, CachedChart>({
    maxSize: CACHED_LINES_MAX,
    // A huge chart must stay cached too, or each of its reads would load all its pages.
    sizeCalculation: ({ digests }) =>
      Math.min(CHART_OVERHEAD_LINES + digests.size, CACHED_LINES_MAX / 2),
  })
  /** The lines whose write has failed, oldest first. */
  readonly #unsaved: { readonly subject: string; readonly lines: readonly Line[] }[] = []
  #unsavedLines = 0

  constructor(context: GatewayContext) {
    this.#context = context
  }

  /**
   * Notes copies durably. Call it before they are sent. A full disk must not keep a chart from a
   * doctor, so a failed write waits in memory for `saveUnsaved`, and throws only if too many wait.
   */
  async note(caller: Pick<Caller, 'grant'>, copies: readonly Copy[]): Promise<void> {
    if (copies.length === 0) return
    const holder = this.#derivePseudonym(caller)
    const byChart = [...Map.groupBy(copies, ({ subject }) => subject)]
    await forEachBounded(byChart, CHARTS_AT_ONCE, async ([subject, chartCopies]) => {
      const lines = chartCopies.map(({ record, type, id }): Line =>
        id === record ? [holder, record, type] : [holder, record, type, id],
      )
      const cached = this.#charts.get(subject)
      if (lines.every((line) => cached?.digests.has(digestLine(line)))) return
      try {
        await this.#append(subject, lines)
      } catch (error) {
        if (this.#context.signal.aborted || this.#unsavedLines >= UNSAVED_LINES_MAX) throw error
        this.#context.logger.warn({ code: errorCode(error) }, 'served records will be noted later')
        this.#unsaved.push({ subject, lines })
        this.#unsavedLines += lines.length
      }
    })
  }

  /** Writes the lines that `note` could not. */
  saveUnsaved(): Promise<void> {
    return this.#context.locks.run('unsaved copies', async () => {
      while (this.#unsaved.length > 0) {
        const { subject, lines } = this.#unsaved[0]!
        await this.#append(subject, lines)
        this.#unsaved.shift()
        this.#unsavedLines -= lines.length
      }
    })
  }

  /** Lists what a caller was served of one chart. */
  async heldBy(caller: Caller, subject: string): Promise<Copy[]> {
    await this.saveUnsaved()
    const wanted = this.#derivePseudonym(caller)
    const copies: Copy[] = []
    for await (const { lines } of this.#pages(subject))
      for (const [holder, record, type, id = record] of lines)
        if (holder === wanted) copies.push({ subject, record, type, id })
    return copies
  }

  /** Forgets, for all callers, the records that `select` picks among those that it is given. */
  forget(
    subject: string,
    select: (records: string[]) => Promise<ReadonlySet<string>>,
  ): Promise<void> {
    return this.#exclusive(subject, async (store) => {
      this.#charts.delete(subject)
      let emptyAtEnd: number[] = []
      for await (const { number, lines } of this.#pages(subject)) {
        const forgotten = await select(lines.map(([, record]) => record))
        const remainingLines = lines.filter(([, record]) => !forgotten.has(record))
        if (remainingLines.length < lines.length)
          await store.put(`${subject} ${number}`, remainingLines)
        emptyAtEnd = remainingLines.length === 0 ? [number, ...emptyAtEnd] : []
      }
      // The first missing page ends the list, so pages go only from the end.
      for (const number of emptyAtEnd) await store.delete(`${subject} ${number}`)
    })
  }

  /** Adds the lines that a chart's list lacks, and starts a new page whenever one is full. */
  #append(subject: string, lines: readonly Line[]): Promise<void> {
    return this.#exclusive(subject, async (store) => {
      const cached = this.#charts.get(subject) ?? (await this.#load(subject))
      const byDigest = new Map(lines.map((line) => [digestLine(line), line]))
      const newLines = [...byDigest].filter(([digest]) => !cached.digests.has(digest))
      while (newLines.length > 0) {
        const storedLines = (await this.#readPage(subject, cached.lastPage)) ?? []
        const added = newLines.splice(0, PAGE_LINES - storedLines.length)
        if (added.length === 0) {
          cached.lastPage++
          continue
        }
        const page = [...storedLines, ...added.map(([, line]) => line)]
        await store.put(`${subject} ${cached.lastPage}`, page)
        for (const [digest] of added) cached.digests.add(digest)
      }
      // The cache measures only a new object, so it is given a copy.
      this.#charts.set(subject, { ...cached })
    })
  }

  async #load(subject: string): Promise<CachedChart> {
    const cached = { digests: new Set<string>(), lastPage: 0 }
    for await (const { number, lines } of this.#pages(subject)) {
      cached.lastPage = number
      for (const line of lines) cached.digests.add(digestLine(line))
    }
    return cached
  }

  async *#pages(subject: string): AsyncGenerator<{ number: number; lines: Line[] }> {
    for (let number = 0; ; number++) {
      const lines = await this.#readPage(subject, number)
      if (lines === undefined) return
      yield { number, lines }
    }
  }

  async #readPage(subject: string, number: number): Promise<Line[] | undefined> {
    return (await this.#store()).get(`${subject} ${number}`).catch((error: unknown) => {
      if (errorCode(error) !== 'KEY_STORE_DAMAGED') throw error
      const message =
        'a list of served records is damaged; clients that keep a copy must list it again'
      this.#context.logger.error({ store: 'served-copies' }, message)
      return []
    })
  }

  async #exclusive(subject: string, task: (store: Store<Line[]>) => Promise<void>): Promise<void> {
    const store = await this.#store()
    return store.exclusive(subject, () => task(store))
  }

  /** Derives the pseudonym under which a caller's copies are listed. */
  #derivePseudonym({ grant }: Pick<Caller, 'grant'>): string {
    const secret = this.#context.secret(`holder ${grant.copyHolder ?? grant.profile.id}`)
    return toHex(secret.subarray(0, 10))
  }

  #store(): Promise<Store<Line[]>> {
    return this.#context.store('served-copies', { patientsOf: 'kept', bytesMax: PAGE_BYTES_MAX })
  }
}
