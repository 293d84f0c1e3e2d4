/** Takes a file from an administrator or clerk, and previews or imports it. */
import { randomBytes } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import type { FastifyRequest } from 'fastify'
import { Type, type Static } from 'typebox'
import { UPLOAD_BYTES_MAX, type ImportStatus, type Upload } from '../../../client/portal/imports.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { actorOf, mayStillAct, type Actor } from '../../core/acting.ts'
import type { GatewayContext } from '../../core/context.ts'
import { forbidden, notFound, Refusal, refusalOf, tooLarge } from '../../core/refusal.ts'
import type { PortalApi } from '../../core/api.ts'
import { CLOSED, hex, hex32 } from '../../core/schemas.ts'
import { requireRole } from '../../core/signatures.ts'
import { readSignedBody, signedParamsOf } from '../../core/signed-body.ts'
import { methodsFor, RECORDS_OFFICE } from '../../core/staff-methods.ts'
import type { Store } from '../../core/store.ts'

/** Each holds a file and its plan in memory. */
const UPLOADS_AT_ONCE = 2
/** The file itself may be what brings the gateways down. */
const STARTS_MAX = 4
const STATUS_WAIT_MS = 1_000
const RECHECK_MS = 1_000
/** A result can name patients. */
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

interface Job {
  readonly owner: string
  readonly ended: Promise<void>
  status: ImportStatus
}

/** With a database, the next gateway runs an unfinished import again, which skips what is stored. */
interface Saved {
  readonly params: Static<typeof uploadParams>
  readonly actor: Actor
  readonly starts: number
  readonly end?: { readonly status: ImportStatus; readonly atMs: number }
}

export async function serveImports(api: PortalApi, context: GatewayContext): Promise<void> {
  const jobs = new Map<string, Job>()
  let uploads = 0
  const { term, storage } = context
  const files = term && (await storage.open('import-files', context.secret('import files')))
  const store: Store<Saved> | undefined =
    term &&
    (await context.store<Saved>('imports', {
      bytesMax: UPLOAD_BYTES_MAX,
      patientsOf: 'kept',
      expiresAt: ({ end }) => end && end.atMs + RESULT_KEPT_MS,
      async remove(id) {
        await files?.delete(fromHex(id))
        await store?.delete(id)
      },
    }))

  /** Checks the signed header before it reads the body. The caller must lower `uploads` again. */
  async function receive(request: FastifyRequest, method: string) {
    const params = signedParamsOf(request, uploadParams)
    const signer = await api.signerOf(request, method, params)
    requireRole(signer, RECORDS_OFFICE)
    if (params.size > UPLOAD_BYTES_MAX)
      throw tooLarge(`a file may have at most ${UPLOAD_BYTES_MAX / 2 ** 20} MiB`)
    if (uploads >= UPLOADS_AT_ONCE)
      throw new Refusal(429, 'GATEWAY_RATE_LIMITED', 'other imports are running; try again later')
    uploads++
    try {
      const file: Upload = { name: params.name, bytes: await readSignedBody(request, params) }
      return { params, actor: actorOf(signer), file }
    } catch (error) {
      uploads--
      throw error
    }
  }

  async function stopUnlessActing(actor: Actor, stop: AbortController): Promise<void> {
    if (!(await mayStillAct(context, actor, RECORDS_OFFICE)))
      stop.abort(forbidden('the person who started the import was suspended, or lost the role'))
  }

  function run(id: string, saved: Saved, read: () => Promise<Uint8Array>): void {
    const { params, actor } = saved
    const report = (change: Partial<ImportStatus>): void => {
      job.status = { ...job.status, ...change }
    }
    const stop = new AbortController()
    const signal = AbortSignal.any([context.signal, stop.signal])
    const watch = setInterval(
      () => context.spawn('checking an importer', () => stopUnlessActing(actor, stop)),
      RECHECK_MS,
    )
    const ended = stopUnlessActing(actor, stop)
      .then(() => import('./import-run.ts'))
      .then(async ({ importFile }) =>
        importFile(
          context,
          { name: params.name, bytes: await read() },
          { ...params, writer: fromHex(actor.account) },
          { report, signal },
        ),
      )
      .then(
        (result) => report({ result }),
        (error: unknown) => {
          if (context.signal.aborted) return
          const { code, message, retryable } = refusalOf(error, context.logger)
          report({ error: { code, message, retryable } })
        },
      )
      .then(async () => {
        if (context.signal.aborted) return
        await store?.put(id, { ...saved, end: { status: job.status, atMs: Date.now() } })
        await files?.delete(fromHex(id))
      })
      .finally(() => {
        clearInterval(watch)
        uploads--
        setTimeout(() => jobs.delete(id), RESULT_KEPT_MS).unref()
      })
    const job: Job = { owner: actor.account, ended, status: { records: 0, stored: 0 } }
    jobs.set(id, job)
    context.spawn('importing a file', () => ended)
  }

  for await (const [id, saved] of store?.entries() ?? []) {
    if (saved.end !== undefined) continue
    uploads++
    run(id, saved, async () => {
      await store!.put(id, { ...saved, starts: saved.starts + 1 })
      const bytes = saved.starts < STARTS_MAX && (await files!.get(fromHex(id)))
      return bytes || Promise.reject(notFound('the import was interrupted; import the file again'))
    })
  }

  await api.app.register(async (app) => {
    app.removeAllContentTypeParsers()
    app.addContentTypeParser('application/octet-stream', (_request, _body, done) => done(null))

    app.post('/api/previewImport', async (request) => {
      const { file } = await receive(request, 'previewImport')
      return import('./import-preview.ts')
        .then(({ previewFile }) => previewFile(context, file))
        .finally(() => uploads--)
    })

    app.post('/api/startImport', async (request) => {
      const { params, actor, file } = await receive(request, 'startImport')
      const id = randomBytes(16).toString('hex')
      const saved = { params, actor, starts: 1 }
      await store?.put(id, saved)
      await files?.put(fromHex(id), file.bytes)
      run(id, saved, async () => file.bytes)
      return { job: id }
    })
  })

  api.signed('importStatus', Type.Object({ job: hex(16) }, CLOSED), async (params, signer) => {
    requireRole(signer, RECORDS_OFFICE)
    const job = jobs.get(params.job)
    const saved = job ? undefined : await store?.get(params.job)
    if (saved?.end && saved.actor.account === toHex(signer.account)) return saved.end.status
    if (job?.owner !== toHex(signer.account))
      throw notFound('the gateway no longer knows this import; import the file again')
    await Promise.race([job.ended, sleep(STATUS_WAIT_MS)])
    return job.status
  })

  const search = Type.Object({ text: Type.String({ minLength: 1, maxLength: 200 }) }, CLOSED)
  methodsFor(RECORDS_OFFICE, api)('findOwnPatients', search, async ({ text }) => {
    const { findOwnPatients } = await import('../../core/own-patients.ts')
    return { patients: await findOwnPatients(context.institution, text) }
  })
}
