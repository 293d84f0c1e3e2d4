/** Takes a file from an administrator or clerk, and previews or imports it. */
import { randomBytes } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import type { FastifyRequest } from 'fastify'
import { Type, type Static } from 'typebox'
import { UPLOAD_BYTES_MAX, type ImportStatus } from '../../../client/portal/imports.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { actorOf, mayStillAct, type Actor } from '../../core/acting.ts'
import type { GatewayContext } from '../../core/context.ts'
import { JobTable, type Job } from '../../core/jobs.ts'
import { forbidden, notFound, Refusal, tooLarge } from '../../core/refusal.ts'
import type { PortalApi } from '../../core/api.ts'
import { CLOSED, hex, hex32 } from '../../core/schemas.ts'
import { requireRole } from '../../core/signatures.ts'
import { readSignedBody, signedParamsOf } from '../../core/signed-body.ts'
import { methodsFor, RECORDS_OFFICE } from '../../core/staff-methods.ts'

/** Few uploads may run at once, because each holds a file and its plan in memory. */
const UPLOADS_AT_ONCE = 2
const STATUS_WAIT_MS = 1_000
const RECHECK_MS = 1_000
/** A result is kept only briefly, because it can name patients. */
const RESULT_KEPT_MS = 600_000

const uploadParams = Type.Object(
  {
    name: Type.String({ minLength: 1, maxLength: 255 }),
    size: Type.Integer({ minimum: 0 }),
    sha256: hex32,
    enrol: Type.Optional(Type.Boolean()),
    account: Type.Optional(hex32),
  },
  CLOSED,
)

interface FileJob extends Job {
  /** The gateway adds `receivedMs`, which a job of release 0.3.0 lacks. */
  readonly params: Static<typeof uploadParams> & { readonly receivedMs?: number }
  readonly actor: Actor
  status: ImportStatus
}

/** A job as release 0.3.0 stores it. During an upgrade, a gateway of that release may take over. */
interface StoredJob extends Pick<FileJob, 'params' | 'actor'> {
  readonly starts: number
  readonly end?: { readonly status: ImportStatus; readonly atMs: number }
}

const fromRow = ({ params, actor, starts, end }: StoredJob, id: string): FileJob => ({
  id,
  owner: actor.account,
  params,
  actor,
  restarts: starts - 1,
  // Progress is not stored, so a job that has not ended counts from zero.
  status: end?.status ?? { records: 0, stored: 0 },
  ...(end && { expiresMs: end.atMs + RESULT_KEPT_MS }),
})

function toRow(job: FileJob): StoredJob {
  const { params, actor, restarts = 0, expiresMs } = job
  const row = { params, actor, starts: restarts + 1 }
  if (expiresMs === undefined) return row
  return { ...row, end: { status: publicStatus(job), atMs: expiresMs - RESULT_KEPT_MS } }
}

function publicStatus({ status, expiresMs, failure }: FileJob): ImportStatus {
  if (expiresMs === undefined) return { records: status.records, stored: status.stored }
  if (failure === undefined) return { ...status }
  return { ...status, error: { retryable: false, ...failure } }
}

const tooManyImports = (): Refusal =>
  new Refusal(429, 'GATEWAY_RATE_LIMITED', 'other imports are running; try again later')
const interrupted = (): Refusal => notFound('the import was interrupted; import the file again')

export async function serveImports(api: PortalApi, context: GatewayContext): Promise<void> {
  const { term, storage } = context
  // Only a gateway with a database has a `term`. It stores the files, so that a standby can resume.
  const hasDatabase = term !== undefined
  const files = hasDatabase
    ? await storage.open('import-files', context.secret('import files'))
    : undefined
  const jobs = new JobTable<FileJob, StoredJob>(context, {
    name: 'importing a file',
    limits: [{ of: 'running', gateway: UPLOADS_AT_ONCE, refusal: tooManyImports }],
    keptMs: RESULT_KEPT_MS,
    unknown: 'the gateway no longer knows this import; import the file again',
    interrupted,
    open: (expiry) => {
      if (!hasDatabase) return undefined
      return context.store('imports', { bytesMax: UPLOAD_BYTES_MAX, patientsOf: 'kept', ...expiry })
    },
    fromRow,
    toRow,
    // With a database, the next gateway runs an unfinished import again, which skips what is stored.
    resume: (job) => async (signal) => {
      const bytes = await files?.get(fromHex(job.id))
      if (bytes === undefined) throw interrupted()
      await run(job, bytes, signal)
    },
    discard: async ({ id }) => files?.delete(fromHex(id)),
  })
  await jobs.load()

  /** Checks the signed header, before the body is read. */
  async function authorizeUpload(request: FastifyRequest, method: string) {
    const params = signedParamsOf(request, uploadParams)
    const signer = await api.signerOf(request, method, params)
    requireRole(signer, RECORDS_OFFICE)
    if (params.size > UPLOAD_BYTES_MAX)
      throw tooLarge(`a file may have at most ${UPLOAD_BYTES_MAX / 2 ** 20} MiB`)
    return { params, actor: actorOf(signer) }
  }

  /**
   * Runs an import, and writes its progress and result into `job.status`. It stops if the person
   * who started it loses the right to import.
   */
  async function run(job: FileJob, bytes: Uint8Array, signal: AbortSignal): Promise<void> {
    const { params, actor } = job
    const report = (change: Partial<ImportStatus>): void => {
      job.status = { ...job.status, ...change }
    }
    const stop = new AbortController()
    async function stopIfUnauthorized(): Promise<void> {
      if (!(await mayStillAct(context, actor, RECORDS_OFFICE)))
        stop.abort(forbidden('the person who started the import was suspended, or lost the role'))
    }
    await stopIfUnauthorized()
    const { importFile } = await import('./import-run.ts')
    const recheckTimer = setInterval(
      () => context.spawn('checking an importer', stopIfUnauthorized),
      RECHECK_MS,
    )
    const result = await importFile(
      context,
      { name: params.name, bytes },
      { ...params, writer: fromHex(actor.account) },
      { report, signal: AbortSignal.any([signal, stop.signal]) },
    ).finally(() => clearInterval(recheckTimer))
    report({ result })
  }

  await api.app.register(async (app) => {
    app.removeAllContentTypeParsers()
    app.addContentTypeParser('application/octet-stream', (_request, _body, done) => done(null))

    app.post('/api/previewImport', async (request) => {
      const { params, actor } = await authorizeUpload(request, 'previewImport')
      return jobs.during(actor.account, async () => {
        const file = { name: params.name, bytes: await readSignedBody(request, params) }
        return (await import('./import-preview.ts')).previewFile(context, file)
      })
    })

    app.post('/api/startImport', async (request) => {
      const id = randomBytes(16).toString('hex')
      const receivedMs = context.institution.client.nowMs()
      const { params, actor } = await authorizeUpload(request, 'startImport')
      const job = fromRow({ params: { ...params, receivedMs }, actor, starts: 1 }, id)
      await jobs.start(job, async () => {
        const bytes = await readSignedBody(request, job.params)
        await files?.put(fromHex(id), bytes)
        return (signal) => run(job, bytes, signal)
      })
      return { job: id }
    })
  })

  api.signed('importStatus', Type.Object({ job: hex(16) }, CLOSED), async (params, signer) => {
    requireRole(signer, RECORDS_OFFICE)
    const job = jobs.get(toHex(signer.account), params.job)
    await Promise.race([jobs.stopped(job.id), sleep(STATUS_WAIT_MS)])
    return publicStatus(job)
  })

  methodsFor(RECORDS_OFFICE, api)('numberSystems', Type.Object({}, CLOSED), async () => ({
    items: await context.institution.custodian.numberSystems({}),
  }))

  const search = Type.Object({ text: Type.String({ minLength: 1, maxLength: 200 }) }, CLOSED)
  methodsFor(RECORDS_OFFICE, api)('findOwnPatients', search, async ({ text }) => {
    const { findOwnPatients } = await import('../../core/own-patients.ts')
    return { patients: await findOwnPatients(context.institution, text) }
  })
}
