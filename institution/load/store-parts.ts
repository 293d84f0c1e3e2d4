/**
 * Stores the parts of a sorted export, several at a time, and keeps a checkpoint to resume from.
 *
 * A part is what is stored together, usually one patient's resources, and a line is one resource.
 * Parts come in stages, such as providers before patients. A lane stores one part at a time, and
 * `Pace` sets the number of lanes by how fast the node and the custodian answer.
 */
import { isRetryable } from '../../client/errors.ts'
import { errorCode } from '../../primitives/error.ts'
import type { Institution } from '../core/institution.ts'
import { retry } from '../core/retry.ts'
import { Pace } from './pace.ts'
import type { IndexedPart } from './sort-thread.ts'
import type { ExportSize, SortedExport } from './sorted-export.ts'

const TICK_MS = 500
/** The total size of the parts in flight. A larger part runs alone. */
const BYTES_MAX = 128 * 2 ** 20
/** How far the others may get ahead of a slow part, and so how much a resume can repeat. */
const AHEAD_MAX = 2000

export type Counts = Record<string, number>

/** Where an interrupted load resumes. It holds no personal data. */
export interface Checkpoint {
  /** All parts before this one are stored. `lines` and `counts` are their sums. */
  readonly next: number
  readonly lines: number
  readonly counts: Readonly<Counts>
  /** A block after those parts. A chain that lacks it was rolled back, and may have lost them. */
  readonly block: { readonly height: number; readonly hash: string }
}

export interface Progress {
  readonly done: number
  readonly total: number
  /** Not finite until this run has stored something. */
  readonly remainingMs: number
}

export interface LoadJob {
  readonly sorted: Pick<SortedExport<unknown>, 'part'>
  readonly size: ExportSize
  readonly lanesMax: number
  readonly saved: Checkpoint | undefined
  readonly save: (checkpoint: Checkpoint) => Promise<void>
  /** Stores one part. It must be safe to repeat. */
  readonly store: (part: IndexedPart) => Promise<Counts>
  readonly onProgress: (progress: Progress) => void
  readonly tickMs?: number
}

type Parts = Pick<Institution, 'client' | 'custodian'>

type Totals = Omit<Checkpoint, 'block'>

/**
 * Stores all parts after the checkpoint, and returns the sums of their counts, earlier runs
 * included. After a failure, it lets the running parts end and then throws.
 */
export async function storeParts(parts: Parts, job: LoadJob): Promise<Counts> {
  const { saved } = job
  const canResume = saved && (await isOnChain(parts.client, saved))
  const { next, lines, counts } = canResume ? saved : { next: 0, lines: 0, counts: {} }
  return new Load(parts, job, { next, lines, counts }).run()
}

class Load {
  readonly #parts: Parts
  readonly #job: LoadJob
  readonly #pace: Pace
  readonly #startedMs = performance.now()
  readonly #linesAtStart: number
  /** By number, the stored parts that are ahead of an unfinished one. */
  readonly #storedAhead = new Map<number, Omit<Totals, 'next'>>()
  readonly #failures: unknown[] = []
  readonly #inFlight = { parts: 0, bytes: 0, stage: '' }
  /** The sums up to the first unfinished part. */
  #totals: Totals
  #savedNext: number
  #onPartEnded: (() => void) | undefined

  constructor(parts: Parts, job: LoadJob, start: Totals) {
    this.#parts = parts
    this.#job = job
    this.#pace = new Pace(job.lanesMax)
    this.#totals = start
    this.#linesAtStart = start.lines
    this.#savedNext = start.next
  }

  async run(): Promise<Counts> {
    this.#reportProgress()
    let runningProbe: Promise<void> | undefined
    const timer = setInterval(() => {
      this.#reportProgress()
      // A tick starts no probe while the last one is still running.
      if (runningProbe !== undefined) return
      runningProbe = this.#probeAndSave()
        .catch(this.#noteFailure)
        .finally(() => {
          runningProbe = undefined
        })
    }, this.#job.tickMs ?? TICK_MS)
    await this.#startParts().catch(this.#noteFailure)
    await this.#waitUntil(() => this.#inFlight.parts === 0)
    clearInterval(timer)
    await runningProbe
    if (this.#failures.length > 0) throw this.#failures[0]
    return this.#totals.counts
  }

  /** Starts the parts in order, each as soon as the limits allow. */
  async #startParts(): Promise<void> {
    const inFlight = this.#inFlight
    for (let number = this.#totals.next; number < this.#job.size.parts; number++) {
      const part = await this.#job.sorted.part(number)
      const bytes = part.lines.reduce((sum, { length }) => sum + length, 0)
      // A stage may refer to the ones before it, so stages do not overlap. The parts of the stage
      // `directory` all go to the institution chart, so they run one at a time.
      const mayJoin = part.stage === inFlight.stage && part.stage !== 'directory'
      const hasCapacity = (): boolean =>
        inFlight.parts < this.#pace.lanes &&
        inFlight.bytes + bytes <= BYTES_MAX &&
        number < this.#totals.next + AHEAD_MAX
      await this.#waitUntil(() => inFlight.parts === 0 || (mayJoin && hasCapacity()))
      if (this.#failures.length > 0) return
      inFlight.stage = part.stage
      inFlight.parts++
      inFlight.bytes += bytes
      void this.#store(number, part)
        .catch(this.#noteFailure)
        .finally(() => {
          inFlight.parts--
          inFlight.bytes -= bytes
          this.#onPartEnded?.()
        })
    }
  }

  /** Stores a part, and advances the totals over all parts that are now stored without a gap. */
  async #store(number: number, part: IndexedPart): Promise<void> {
    const ownLines = part.lines.filter(({ role }) => role === 'own')
    const partCounts = await this.#job.store(part)
    this.#storedAhead.set(number, { counts: partCounts, lines: ownLines.length })
    while (this.#storedAhead.has(this.#totals.next)) {
      const { next, lines, counts } = this.#totals
      const stored = this.#storedAhead.get(next)!
      this.#storedAhead.delete(next)
      this.#totals = {
        next: next + 1,
        lines: lines + stored.lines,
        counts: addCounts(counts, stored.counts),
      }
    }
  }

  /** Times a request to the node and the custodian, and saves a checkpoint with the node's block. */
  async #probeAndSave(): Promise<void> {
    const { client, custodian } = this.#parts
    const totalsAtProbe = this.#totals
    const askedMs = performance.now()
    try {
      const account = client.signer().id
      const [{ committed }] = await Promise.all([
        client.call('chain_head', {}),
        custodian.tagKey(account),
      ])
      this.#pace.observe(performance.now() - askedMs)
      const { height, hash } = committed
      if (totalsAtProbe.next > this.#savedNext)
        await this.#job.save({ ...totalsAtProbe, block: { height, hash } })
      this.#savedNext = totalsAtProbe.next
    } catch (error) {
      if (!isRetryable(error)) throw error
      this.#pace.observe(Infinity)
    }
  }

  #reportProgress(): void {
    const done = this.#totals.lines
    const total = this.#job.size.lines
    const msPerLine = (performance.now() - this.#startedMs) / (done - this.#linesAtStart)
    this.#job.onProgress({ done, total, remainingMs: msPerLine * (total - done) })
  }

  /** Tests the condition now, and again whenever a part ends. */
  async #waitUntil(isReady: () => boolean): Promise<void> {
    while (!isReady())
      await new Promise<void>((resolve) => {
        this.#onPartEnded = resolve
      })
  }

  readonly #noteFailure = (error: unknown): void => {
    this.#failures.push(error)
  }
}

function addCounts(a: Readonly<Counts>, b: Readonly<Counts>): Counts {
  const sums = Object.entries(b).map(([name, count]) => [name, count + (a[name] ?? 0)])
  return { ...a, ...Object.fromEntries(sums) }
}

/** Whether the node's chain still has the checkpoint's block. */
export async function isOnChain(
  client: Parts['client'],
  { block }: Pick<Checkpoint, 'block'>,
): Promise<boolean> {
  try {
    const { summary } = await retry(client, () =>
      client.call('chain_block', { height: block.height }),
    )
    return summary.hash === block.hash
  } catch (error) {
    if (errorCode(error) === 'RPC_NOT_FOUND' || errorCode(error) === 'BLOCK_PRUNED') return false
    throw error
  }
}

/** Formats the progress, as in "5 of 10 resources (50%), about 2 min left". */
export function progressText({ done, total, remainingMs }: Progress): string {
  // An empty export shows 0%.
  const percent = Math.floor((100 * done) / (total || 1))
  return `${done} of ${total} resources (${percent}%)${remainingText(remainingMs)}`
}

/** Formats the time that is left. Empty while there is no estimate. */
export function remainingText(ms: number): string {
  if (!Number.isFinite(ms)) return ''
  const minutes = Math.ceil(ms / 60_000)
  const hours = minutes < 60 ? '' : `${Math.floor(minutes / 60)} h `
  return `, about ${hours}${minutes % 60} min left`
}
