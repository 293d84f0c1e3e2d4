/** The bulk imports that are running, and the reports of those that ran in the background. */
import { randomUUID } from 'node:crypto'
import type { Checkpoint } from '../../../institution/load/store-parts.ts'
import { DAY_MS } from '../../../primitives/time.ts'
import type { Caller } from '../../auth/caller.ts'
import type { GatewayContext } from '../../core/context.ts'
import { NO_PATIENTS } from '../../core/lifetime.ts'
import { notFound, Refusal } from '../../core/refusal.ts'
import type { Store } from '../../core/store.ts'

/** Each has a thread. */
const RUNNING_MAX = 16
const REPORTS_MAX = 100
const KEPT_MS = 7 * DAY_MS

export interface ImportJob {
  readonly id: string
  readonly owner: string
  readonly cancel: AbortController
  progress: string
  end?: { readonly timeMs: number; readonly result: object | Refusal }
}

/** A job ends with this process, like its body. Only its checkpoint lasts. */
export class ImportJobs {
  readonly #context: GatewayContext
  readonly #jobs = new Map<string, ImportJob>()

  constructor(context: GatewayContext) {
    this.#context = context
  }

  start({ grant }: Caller): ImportJob {
    const ended = [...this.#jobs.values()].filter(({ end }) => end !== undefined)
    if (this.#jobs.size - ended.length >= RUNNING_MAX)
      throw new Refusal(503, 'GATEWAY_UNAVAILABLE', 'too many imports are in progress; try again')
    if (ended.length >= REPORTS_MAX) this.remove(ended[0]!)
    const job = {
      id: randomUUID(),
      owner: grant.profile.id,
      cancel: new AbortController(),
      progress: 'sorting by patient',
    }
    this.#jobs.set(job.id, job)
    return job
  }

  get({ grant }: Caller, id: string): ImportJob {
    const job = this.#jobs.get(id)
    if (job?.owner !== grant.profile.id || job.cancel.signal.aborted)
      throw notFound('there is no such import; after a restart, send the same body to continue it')
    return job
  }

  remove({ id }: ImportJob): void {
    this.#jobs.delete(id)
  }

  checkpoints(): Promise<Store<Checkpoint & { readonly timeMs: number }>> {
    return this.#context.store('import-checkpoints', {
      ...NO_PATIENTS,
      expiresAt: ({ timeMs }) => timeMs + KEPT_MS,
    })
  }

  async dropOldReports(): Promise<void> {
    // A report may quote the input, so it goes sooner.
    for (const job of this.#jobs.values())
      if (job.end !== undefined && job.end.timeMs < Date.now() - DAY_MS) this.remove(job)
  }
}
