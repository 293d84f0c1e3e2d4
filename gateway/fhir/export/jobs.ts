/** The exports of this gateway: their owners, limits, progress and expiry. */
import { randomUUID } from 'node:crypto'
import type { Purpose } from '../../../primitives/calls/purposes.ts'
import { retry } from '../../../primitives/retry.ts'
import { callerOf, type Caller, type Grant } from '../../auth/caller.ts'
import { Tokens } from '../../auth/tokens.ts'
import { Clients } from '../../clients/clients.ts'
import type { GatewayContext } from '../../core/context.ts'
import { notFound, Refusal, refusalOf } from '../../core/refusal.ts'
import type { Store } from '../../core/store.ts'
import { baseUrlOf } from '../http.ts'
import { parseExportRequest, type ExportRequest } from './request.ts'
import { runExport } from './run.ts'
import { partsOf, deleteParts, SpoolWriter, type Spooled } from './spool.ts'

const LIMITS = {
  running: { caller: 2, gateway: 8 },
  kept: { caller: 16, gateway: 64 },
} as const
const RUN_MS_MAX = 12 * 3_600_000
const KEPT_MS = 3_600_000
/** The export itself may be what brings the gateways down. */
const RESTARTS_MAX = 3

interface Asked {
  readonly params: string
  readonly isLenient: boolean
}

export interface Job extends Spooled {
  /** The id of the caller's profile. */
  readonly owner: string
  readonly purpose: Purpose
  url: string
  /** The accounts that `url` and `restart` name, perhaps by their record numbers. */
  named?: readonly string[]
  readonly transactionTime: string
  percent: number
  /** With a database: what the next gateway needs to run it again. */
  restart?: Asked & { readonly grant: Grant; count: number }
  /** Undefined while it runs. */
  expiresMs?: number
  failure?: { readonly code: string; readonly message: string }
}

type Prepare = (signal: AbortSignal) => Promise<{ caller: Caller; request: ExportRequest }>

export class ExportJobs {
  readonly #context: GatewayContext
  readonly #jobs = new Map<string, Job>()
  readonly #running = new Map<string, { cancel: AbortController; ended: Promise<void> }>()

  constructor(context: GatewayContext) {
    this.#context = context
  }

  /** A job that was running fails, unless it can run again under its client's registration. */
  async load(): Promise<void> {
    const clients = this.#context.service(Clients)
    clients.onChange(async () => {
      for (const job of this.#jobs.values())
        if (clients.wasRemoved({ id: job.owner })) await this.remove(job)
    })
    for await (const [id, job] of (await this.#store()).entries()) this.#jobs.set(id, job)
    for (const job of this.#jobs.values()) {
      if (job.expiresMs !== undefined) continue
      if (this.#restart(job)) continue
      const message = 'the gateway stopped during the export; start a new one'
      await this.#end(job, { code: 'EXPORT_INTERRUPTED', message })
    }
    this.#context.keepSwept(partsOf(this.#context))
  }

  async start(caller: Caller, url: string, asked: Asked): Promise<Job> {
    const request = await this.#parse(caller, asked)
    const { institution, signal, term } = this.#context
    // Versions carry their block's time. Whatever this export misses is in a later block.
    const { committed } = await institution.client.call('chain_head', {}, { signal })
    const transactionTime = new Date(committed.timeMs + 1).toISOString()
    const owner = caller.grant.profile.id
    const purpose = caller.purpose
    this.#checkLimits(owner)
    const job: Job = {
      id: randomUUID(),
      owner,
      purpose,
      url,
      transactionTime,
      percent: 0,
      parts: [],
      ...(term && { restart: { ...asked, grant: caller.grant, count: 0 } }),
    }
    this.#jobs.set(job.id, job)
    await this.#save(job).catch((error: unknown) => {
      this.#jobs.delete(job.id)
      throw error
    })
    this.#launch(job, async () => ({ caller, request }))
    return job
  }

  /** Another caller's job looks like none. */
  get(caller: Caller, id: string): Job {
    const job = this.#jobs.get(id)
    if (job?.owner !== caller.grant.profile.id || isExpired(job))
      throw notFound('there is no such export; an export expires an hour after it ends')
    return job
  }

  async remove(job: Job): Promise<void> {
    const running = this.#running.get(job.id)
    running?.cancel.abort()
    await running?.ended
    // If the gateway stops during the deletion, its next sweep finishes it.
    job.expiresMs = 0
    await this.#save(job)
    await deleteParts(this.#context, job)
    await (await this.#store()).delete(job.id)
    this.#jobs.delete(job.id)
  }

  #parse(caller: Caller, { params, isLenient }: Asked) {
    const options = { isLenient, baseUrl: baseUrlOf(this.#context) }
    return parseExportRequest(caller, new URLSearchParams(params), options)
  }

  #restart(job: Job): boolean {
    const context = this.#context
    const { restart } = job
    const grant = restart && context.service(Tokens).renewGrant(restart.grant)
    if (!restart || !grant || ++restart.count > RESTARTS_MAX) return false
    this.#launch(job, async (signal) => {
      await deleteParts(context, job)
      job.parts.length = 0
      await this.#save(job)
      const caller = await retry(() => callerOf(context, grant), { pauseMs: 1_000, signal })
      return { caller, request: await this.#parse(caller, restart) }
    })
    return true
  }

  #launch(job: Job, prepare: Prepare): void {
    const cancel = new AbortController()
    const ended = this.#run(job, prepare, cancel.signal)
    this.#running.set(job.id, { cancel, ended })
    this.#context.spawn('an export', () => ended.finally(() => this.#running.delete(job.id)))
  }

  #checkLimits(owner: string): void {
    const kept = [...this.#jobs.values()].filter((job) => !isExpired(job))
    const lists = { kept, running: kept.filter(({ expiresMs }) => expiresMs === undefined) }
    for (const state of ['running', 'kept'] as const) {
      const jobs = lists[state]
      const { caller, gateway } = LIMITS[state]
      if (jobs.length < gateway && jobs.filter((job) => job.owner === owner).length < caller)
        continue
      const limit = `a caller may have ${caller} exports ${state}, and the gateway ${gateway}`
      throw new Refusal(429, 'EXPORT_LIMIT', `${limit}; wait, or delete one`)
    }
  }

  async #run(job: Job, prepare: Prepare, cancel: AbortSignal): Promise<void> {
    const context = this.#context
    const overdue = AbortSignal.timeout(RUN_MS_MAX)
    const signal = AbortSignal.any([context.signal, cancel, overdue])
    try {
      await runExport(context, {
        ...(await prepare(signal)),
        spool: new SpoolWriter(context, job, () => this.#save(job)),
        signal,
        onNamed: (accounts) => (job.named = accounts),
        onProgress: (percent) => (job.percent = percent),
      })
    } catch (error) {
      if (context.signal.aborted || cancel.aborted) return
      const { code, message } = overdue.aborted
        ? { code: 'EXPORT_TOO_LARGE', message: 'an export may take 12 hours; narrow it' }
        : refusalOf(error, context.logger)
      return this.#end(job, { code, message })
    }
    await this.#end(job)
  }

  /** The end is on disk before a caller can see it. */
  async #end(job: Job, failure?: Job['failure']): Promise<void> {
    const end = { expiresMs: Date.now() + KEPT_MS, ...(failure && { failure }) }
    await this.#save({ ...job, ...end }).finally(() => Object.assign(job, end))
    if (failure !== undefined) await deleteParts(this.#context, job)
  }

  /** The export goes on for the other patients, but another gateway cannot run it again. */
  #forgetRequest(job: Job): Promise<void> {
    job.url = job.url.split('?', 1)[0]!
    delete job.named
    delete job.restart
    return this.#save(job)
  }

  async #save(job: Job): Promise<void> {
    await (await this.#store()).put(job.id, job)
  }

  #store(): Promise<Store<Job>> {
    return this.#context.store('exports', {
      bytesMax: 4 * 1024 * 1024,
      patientsOf: ({ named = [] }) => named,
      expiresAt: ({ expiresMs }) => expiresMs,
      remove: (id, stored, ended) => {
        const job = this.#jobs.get(id) ?? stored
        return ended.hasTime(stored.expiresMs ?? Infinity)
          ? this.remove(job)
          : this.#forgetRequest(job)
      },
    })
  }
}

const isExpired = ({ expiresMs = Infinity }: Job): boolean => expiresMs <= Date.now()
