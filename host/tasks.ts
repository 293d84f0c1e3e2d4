/**
 * Owns the background work of a node, a custodian or a gateway.
 *
 * A service has no timer, start or stop of its own. It takes its owner's `signal`, and describes
 * its work as a `Task`. The owner opens its stores, passes the tasks to `repeat`, and awaits `stop`
 * before it closes the stores. These rules always hold:
 *
 * - The passes of one task never overlap, and no pass begins after the signal has aborted.
 * - A pass that throws is tried again, and affects no other task.
 * - When `stop` resolves, no work runs. So all work must end soon after the signal aborts.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { errorCode, SteleError } from '../primitives/error.ts'
import type { Logger } from '../primitives/ports.ts'
import type { Changes } from './changes.ts'

/** A fault that lasts is logged this often. */
const LOG_MS = 60_000
/** As a safeguard, work that waits for changes also runs after this long without one. */
const REST_MS_MAX = 30_000
/** A timer may fire a little early by `performance.now()`, which must not count as a period. */
const EARLY_MS = 2
const FAILURE = 'background work failed'

type FieldsOf = (error: unknown) => Parameters<Logger['warn']>[0]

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

/** Work that is done again and again. */
export interface Task {
  readonly schedule: Schedule
  readonly pass: () => Promise<void>
  /** The log message for a pass that throws. */
  readonly failure: string
  /** What to log of the error. Default: all of it. */
  readonly fieldsOf?: FieldsOf
  /** Default: `warn` for a retryable error, and `error` for any other. */
  readonly level?: 'warn'
  /** If given, a pass that succeeded is repeated only after a change since it began. */
  readonly changes?: Changes | undefined
  /** True after a pass that left work which no change will announce, such as work due later. */
  readonly hasWorkLeft?: () => boolean
  /** True once the task needs no further pass. */
  readonly isDone?: () => boolean
}

export interface TasksOptions {
  /** Also aborts the work. */
  readonly signal?: AbortSignal | undefined
  /** What `every` and `spawn` log of an error, besides its code. */
  readonly fieldsOf?: FieldsOf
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

/** Resolves when the task is done, or when `signal` has aborted and no pass runs. */
async function runPasses(task: Task, signal: AbortSignal, logger: Logger): Promise<void> {
  const { schedule, pass, failure, fieldsOf, changes, hasWorkLeft, isDone } = task
  const { firstMs, intervalMs, retryMs } = schedule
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
      if (isDone?.() === true) return
      seen = hasWorkLeft?.() === true ? undefined : count
      waitMs = pauseAfter(intervalMs, startMs, performance.now())
    } catch (error) {
      seen = undefined
      waitMs = retryMs
      if (signal.aborted || performance.now() - loggedAt < LOG_MS) continue
      loggedAt = performance.now()
      const level = error instanceof SteleError && error.retryable ? 'warn' : 'error'
      logger[task.level ?? level](fieldsOf?.(error) ?? { error }, failure)
    }
  }
}

export class Tasks {
  readonly logger: Logger
  readonly #fieldsOf: FieldsOf | undefined
  readonly #stopping = new AbortController()
  readonly #started = new WeakSet<Task>()
  readonly #running = new Set<Promise<unknown>>()

  constructor(logger: Logger, { signal, fieldsOf }: TasksOptions = {}) {
    this.logger = logger
    this.#fieldsOf = fieldsOf
    if (signal?.aborted === true) this.#stopping.abort()
    signal?.addEventListener('abort', () => this.#stopping.abort(), { signal: this.signal })
  }

  /** Aborts when the work must end. */
  get signal(): AbortSignal {
    return this.#stopping.signal
  }

  /** Runs each task on its schedule. A task that was given before is not started again. */
  repeat(...tasks: readonly Task[]): void {
    for (const task of tasks) {
      if (!this.#started.has(task)) void this.track(runPasses(task, this.signal, this.logger))
      this.#started.add(task)
    }
  }

  /** Runs `pass` now and then after every pause. A failure is logged under `name`. */
  every(name: string, pauseMs: number, pass: () => Promise<void>): void {
    const schedule = { firstMs: 0, intervalMs: pauseMs, retryMs: pauseMs }
    this.repeat({
      schedule,
      pass,
      failure: FAILURE,
      fieldsOf: (error) => this.#fields(name, error),
    })
  }

  /** Runs `work` once. A failure is logged under `name`, unless the signal has aborted. */
  spawn(name: string, work: () => Promise<void>): void {
    this.track(work()).catch((error: unknown) => {
      if (!this.signal.aborted) this.logger.warn(this.#fields(name, error), FAILURE)
    })
  }

  /** Makes `stop` wait for `work`. The caller handles its result and its failure. */
  track<T>(work: Promise<T>): Promise<T> {
    this.#running.add(work)
    return work.finally(() => this.#running.delete(work))
  }

  /** Aborts the signal and waits for all work, including any that is spawned meanwhile. */
  async stop(): Promise<void> {
    this.#stopping.abort()
    while (this.#running.size > 0) await Promise.allSettled(this.#running)
  }

  /** Leaves out the error's text, which may quote a patient's data. */
  #fields(task: string, error: unknown): ReturnType<FieldsOf> {
    const code = errorCode(error) ?? (error instanceof Error ? error.name : typeof error)
    return { task, ...this.#fieldsOf?.(error), code }
  }
}
