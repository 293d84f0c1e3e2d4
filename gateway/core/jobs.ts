/**
 * The table of work that outlasts its request: owners, limits, expiry, cancelling and resuming
 * (ADR 0112). A feature describes its jobs in one `JobKind`, and calls `load` before it serves.
 *
 * A job runs, ends with or without a failure, and is removed when it expires or is cancelled.
 *
 * - Each of these steps is stored before a caller can see it, so a restart takes none of them back.
 * - A job's row is written before its data and deleted after it, so a crash leaves no data unlisted.
 * - A gateway that stops does not end its jobs. The next one resumes them, or ends them as interrupted.
 */
import type { GatewayContext } from './context.ts'
import { notFound, refusalOf, type Refusal } from './refusal.ts'
import type { Store } from './store.ts'

/** Restarts are limited, because the job itself may be what brings the gateways down. */
const RESTARTS_MAX = 3
/** The expiry of a cancelled job. If the gateway stops before the removal, a sweep finishes it. */
const CANCELLED = 0
/** An expiry moves by at least this much, so that steady use seldom writes the row. */
const EXTENSION_MS_MIN = 60_000

export interface Job {
  readonly id: string
  readonly owner: string
  restarts?: number
  /** When the ended job is removed. Undefined while it runs. */
  expiresMs?: number
  failure?: { readonly code: string; readonly message: string; readonly retryable?: boolean }
}

/** Notes its progress and its result in the job. It must end soon after `signal` aborts. */
export type Work = (signal: AbortSignal) => Promise<void>

interface Limit {
  /** Which jobs count. Those that are kept include those that run. */
  readonly of: 'running' | 'kept'
  readonly gateway: number
  readonly owner?: number
  readonly refusal: () => Refusal
}

export interface JobKind<J extends Job, Row = J> {
  /** What the log calls such a job. */
  readonly name: string
  readonly limits: readonly Limit[]
  /** How long a job is kept after its end. */
  readonly keptMs: number
  /** With this many ended jobs, the oldest gives way to a new job. */
  readonly endedMax?: number
  /** What a caller is told of a job that does not exist. */
  readonly unknown: string
  /** The failure of a job that cannot resume. */
  readonly interrupted: () => Refusal
  /** Opens the store with the given expiry. Without a store, the jobs end with the process. */
  readonly open: (lifetime: RowLifetime<Row>) => Promise<Store<Row>> | undefined
  /** `fromRow` and `toRow` convert rows that are stored in another shape than the job's. */
  readonly fromRow?: (row: Row, id: string) => J
  readonly toRow?: (job: J) => Row
  /**
   * Returns the work that continues a job, if it can. That must check the owner's present rights.
   */
  readonly resume: (job: J) => Work | undefined
  /** Deletes what only the work needed, or with `isAll` its results too. It may be called again. */
  readonly discard: (job: J, isAll: boolean) => Promise<unknown>
}

interface RowLifetime<Row> {
  readonly expiresAt: (row: Row) => number | undefined
  readonly remove: (id: string) => Promise<void>
}

export class JobTable<J extends Job, Row = J> {
  readonly #context: GatewayContext
  readonly #kind: JobKind<J, Row>
  readonly #jobs = new Map<string, J>()
  readonly #running = new Map<string, { cancel: AbortController; ended: Promise<void> }>()
  /** Work inside a request, which counts towards the limits but has no row. */
  readonly #inlineTasks = new Set<Pick<Job, 'owner'>>()
  /**
   * Resolves once the rows are read. A sweep can begin before that, as soon as the store is open.
   */
  readonly #loaded = Promise.withResolvers<void>()
  #store: Store<Row> | undefined

  constructor(context: GatewayContext, kind: JobKind<J, Row>) {
    this.#context = context
    this.#kind = kind
  }

  /** All owners' jobs by id, with those that wait for their removal. */
  get all(): ReadonlyMap<string, J> {
    return this.#jobs
  }

  /** Reads the stored jobs, and resumes those that were running. */
  async load(): Promise<void> {
    const kind = this.#kind
    const { fromRow = (row) => row as unknown as J } = kind
    this.#store = await kind.open({
      expiresAt: (row) => fromRow(row, '').expiresMs,
      remove: (id) => this.remove(id),
    })
    try {
      for await (const [id, row] of this.#store?.entries() ?? [])
        this.#jobs.set(id, fromRow(row, id))
    } finally {
      this.#loaded.resolve()
    }
    for (const job of this.#jobs.values()) {
      if (job.expiresMs === undefined) await this.#resume(job)
      // The last gateway may have stopped right after the job's end, so we clean up again.
      if (job.expiresMs !== undefined)
        this.#context.spawn(kind.name, () => this.#discardLeftovers(job))
    }
  }

  /**
   * Stores the job, and lets `receive` take its input. The work that `receive` returns then runs in
   * the background. If `receive` throws, nothing of the job is left.
   */
  async start(job: J, receive: (signal: AbortSignal) => Promise<Work>): Promise<void> {
    this.#checkLimits(job.owner)
    const ended = this.#unexpiredJobs().filter(({ expiresMs }) => expiresMs !== undefined)
    const [oldest] = ended.sort((a, b) => a.expiresMs! - b.expiresMs!)
    this.#jobs.set(job.id, job)
    const { signal, endRunning } = this.#beginRunning(job)
    try {
      await this.save(job)
      const { endedMax = Infinity } = this.#kind
      if (ended.length >= endedMax) await this.cancel(oldest!.id)
      const work = await receive(signal)
      this.#context.spawn(this.#kind.name, () => this.#run(job, work, signal).finally(endRunning))
    } catch (error) {
      endRunning()
      await this.remove(job.id)
      throw error
    }
  }

  /** Runs a task for which the caller waits, in the place of one job. */
  async during<T>(owner: string, task: () => Promise<T>): Promise<T> {
    this.#checkLimits(owner)
    const request = { owner }
    this.#inlineTasks.add(request)
    return task().finally(() => this.#inlineTasks.delete(request))
  }

  /** Returns one of the owner's jobs. Another owner's job is refused as if it did not exist. */
  get(owner: string, id: string): J {
    const job = this.#jobs.get(id)
    if (job?.owner !== owner || isExpired(job)) throw notFound(this.#kind.unknown)
    return job
  }

  /** Resolves when the job's work has stopped, for whatever reason. */
  async stopped(id: string): Promise<void> {
    await this.#running.get(id)?.ended
  }

  /** Stores the job as it is now, unless it has been removed. */
  save(job: J): Promise<void> {
    return this.#storeChange(job, {})
  }

  /** Keeps a stored job as if it had ended now. One that has expired or was cancelled stays gone. */
  async extend(job: J): Promise<void> {
    const expiresMs = Date.now() + this.#kind.keptMs
    // A job that still runs has no expiry to move.
    if (job.expiresMs === undefined || isExpired(job)) return
    if (expiresMs - job.expiresMs >= EXTENSION_MS_MIN) await this.#storeChange(job, { expiresMs })
  }

  /** Changes and stores a job, if it still exists. An erasure takes data out of a job in this way. */
  async edit(id: string, change: (job: J) => void): Promise<void> {
    await this.#loaded.promise
    const job = this.#jobs.get(id)
    if (job === undefined) return
    change(job)
    await this.save(job)
  }

  /**
   * Cancels a job, which is then gone for its owner and will not resume. Its data is deleted later.
   */
  async cancel(id: string): Promise<void> {
    await this.#markCancelled(id).finally(() =>
      this.#context.spawn(this.#kind.name, () => this.#delete(id)),
    )
  }

  /** Cancels the job, and waits until its work has stopped and its data is deleted. */
  async remove(id: string): Promise<void> {
    // A full disk cannot store the cancellation, and only the deletion makes room, so we delete in
    // any case.
    await this.#markCancelled(id).finally(() => this.#delete(id))
  }

  #unexpiredJobs(): J[] {
    return [...this.#jobs.values()].filter((job) => !isExpired(job))
  }

  /** Throws if one more job would pass a limit of the gateway or of this owner. */
  #checkLimits(owner: string): void {
    // A cancelled job holds its memory until its work has stopped, so it counts as running.
    const running = [...this.#jobs.values()].filter(
      (job) => isUnendedOrCancelled(job) && this.#running.has(job.id),
    )
    const countedJobs = { kept: this.#unexpiredJobs(), running: [...running, ...this.#inlineTasks] }
    for (const limit of this.#kind.limits) {
      const jobs = countedJobs[limit.of]
      const ownersJobs = jobs.filter((job) => job.owner === owner)
      const isOwnerAtLimit = limit.owner !== undefined && ownersJobs.length >= limit.owner
      if (jobs.length >= limit.gateway || isOwnerAtLimit) throw limit.refusal()
    }
  }

  /** Runs a job again after a restart, or ends it as interrupted if it cannot resume. */
  async #resume(job: J): Promise<void> {
    const restarts = (job.restarts ?? 0) + 1
    const work = restarts <= RESTARTS_MAX ? this.#kind.resume(job) : undefined
    if (!work) return this.#end(job, this.#kind.interrupted())
    await this.#storeChange(job, { restarts })
    const { signal, endRunning } = this.#beginRunning(job)
    this.#context.spawn(this.#kind.name, () => this.#run(job, work, signal).finally(endRunning))
  }

  /** Counts the job as running until `endRunning` is called. */
  #beginRunning({ id }: J): { readonly signal: AbortSignal; readonly endRunning: () => void } {
    const cancel = new AbortController()
    const { promise: ended, resolve } = Promise.withResolvers<void>()
    this.#running.set(id, { cancel, ended })
    const endRunning = (): void => {
      this.#running.delete(id)
      resolve()
    }
    return { signal: AbortSignal.any([this.#context.signal, cancel.signal]), endRunning }
  }

  /**
   * Runs the work and ends the job. Aborted work does not end it: it was cancelled, or will resume.
   */
  async #run(job: J, work: Work, signal: AbortSignal): Promise<void> {
    let refusal: Refusal | undefined
    try {
      await work(signal)
    } catch (error) {
      if (signal.aborted) return
      refusal = refusalOf(error, this.#context.logger)
    }
    await this.#end(job, refusal).finally(() => this.#discardLeftovers(job))
  }

  /** Ends a job: stores its expiry, and its failure if there is a `refusal`. */
  #end(job: J, refusal: Refusal | undefined): Promise<void> {
    const { name, keptMs } = this.#kind
    // No sweep reaches a table without a store.
    if (this.#store === undefined)
      setTimeout(() => this.#context.spawn(name, () => this.remove(job.id)), keptMs).unref()
    const expiresMs = Date.now() + keptMs
    if (refusal === undefined) return this.#storeChange(job, { expiresMs })
    const { code, message, retryable } = refusal
    return this.#storeChange(job, { expiresMs, failure: { code, message, retryable } })
  }

  /** Deletes an ended job's working data, and its results too if it has failed. */
  async #discardLeftovers(job: J): Promise<void> {
    await this.#kind.discard(job, job.failure !== undefined)
  }

  async #markCancelled(id: string): Promise<void> {
    const job = this.#jobs.get(id)
    this.#running.get(id)?.cancel.abort(notFound('the job was cancelled'))
    if (job !== undefined) await this.#storeChange(job, { expiresMs: CANCELLED })
  }

  async #delete(id: string): Promise<void> {
    await this.stopped(id)
    const job = this.#jobs.get(id)
    if (job === undefined) return
    const withResults = true
    await this.#kind.discard(job, withResults)
    await this.#context.locks.run(`job ${id}`, async () => {
      await this.#store?.delete(id)
      this.#jobs.delete(id)
    })
  }

  /**
   * Stores a change of a job, and applies it. If the write fails, the change still holds in memory,
   * or the job would seem to run for ever.
   */
  #storeChange(job: J, change: Partial<Job>): Promise<void> {
    const { toRow = (each) => each as unknown as Row } = this.#kind
    return this.#context.locks.run(`job ${job.id}`, async () => {
      if (!this.#jobs.has(job.id)) return
      // Work that ends after its cancellation must not bring the job back.
      const allowedChange = job.expiresMs === CANCELLED ? {} : change
      try {
        await this.#store?.put(job.id, toRow({ ...job, ...allowedChange }))
      } finally {
        Object.assign(job, allowedChange)
      }
    })
  }
}

const isUnendedOrCancelled = ({ expiresMs }: Job): boolean =>
  expiresMs === undefined || expiresMs === CANCELLED

const isExpired = ({ expiresMs = Infinity }: Job): boolean => expiresMs <= Date.now()
