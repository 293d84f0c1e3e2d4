/** A deadline that runs only while nothing makes progress. */
import { readMainThread } from '../../host/main-thread.ts'

export const STALL_LIMITS = { tickMs: 500, idleMs: 120_000 }

export interface Watched {
  /** The processes that the caller waits for. */
  readonly pids: readonly number[]
  /** Measures the progress, such as the size of a log. The deadline starts again when it changes. */
  readonly progress: () => number
  /** Default: `STALL_LIMITS.idleMs`. */
  readonly idleMs?: number | undefined
  readonly onStall: (idleSeconds: number) => void
}

/** Whether a process computes, or waits for a processor or a disk. */
const isWorking = (pid: number): boolean => ['R', 'D'].includes(readMainThread(pid).state)

/**
 * Calls `onStall` once the processes have been idle for `idleMs` since the last progress. Time in
 * which one of them works does not count, so a busy machine only makes the wait longer. The watch
 * counts its own ticks, so a pause of this process does not count either.
 */
export function watchForStall(watched: Watched): Disposable {
  const { pids, progress, idleMs = STALL_LIMITS.idleMs, onStall } = watched
  const { tickMs } = STALL_LIMITS
  let reached = progress()
  let leftMs = idleMs
  const ticker = setInterval(() => {
    const now = progress()
    if (now !== reached) leftMs = idleMs
    else if (!pids.some(isWorking)) leftMs -= tickMs
    reached = now
    if (leftMs > 0) return
    clearInterval(ticker)
    onStall(idleMs / 1000)
  }, tickMs)
  return ticker
}
