/** Stores the parts of a sorted export, several at a time, and keeps a checkpoint to resume from. */
import { isRetryable } from '../../client/errors.ts'
import { errorCode } from '../../primitives/error.ts'
import type { Institution } from '../core/institution.ts'
import { retry } from '../core/retry.ts'
import { Pace } from './pace.ts'
import type { IndexedPart } from './sort-thread.ts'
import type { ExportSize, SortedExport } from './sorted-export.ts'

const TICK_MS = 500
/** Of the parts in flight. A larger part runs alone. */
const BYTES_MAX = 128 * 2 ** 20
/** How far the others may get ahead of a slow part, and so how much a resume can repeat. */
const AHEAD_MAX = 2000

export type Counts = Record<string, number>

/** It holds no personal data. */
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
  /** It must be safe to repeat. */
  readonly store: (part: IndexedPart) => Promise<Counts>
  readonly onProgress: (progress: Progress) => void
  readonly tickMs?: number
}

type Parts = Pick<Institution, 'client' | 'door'>

/** Returns the sums of all counts, earlier runs included. A failure lets the running parts end. */
export async function storeParts(
  { client, door: custodian }: Parts,
  job: LoadJob,
): Promise<Counts> {
  const { size, saved, tickMs = TICK_MS } = job
  const start =
    saved && (await isOnChain(client, saved)) ? saved : { next: 0, lines: 0, counts: {} }
  let { next, lines, counts } = start
  const pace = new Pace(job.lanesMax)
  const startedMs = performance.now()
  const finished = new Map<number, { lines: number; counts: Counts }>()
  const failures: unknown[] = []
  const flight = { parts: 0, bytes: 0, stage: '', wake: (): void => {} }
  const until = async (isReady: () => boolean): Promise<void> => {
    while (!isReady()) await new Promise<void>((wake) => (flight.wake = wake))
  }
  const fail = (error: unknown): void => void failures.push(error)

  async function store(number: number, part: IndexedPart): Promise<void> {
    const own = part.lines.filter(({ role }) => role === 'own')
    finished.set(number, { counts: await job.store(part), lines: own.length })
    for (let each; (each = finished.get(next)); finished.delete(next++)) {
      lines += each.lines
      counts = sumOf(counts, each.counts)
    }
  }

  let savedNext = next
  /** The same two requests tell how busy the others are, and which block to note. */
  async function tick(): Promise<void> {
    const reached = { next, lines, counts }
    const askedMs = performance.now()
    try {
      const account = client.signer().id
      const [{ committed }] = await Promise.all([
        client.call('chain_head', {}),
        custodian.tagKey(account),
      ])
      pace.observe(performance.now() - askedMs)
      const { height, hash } = committed
      if (reached.next > savedNext) await job.save({ ...reached, block: { height, hash } })
      savedNext = reached.next
    } catch (error) {
      if (!isRetryable(error)) throw error
      pace.observe(Infinity)
    }
  }

  function report(): void {
    const msPerLine = (performance.now() - startedMs) / (lines - start.lines)
    const remainingMs = msPerLine * (size.lines - lines)
    job.onProgress({ done: lines, total: size.lines, remainingMs })
  }

  async function dispatch(): Promise<void> {
    for (let number = next; number < size.parts; number++) {
      const part = await job.sorted.part(number)
      const bytes = part.lines.reduce((sum, { length }) => sum + length, 0)
      // A stage may refer to the ones before it, and the institution chart is a single chart.
      const mayJoin = part.stage === flight.stage && part.stage !== 'directory'
      const hasRoom = (): boolean =>
        flight.parts < pace.lanes && flight.bytes + bytes <= BYTES_MAX && number < next + AHEAD_MAX
      await until(() => flight.parts === 0 || (mayJoin && hasRoom()))
      if (failures.length > 0) return
      flight.stage = part.stage
      flight.parts++
      flight.bytes += bytes
      void store(number, part)
        .catch(fail)
        .finally(() => {
          flight.parts--
          flight.bytes -= bytes
          flight.wake()
        })
    }
  }

  report()
  let ticking: Promise<void> | undefined
  const timer = setInterval(() => {
    report()
    ticking ??= tick()
      .catch(fail)
      .finally(() => (ticking = undefined))
  }, tickMs)
  await dispatch().catch(fail)
  await until(() => flight.parts === 0)
  clearInterval(timer)
  await ticking
  if (failures.length > 0) throw failures[0]
  return counts
}

function sumOf(a: Readonly<Counts>, b: Readonly<Counts>): Counts {
  const sums = Object.entries(b).map(([name, count]) => [name, count + (a[name] ?? 0)])
  return { ...a, ...Object.fromEntries(sums) }
}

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

export const progressText = ({ done, total, remainingMs }: Progress): string =>
  `${done} of ${total} resources (${Math.floor((100 * done) / (total || 1))}%)${remainingText(remainingMs)}`

export function remainingText(ms: number): string {
  if (!Number.isFinite(ms)) return ''
  const minutes = Math.ceil(ms / 60_000)
  return `, about ${minutes < 60 ? '' : `${Math.floor(minutes / 60)} h `}${minutes % 60} min left`
}
