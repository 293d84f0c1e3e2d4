/**
 * A bulk import in the background as a job: its limits, and what it stores so that it can resume.
 * That is its body as it arrived, and a journal with the results of each batch of lines (ADR 0112).
 *
 * Only the journal knows the patients. An erasure in one of their charts therefore deletes the whole
 * body and all texts of the report. The import goes on, but cannot resume after that.
 */
import type { Checkpoint } from '../../../institution/load/store-parts.ts'
import { DAY_MS } from '../../../primitives/time.ts'
import type { Grant } from '../../auth/caller.ts'
import { Tokens } from '../../auth/tokens.ts'
import { Clients } from '../../clients/clients.ts'
import type { GatewayContext } from '../../core/context.ts'
import { JobTable, type Job } from '../../core/jobs.ts'
import { NO_PATIENTS } from '../../core/lifetime.ts'
import { Refusal } from '../../core/refusal.ts'
import type { Store } from '../../core/store.ts'
import { hasRoom } from '../export/spool.ts'
import type { StoredBatch } from './run.ts'

/** The most imports at once. Each has a thread that sorts. */
const RUNNING_MAX = 16
const REPORTS_MAX = 100
const CHECKPOINT_KEPT_MS = 7 * DAY_MS
const PAGE_BYTES = 1024 * 1024
/** An issue may quote a very long value. */
const VALUE_BYTES_MAX = 512 * 1024 * 1024
const TEXT_DELETED = 'the text was deleted, because data of a patient in this import was erased'

/** An import that runs in the background. Its owner is the id of the caller's profile. */
export interface ImportJob extends Job {
  /** When the body began to arrive. */
  readonly receivedMs: number
  /** How many pages of the body and entries of the journal may exist. */
  pages: number
  batches: number
  /** The caller's grant, without its token. It is set only while the whole body is stored. */
  grant?: Grant
  /** The checkpoint of an earlier import of the same body. The journal begins there. */
  earlier?: { readonly key: string; readonly saved: Checkpoint | undefined }
  /** The caller sent `Prefer: handling=strict`. */
  readonly isStrict?: boolean
  hasErasure?: true
  progress: string
  report?: object
}

export interface JournalEntry extends Pick<ImportJob, 'receivedMs'> {
  readonly batch: string
  /** The batch has stored nothing before this time, nor up to this block. */
  readonly begun: { readonly timeMs: number; readonly height: number }
  readonly patients: readonly string[]
  readonly end?: { readonly stored: StoredBatch; readonly block: Checkpoint['block'] }
}

type Resume = (job: ImportJob, grant: Grant, signal: AbortSignal) => Promise<void>

const busy = (): Refusal =>
  new Refusal(503, 'GATEWAY_UNAVAILABLE', 'too many imports are in progress; try again')
export const interrupted = (): Refusal =>
  new Refusal(
    500,
    'GATEWAY_UNAVAILABLE',
    'the gateway stopped, and the import cannot resume; send the body again, without any patient who was erased since',
  )

export class ImportJobs {
  readonly table: JobTable<ImportJob>
  readonly #context: GatewayContext
  /** The resumed jobs that have yet to read their body. An erasure leaves its deletion to them. */
  readonly #yetToReadBody = new WeakSet<ImportJob>()
  #resume: Resume | undefined

  constructor(context: GatewayContext) {
    this.#context = context
    this.table = new JobTable<ImportJob>(context, {
      name: 'import',
      limits: [{ of: 'running', gateway: RUNNING_MAX, refusal: busy }],
      keptMs: DAY_MS,
      endedMax: REPORTS_MAX,
      unknown: 'there is no such import; an import expires a day after it ends',
      interrupted,
      open: (expiry) =>
        context.store('bulk-imports', {
          bytesMax: VALUE_BYTES_MAX,
          patientsOf: 'dependent',
          ...expiry,
        }),
      resume: (job) => {
        // A job resumes only if its whole body is stored, and its grant can be renewed.
        const grant = job.grant ? context.service(Tokens).renewGrant(job.grant) : undefined
        this.#yetToReadBody.add(job)
        if (grant === undefined) return undefined
        return (signal) => this.#resume!(job, grant, signal)
      },
      discard: async (job, isAll) => {
        await this.#deleteBody(job)
        // Otherwise the journal stays, because an erasure finds the report through it.
        if (isAll) await deleteNumbered(await this.journal(), job.id, job.batches)
      },
    })
  }

  async load(resume: Resume): Promise<void> {
    this.#resume = resume
    const clients = this.#context.service(Clients)
    clients.onChange(async () => {
      for (const { id, owner } of this.table.all.values())
        if (clients.wasRemoved({ id: owner })) await this.table.cancel(id)
    })
    await this.table.load()
    this.#context.keepSwept(this.checkpoints(), this.journal())
  }

  /** Passes the body on, and stores it if the grant can be renewed and there is room. */
  async *keepBody(
    job: ImportJob,
    grant: Grant,
    body: AsyncIterable<Uint8Array>,
  ): AsyncGenerator<Uint8Array> {
    const store = await this.#bodies()
    let isStoringBody = this.#context.service(Tokens).renewGrant(grant) !== undefined
    for await (const page of splitIntoPages(body)) {
      yield page
      if (!isStoringBody) continue
      const text = page.toString('base64')
      isStoringBody = await hasRoom(this.#context, this.#storedCharacters() + text.length)
      if (isStoringBody) await store.put(await this.nextKey(job, 'pages'), text)
      else await this.#deleteBody(job)
    }
    if (isStoringBody) job.grant = grant
    await this.table.save(job)
  }

  /** Yields the stored body. Then deletes it, if an erasure has come meanwhile. */
  async *readBody(job: ImportJob, signal: AbortSignal): AsyncGenerator<Uint8Array> {
    const store = await this.#bodies()
    for (let number = 0; number < job.pages; number++) {
      signal.throwIfAborted()
      const text = await store.get(`${job.id} ${number}`)
      if (text === undefined) throw interrupted()
      yield Buffer.from(text, 'base64')
    }
    this.#yetToReadBody.delete(job)
    if (job.hasErasure) await this.#deleteBody(job)
  }

  /**
   * Allocates the key of a job's next page or journal entry. The job counts a value before it is
   * written, so a crash leaves none that is not counted.
   */
  async nextKey(job: ImportJob, counter: 'pages' | 'batches'): Promise<string> {
    const number = job[counter]++
    await this.table.save(job)
    return `${job.id} ${number}`
  }

  /** Opens the journal. An erasure strips its entry of texts, and deletes that job's body. */
  journal(): Promise<Store<JournalEntry>> {
    return this.#context.store<JournalEntry>('bulk-import-journal', {
      bytesMax: VALUE_BYTES_MAX,
      patientsOf: ({ patients }) => patients,
      without: async (entry, ended, key) => {
        // An erasure from before the body arrived does not concern this import.
        if (entry.patients.every((each) => ended.erasedAtMs(each) < entry.receivedMs)) return entry
        await this.#followErasure(key.split(' ', 1)[0]!)
        return withoutTexts({ ...entry, patients: [] })
      },
    })
  }

  /**
   * Opens the checkpoints. They let a new import of the same body continue one that has failed or
   * was cancelled.
   */
  checkpoints(): Promise<Store<Checkpoint & { readonly timeMs: number }>> {
    return this.#context.store('import-checkpoints', {
      ...NO_PATIENTS,
      expiresAt: ({ timeMs }) => timeMs + CHECKPOINT_KEPT_MS,
    })
  }

  /**
   * Estimates the size, as base64, of the bodies of all running imports. Together they may take the
   * disk space of one export.
   */
  #storedCharacters(): number {
    const running = [...this.table.all.values()].filter(({ expiresMs }) => expiresMs === undefined)
    return running.reduce((sum, { pages }) => sum + (pages * PAGE_BYTES * 4) / 3, 0)
  }

  /** Deletes a job's body and the texts of its report, after an erasure in one of its charts. */
  async #followErasure(id: string): Promise<void> {
    await this.table.edit(id, (job) => {
      job.hasErasure = true
      delete job.grant
      if (job.report) setReport(job, job.report)
    })
    const job = this.table.all.get(id)
    if (job && !this.#yetToReadBody.has(job)) await this.#deleteBody(job)
  }

  async #deleteBody({ id, pages }: ImportJob): Promise<void> {
    await deleteNumbered(await this.#bodies(), id, pages)
  }

  #bodies(): Promise<Store<string>> {
    return this.#context.store('bulk-import-bodies', {
      bytesMax: VALUE_BYTES_MAX,
      patientsOf: 'dependent',
    })
  }
}

/** Sets the job's report, without its texts if one of the job's patients was erased. */
export function setReport(job: ImportJob, report: object): void {
  job.report = job.hasErasure ? withoutTexts(report) : report
}

/** Leaves out of a report or a batch's results all that may quote the input. Line numbers stay. */
function withoutTexts<T extends object>(value: T): T {
  return JSON.parse(JSON.stringify(value), (name, each: unknown) => {
    if (name === 'diagnostics') {
      const linePrefix = /^line \d+: /.exec(each as string)?.[0] ?? ''
      return linePrefix + TEXT_DELETED
    }
    if (name === 'warnings') return []
    return name === 'expression' || name === 'fault' ? undefined : each
  }) as T
}

async function deleteNumbered<T>(store: Store<T>, id: string, count: number): Promise<void> {
  for (let number = 0; number < count; number++) await store.delete(`${id} ${number}`)
}

async function* splitIntoPages(body: AsyncIterable<Uint8Array>): AsyncGenerator<Buffer> {
  const chunks: Uint8Array[] = []
  let bytes = 0
  for await (const chunk of body) {
    chunks.push(chunk)
    bytes += chunk.length
    if (bytes < PAGE_BYTES) continue
    yield Buffer.concat(chunks.splice(0))
    bytes = 0
  }
  if (bytes > 0) yield Buffer.concat(chunks)
}
