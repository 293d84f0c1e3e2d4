/** Runs background work again and again until it is stopped. */
import { setTimeout as sleep } from 'node:timers/promises'
import { SteleError } from '../primitives/error.ts'
import type { Logger } from '../primitives/ports.ts'
import type { Changes } from './changes.ts'

/** A fault that lasts is logged this often. */
const LOG_MS = 60_000
/** As a safeguard, work that waits for changes also runs after this long without one. */
const REST_MS_MAX = 30_000
/** A timer may fire a little early by `performance.now()`, which must not count as a period. */
const EARLY_MS = 2

export interface Schedule {
  readonly firstMs: number
  readonly intervalMs: number
  /** The wait after a pass that failed. */
  readonly retryMs: number
}

/** For deleting what nobody needs any more. */
export const CLEANUP_SCHEDULE: Schedule = {
  firstMs: 10 * 60_000,
  intervalMs: 6 * 3_600_000,
  retryMs: 10 * 60_000,
}

export interface RepeatContext {
  readonly signal: AbortSignal
  readonly logger: Logger
  /** The log message for a pass that throws. */
  readonly failure: string
  /** What to log of the error. Default: all of it. */
  readonly fieldsOf?: (error: unknown) => Parameters<Logger['warn']>[0]
  /** If given, a pass that succeeded is repeated only after a change since it began. */
  readonly changes?: Changes | undefined
  /** True after a pass that left work which no change will announce, such as work due later. */
  readonly hasWorkLeft?: () => boolean
}

/**
 * The pause after a pass that ran from `startMs` to `endMs`, which is about `intervalMs` at most.
 * Waking a process costs more than a pass that finds nothing to do. So the pause after a short pass
 * ends on a round time, at which the process's other tasks wake too.
 */
export function pauseAfter(intervalMs: number, startMs: number, endMs: number): number {
  if (endMs - startMs >= intervalMs / 10) return intervalMs
  const stepMs = intervalMs <= 2_000 ? intervalMs : 1_000
  return Math.floor((endMs + intervalMs + EARLY_MS) / stepMs) * stepMs - endMs
}

/** Resolves when `signal` has aborted and no pass runs. */
export async function repeat(
  { firstMs, intervalMs, retryMs }: Schedule,
  {
    signal,
    logger,
    failure,
    fieldsOf = (error) => ({ error }),
    changes,
    hasWorkLeft,
  }: RepeatContext,
  pass: () => Promise<void>,
): Promise<void> {
  let waitMs = firstMs
  let loggedAt = -Infinity
  /** The count of changes when the last pass began, if that pass left nothing to do. */
  let seen: number | undefined
  while (!signal.aborted) {
    try {
      await sleep(waitMs, undefined, { signal })
      if (seen !== undefined) await changes?.after(seen, REST_MS_MAX, signal)
      signal.throwIfAborted()
      const count = changes?.count
      const startMs = performance.now()
      await pass()
      seen = hasWorkLeft?.() === true ? undefined : count
      waitMs = pauseAfter(intervalMs, startMs, performance.now())
    } catch (error) {
      seen = undefined
      waitMs = retryMs
      if (signal.aborted || performance.now() - loggedAt < LOG_MS) continue
      loggedAt = performance.now()
      const level = error instanceof SteleError && error.retryable ? 'warn' : 'error'
      logger[level](fieldsOf(error), failure)
    }
  }
}
