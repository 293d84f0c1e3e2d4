/** Runs background work again and again until it is stopped. */
import { setTimeout as sleep } from 'node:timers/promises'
import { SteleError } from '../primitives/error.ts'
import type { Logger } from '../primitives/ports.ts'

/** A fault that lasts is logged this often. */
const LOG_MS = 60_000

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
}

/** Resolves when `signal` has aborted and no pass runs. */
export async function repeat(
  { firstMs, intervalMs, retryMs }: Schedule,
  { signal, logger, failure, fieldsOf = (error) => ({ error }) }: RepeatContext,
  pass: () => Promise<void>,
): Promise<void> {
  let [waitMs, loggedAt] = [firstMs, -Infinity]
  while (!signal.aborted) {
    try {
      await sleep(waitMs, undefined, { signal })
      await pass()
      waitMs = intervalMs
    } catch (error) {
      waitMs = retryMs
      if (signal.aborted || performance.now() - loggedAt < LOG_MS) continue
      loggedAt = performance.now()
      const level = error instanceof SteleError && error.retryable ? 'warn' : 'error'
      logger[level](fieldsOf(error), failure)
    }
  }
}
