/** The routes of Bulk Data `$export`: kick-off, status, download and deletion. */
import { Readable } from 'node:stream'
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import { requireScope, type Caller } from '../../auth/caller.ts'
import type { GatewayContext } from '../../core/context.ts'
import { mountPathOf } from '../../core/listener.ts'
import { badRequest, forbidden, notFound, Refusal } from '../../core/refusal.ts'
import { authenticate, baseUrlOf, refuseApplications } from '../http.ts'
import { DELETED } from './deleted.ts'
import { ExportJobs, type ExportJob } from './jobs.ts'
import { postedParameters } from './request.ts'
import { OUTCOMES } from './run.ts'
import { download } from './spool.ts'

type JobRoute = { Params: { id: string; file?: string } }

/** Builds the manifest of a finished export. It has no counts, which a revocation would make wrong. */
function buildManifest(job: ExportJob, jobUrl: string): object {
  const files = [...new Set(job.parts)]
    .sort()
    .map((type) => ({ type, url: `${jobUrl}/${type}.ndjson` }))
  return {
    transactionTime: job.transactionTime,
    request: job.url,
    requiresAccessToken: true,
    output: files.filter(({ type }) => type !== OUTCOMES && type !== DELETED),
    deleted: files
      .filter(({ type }) => type === DELETED)
      .map(({ url }) => ({ type: 'Bundle', url })),
    error: files.filter(({ type }) => type === OUTCOMES),
  }
}

/** Loads the stored exports, and registers the routes. */
export async function serveExport(app: FastifyInstance, context: GatewayContext): Promise<void> {
  const jobs = context.service(ExportJobs)
  await jobs.load()
  const baseUrl = baseUrlOf(context)
  const urlOf = ({ id }: ExportJob): string => `${baseUrl}/_export/${id}`
  const jobOf = ({ grant }: Caller, id: string): ExportJob => jobs.table.get(grant.profile.id, id)
  const onRequest = async (request: FastifyRequest) =>
    refuseApplications(await authenticate(context, request))
  const options = { onRequest, exposeHeadRoute: false }

  async function kickOff(request: FastifyRequest, reply: FastifyReply): Promise<FastifyReply> {
    const caller = await authenticate(context, request)
    const prefer = String(request.headers['prefer'])
    if (!/\brespond-async\b/i.test(prefer))
      throw badRequest('an export needs the header Prefer: respond-async')
    const url = new URL(request.url, baseUrl)
    url.pathname = mountPathOf(context.config.fhir!.url) + url.pathname
    const posted = postedParameters(request.body as Buffer | undefined)
    const params = new URLSearchParams([...url.searchParams, ...posted])
    const isLenient = /\bhandling\s*=\s*"?lenient\b/i.test(prefer)
    const asked = { params: params.toString(), isLenient }
    // The export's `transactionTime` is later than the check of this request's token, so its reads
    // must not reuse the ledger height of that check.
    const job = await jobs.start({ ...caller, freshness: () => ({}) }, url.href, asked)
    return reply.code(202).header('content-location', urlOf(job)).send()
  }
  for (const level of ['', '/Patient', '/Group/all']) {
    const url = `/fhir${level}/$export`
    app.route({ method: ['GET', 'POST'], url, ...options, handler: kickOff })
  }

  app.get<JobRoute>('/fhir/_export/:id', options, async (request, reply) => {
    const job = jobOf(await authenticate(context, request), request.params.id)
    if (job.failure !== undefined) throw new Refusal(500, job.failure.code, job.failure.message)
    // A job gets its time of expiry only when it ends.
    if (job.expiresMs === undefined) {
      const headers = { 'x-progress': `${job.percent}% complete`, 'retry-after': '1' }
      return reply.code(202).headers(headers).send()
    }
    const manifest = buildManifest(job, urlOf(job))
    return reply.header('expires', new Date(job.expiresMs).toUTCString()).send(manifest)
  })

  app.get<JobRoute>('/fhir/_export/:id/:file', options, async (request, reply) => {
    const caller = await authenticate(context, request)
    const job = jobOf(caller, request.params.id)
    const type = job.parts.find((each) => `${each}.ndjson` === request.params.file)
    const hasSucceeded = job.expiresMs !== undefined && job.failure === undefined
    if (type === undefined || !hasSucceeded) throw notFound('the export has no such file')
    if (type !== OUTCOMES && type !== DELETED) requireScope(caller, type, 'r')
    if (caller.purpose !== job.purpose)
      throw forbidden(`the export is for the purpose ${job.purpose}; state it for downloads too`)
    const lines = download(context, caller, job, type, () => jobs.keep(job))
    return reply.type('application/fhir+ndjson').send(Readable.from(lines, { objectMode: false }))
  })

  app.delete<JobRoute>('/fhir/_export/:id', options, async (request, reply) => {
    await jobs.table.remove(jobOf(await authenticate(context, request), request.params.id).id)
    return reply.code(202).send()
  })
}
