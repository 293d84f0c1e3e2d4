/** Work that can outlast the request that began it. Asking again joins the work. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { GatewayContext } from '../../../gateway/core/context.ts'
import { STEP_WAIT_MS } from './steps.ts'

/** How long a result waits for a caller that went away. */
const RESULT_KEPT_MS = 60_000

export class Jobs {
  readonly #context: GatewayContext
  readonly #running = new Map<string, Promise<unknown>>()

  constructor(context: GatewayContext) {
    this.#context = context
  }

  /** Has no `value` while the work goes on. Throws what the work throws. */
  async join<T>(key: string, work: () => Promise<T>): Promise<{ readonly value?: T }> {
    const job = (this.#running.get(key) as Promise<T> | undefined) ?? this.#start(key, work)
    const over = new AbortController()
    const signal = AbortSignal.any([over.signal, this.#context.signal])
    void Promise.allSettled([job]).then(() => over.abort())
    await Promise.allSettled([sleep(STEP_WAIT_MS, undefined, { signal })])
    if (!over.signal.aborted || this.#context.signal.aborted) return {}
    this.#forget(key, job)
    return { value: await job }
  }

  #start<T>(key: string, work: () => Promise<T>): Promise<T> {
    const job = work()
    this.#running.set(key, job)
    // The caller gets the error. This only lets the gateway wait for the job when it stops.
    this.#context.spawn('a step of a study', async () => {
      await Promise.allSettled([job])
      setTimeout(() => this.#forget(key, job), RESULT_KEPT_MS).unref()
    })
    return job
  }

  #forget(key: string, job: Promise<unknown>): void {
    if (this.#running.get(key) === job) this.#running.delete(key)
  }
}
