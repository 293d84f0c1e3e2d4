/** Which gateway is the active one (ADR 0084). A thread of its own takes and renews the lease. */
import { once } from 'node:events'
import { extname } from 'node:path'
import { Worker } from 'node:worker_threads'
import { onThreadEnd } from '../../host/thread.ts'
import { SteleError } from '../../primitives/error.ts'
import type { DatabaseSettings } from './connection.ts'

export interface Holder {
  readonly term: string
  readonly host: string
  readonly port: number
}

export interface LeaseOptions extends Omit<Holder, 'term'> {
  readonly database: DatabaseSettings
  readonly leaseMs: number
}

export interface LeaseView {
  readonly holder?: Holder
  /** Why the database cannot be used. */
  readonly failure?: string
  /** What any caller may be told of the failure. It names no host and no user. */
  readonly publicCause?: string
  /** For this gateway's own term: when it ends, by `process.hrtime`. Either thread may set it to 0. */
  readonly deadline?: BigInt64Array
}

/** One unbroken time as the active gateway. */
export class Term {
  readonly id: string
  readonly #deadline: BigInt64Array
  readonly #ended = new AbortController()

  constructor(id: string, deadline: BigInt64Array) {
    this.id = id
    this.#deadline = deadline
  }

  get signal(): AbortSignal {
    return this.#ended.signal
  }

  /** Throws once the term is over. It reads the clock, so it is right just after a freeze too. */
  require(): void {
    if (process.hrtime.bigint() >= Atomics.load(this.#deadline, 0)) this.end()
    this.signal.throwIfAborted()
  }

  /** Ends the term in both threads, and aborts `signal` with `GATEWAY_INTERRUPTED`. */
  end(cause?: unknown): void {
    Atomics.store(this.#deadline, 0, 0n)
    const steleCause = cause instanceof SteleError ? cause : undefined
    const message = steleCause?.message ?? 'the lease has ended'
    const details = steleCause?.details ?? {}
    this.#ended.abort(new SteleError({ code: 'GATEWAY_INTERRUPTED', message, details }))
  }
}

export class Lease {
  view: LeaseView = {}
  /** A gateway that stays unhealthy loses the lease to a healthy one. */
  isHealthy = true
  /** Each is called when `view` changes. */
  readonly watchers = new Set<() => void>()
  readonly #worker: Worker
  readonly #healthReportTimer = setInterval(() => this.#worker.postMessage(this.isHealthy), 500)
  #term: Term | undefined
  #isStopping = false

  constructor(options: LeaseOptions, onTerm: (term: Term) => void) {
    const url = new URL(`./lease-worker${extname(import.meta.filename)}`, import.meta.url)
    const env = { ...process.env, NODE_OPTIONS: '' }
    this.#worker = new Worker(url, { execArgv: [], env, workerData: options })
    this.#worker.on('message', (view: LeaseView) => {
      this.view = view
      this.#term?.end()
      // A view has a deadline only if this gateway has just taken the lease.
      this.#term =
        view.deadline === undefined ? undefined : new Term(view.holder!.term, view.deadline)
      if (this.#term) onTerm(this.#term)
      for (const watcher of this.watchers) watcher()
    })
    onThreadEnd(this.#worker, (cause) => {
      if (this.#isStopping) return
      clearInterval(this.#healthReportTimer)
      this.#term?.end()
      // Without the thread, a gateway can neither work nor find the active one. This ends the process.
      throw new Error('the thread that holds the lease has ended', { cause })
    })
  }

  /** Hands the lease back, so that another gateway need not wait for it. */
  async stop(): Promise<void> {
    if (this.#worker.threadId === -1) return
    this.#isStopping = true
    clearInterval(this.#healthReportTimer)
    this.#term?.end()
    this.#worker.removeAllListeners('message').ref()
    this.#worker.postMessage('stop')
    await once(this.#worker, 'exit')
  }
}
