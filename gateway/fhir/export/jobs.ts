/** Runs each export as a stored background job, which a standby gateway can restart. */
import { randomUUID } from 'node:crypto'
import { timeoutSignal } from '../../../primitives/async/timeout-signal.ts'
import type { Purpose } from '../../../primitives/calls/purposes.ts'
import { retry } from '../../../primitives/async/retry.ts'
import { HOUR_MS } from '../../../primitives/time.ts'
import { callerOf, type Caller, type Grant } from '../../auth/caller.ts'
import { Tokens } from '../../auth/tokens.ts'
import { Clients } from '../../clients/clients.ts'
import type { GatewayContext } from '../../core/context.ts'
import { JobTable, type Job, type Work } from '../../core/jobs.ts'
import { Refusal } from '../../core/refusal.ts'
import { baseUrlOf } from '../http.ts'
import { parseExportRequest, type ExportRequest } from './request.ts'
import { runExport } from './run.ts'
import { openPartStore, deleteParts, SpoolWriter, type Spooled } from './spool.ts'

const LIMITS = [
  { of: 'running', owner: 2, gateway: 8 },
  { of: 'kept', owner: 16, gateway: 64 },
] as const
const RUN_MS_MAX = 12 * HOUR_MS
/**
 * How long after the kick-off downloads may keep an export alive. A running download outlasts its
 * token, so it needs this limit.
 */
const DOWNLOAD_MS_MAX = 48 * HOUR_MS
const INTERRUPTED = 'the gateway stopped during the export; start a new one'

interface KickOffParameters {
  readonly params: string
  readonly isLenient: boolean
}

/** The stored state of an export. Its `owner` is the id of the caller's profile. */
export interface ExportJob extends Job, Spooled {
  readonly purpose: Purpose
  url: string
  /** The accounts that `url` and `restart` name, perhaps by their record numbers. */
  named?: readonly string[]
  readonly transactionTime: string
  percent: number
  /**
   * The request, kept so that a gateway that takes over the database can run it again. Release
   * 0.3.0 counts its restarts in `count`.
   */
  restart?: KickOffParameters & { readonly grant: Grant; readonly count: number }
}

function overLimit({ of, owner, gateway }: (typeof LIMITS)[number]): Refusal {
  const limit = `a caller may have ${owner} exports ${of}, and the gateway ${gateway}`
  return new Refusal(429, 'EXPORT_LIMIT', `${limit}; wait, or delete one`)
}

export class ExportJobs {
  readonly table: JobTable<ExportJob>
  readonly #context: GatewayContext

  constructor(context: GatewayContext) {
    this.#context = context
    this.table = new JobTable<ExportJob>(context, {
      name: 'an export',
      limits: LIMITS.map((limit) => ({ ...limit, refusal: () => overLimit(limit) })),
      keptMs: HOUR_MS,
      unknown:
        'there is no such export; an export expires an hour after its end or its last download',
      interrupted: () => new Refusal(500, 'EXPORT_INTERRUPTED', INTERRUPTED),
      open: ({ expiresAt, remove }) =>
        context.store<ExportJob>('exports', {
          bytesMax: 4 * 1024 * 1024,
          patientsOf: ({ named = [] }) => named,
          expiresAt,
          // The store calls this when the job has expired, or when a patient whom it names was
          // erased.
          remove: (id, { expiresMs = Infinity }, ended) =>
            ended.hasTime(expiresMs) ? remove(id) : this.#forgetRequest(id),
        }),
      fromRow: (row) => ({ restarts: row.restart?.count ?? 0, ...row }),
      resume: (job) => this.#resume(job),
      discard: async (job, isAll) => {
        if (isAll) await deleteParts(context, job)
      },
    })
  }

  /** Loads the stored exports, and arranges that those of a removed client are deleted. */
  async load(): Promise<void> {
    const clients = this.#context.service(Clients)
    clients.onChange(async () => {
      for (const { id, owner } of this.table.all.values())
        if (clients.wasRemoved({ id: owner })) await this.table.remove(id)
    })
    await this.table.load()
    this.#context.keepSwept(openPartStore(this.#context))
  }

  /** Checks a kick-off request, and starts its export in the background. */
  async start(caller: Caller, url: string, asked: KickOffParameters): Promise<ExportJob> {
    const request = await this.#parse(caller, asked)
    const { institution, signal, term } = this.#context
    // Versions carry their block's time, and whatever this export misses is in a later block. So
    // the `transactionTime` is just after the newest block's, and serves as the next `_since`.
    const { committed } = await institution.client.call('chain_head', {}, { signal })
    const job: ExportJob = {
      id: randomUUID(),
      owner: caller.grant.profile.id,
      purpose: caller.purpose,
      url,
      transactionTime: new Date(committed.timeMs + 1).toISOString(),
      percent: 0,
      parts: [],
      // Only a gateway with a lease (`term`) can be taken over, so only it stores the request.
      ...(term && { restart: { ...asked, grant: caller.grant, count: 0 } }),
    }
    const work: Work = (stop) => this.#run(job, caller, request, stop)
    await this.table.start(job, async () => work)
    return job
  }

  /** Keeps an export that is being downloaded for another hour. */
  async keep(job: ExportJob): Promise<void> {
    if (Date.now() < Date.parse(job.transactionTime) + DOWNLOAD_MS_MAX) await this.table.extend(job)
  }

  #parse(caller: Caller, { params, isLenient }: KickOffParameters) {
    const options = { isLenient, baseUrl: baseUrlOf(this.#context) }
    return parseExportRequest(caller, new URLSearchParams(params), options)
  }

  /**
   * Returns the work that runs an interrupted export again from the start, under its client's
   * present registration. Returns undefined if the request or the grant is gone.
   */
  #resume(job: ExportJob): Work | undefined {
    const context = this.#context
    const { restart } = job
    if (!restart) return undefined
    const grant = context.service(Tokens).renewGrant(restart.grant)
    if (!grant) return undefined
    return async (signal) => {
      await deleteParts(context, job)
      job.parts.length = 0
      await this.table.save(job)
      const caller = await retry(() => callerOf(context, grant), { pauseMs: 1_000, signal })
      await this.#run(job, caller, await this.#parse(caller, restart), signal)
    }
  }

  /** Runs the export within its time limit, and updates the job's patients, parts and progress. */
  async #run(job: ExportJob, caller: Caller, request: ExportRequest, stop: AbortSignal) {
    const overdue = timeoutSignal(RUN_MS_MAX)
    await runExport(this.#context, {
      caller,
      request,
      spool: new SpoolWriter(this.#context, job, () => this.table.save(job)),
      signal: AbortSignal.any([stop, overdue]),
      onNamed: (accounts) => (job.named = accounts),
      onProgress: (percent) => (job.percent = percent),
    }).catch((error: unknown) => {
      if (!overdue.aborted) throw error
      throw new Refusal(413, 'EXPORT_TOO_LARGE', 'an export may take 12 hours; narrow it')
    })
  }

  /**
   * Drops the stored parameters, which name an erased patient. The export goes on for the other
   * patients, but another gateway cannot run it again.
   */
  #forgetRequest(id: string): Promise<void> {
    return this.table.edit(id, (job) => {
      job.url = job.url.split('?', 1)[0]!
      delete job.named
      delete job.restart
    })
  }
}
