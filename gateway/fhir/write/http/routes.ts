/** The HTTP routes of the writing interactions. Their modules load on first use. */
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import { Availability } from '../../../core/availability.ts'
import type { GatewayContext } from '../../../core/context.ts'
import { forbidden, Refusal, tooLarge } from '../../../core/refusal.ts'
import { authenticate, grantOf, refuseApplications } from '../../http.ts'
import { requireJsonWithinLimits } from '../../json.ts'
import { Unfiled } from '../../unfiled.ts'
import { ApplicationLimits, limitChunkedBody } from '../rules/app-limits.ts'
import { mismatchStore } from '../shared/mismatches.ts'
import { Journal } from '../store/journal.ts'
import { WriteAdmission } from './admission.ts'
import { keepConnectionAfter429, WriteLoad } from './load.ts'

export const BODY_BYTES_MAX = 64 * 2 ** 20
const JOURNAL_PAUSE_MS = 2000

type Handler = (request: FastifyRequest, reply: FastifyReply) => Promise<unknown>

interface AcceptedBody {
  readonly types: RegExp
  /** For the refusal of another content type. */
  readonly wanted: string
  readonly bytesMax: number
  readonly takesGzip?: boolean
}

const RESOURCE: AcceptedBody = {
  types: /^application\/(?:fhir\+json|json|json\+fhir)$/,
  wanted: 'application/fhir+json; XML is not supported',
  bytesMax: BODY_BYTES_MAX,
}
const PATCH: AcceptedBody = {
  ...RESOURCE,
  types: /^application\/(?:json-patch\+)?json$/,
  wanted: 'a JSON Patch as application/json-patch+json',
}
/** The raw content of a Binary. Its limit is lower, because it grows by a third as base64. */
const FILE: AcceptedBody = { types: /^/, wanted: 'any type', bytesMax: (BODY_BYTES_MAX / 4) * 3 }
const NDJSON: AcceptedBody = {
  types: /^application\/(?:fhir\+ndjson|(?:x-)?ndjson|(?:x-)?gzip)$/,
  wanted: 'the resources themselves as application/fhir+ndjson; no URL is fetched',
  bytesMax: Number.MAX_SAFE_INTEGER,
  takesGzip: true,
}
const CONVERTED: AcceptedBody = {
  types: /hl7|cda|^(?:text|application)\/xml$|^text\/plain$|^application\/(?:fhir\+)?json$/,
  wanted: 'HL7 v2 as x-application/hl7-v2+er7, C-CDA as application/xml, or a FHIR document',
  bytesMax: BODY_BYTES_MAX,
}

/** Refuses a body of the wrong type, encoding or size before it is read. */
function checkHeaders({ headers, params, url }: FastifyRequest, routeDefault: AcceptedBody): void {
  const unsupported = (message: string): Refusal => new Refusal(415, 'GATEWAY_BAD_REQUEST', message)
  const type = (headers['content-type'] ?? '').split(';', 1)[0]!.trim().toLowerCase()
  const isBinary = (params as { type?: string }).type === 'Binary' && !url.includes('$validate')
  const isRawFile = routeDefault === RESOURCE && isBinary && !routeDefault.types.test(type)
  const accepted = isRawFile ? FILE : routeDefault
  const hasBody = Number(headers['content-length']) > 0 || 'transfer-encoding' in headers
  if (!accepted.types.test(type) && (hasBody || accepted === NDJSON))
    throw unsupported(`send ${accepted.wanted}`)
  const encoding = headers['content-encoding'] ?? 'identity'
  const isAcceptedGzip = encoding === 'gzip' && accepted.takesGzip === true
  if (encoding !== 'identity' && !isAcceptedGzip)
    throw unsupported('this Content-Encoding is not supported here')
  if (Number(headers['content-length']) > accepted.bytesMax)
    throw tooLarge(`the body may have at most ${accepted.bytesMax / 2 ** 20} MiB`)
}

/** Registers the routes, and starts the task that finishes interrupted transactions. */
export async function serveWrites(
  app: FastifyInstance,
  context: GatewayContext,
  { ingest, bulkImport }: Readonly<Record<'ingest' | 'bulkImport', Handler>>,
): Promise<void> {
  context.every('transactions', JOURNAL_PAUSE_MS, () =>
    context
      .service(Journal)
      .replayInterrupted(async (change) =>
        (await import('../store/commit.ts')).replay(context, change),
      ),
  )
  const limits = context.service(ApplicationLimits)
  context.keepSwept(mismatchStore(context), context.service(Unfiled).store(), limits.store())
  const load = new WriteLoad()
  const route = (
    server: FastifyInstance,
    method: string,
    url: string,
    accepted: AcceptedBody,
    answer: Handler,
  ): void => {
    const hooks = context.service(WriteAdmission).hooks(async (request, caller) => {
      if (url.includes('$')) refuseApplications(caller)
      const { connection, author } = caller.grant
      // The base URL is exempt, because a batch may hold nothing but reads.
      const isBaseUrl = url === ''
      const isReadOnlyApplication = connection !== undefined && author === undefined
      if (!isBaseUrl && isReadOnlyApplication)
        throw forbidden('this application has no scope to write')
      checkHeaders(request, accepted)
      if (!isBaseUrl && !url.endsWith('$validate'))
        await context.service(Availability).require('writes')
      load.requireRoom(0)
    })
    const handler: Handler = (request, reply) =>
      limits.during(request, () => load.runWith(request.body, () => answer(request, reply)))
    server.route({
      method,
      url: `/fhir${url}`,
      bodyLimit: accepted.bytesMax,
      ...hooks,
      preParsing: async (request, reply, body) => {
        // An import's body goes to disk.
        if (accepted === NDJSON) return body
        const grant = await grantOf(context, request)
        if (grant.connection === undefined) return load.receive(request, reply)
        limits.reserve(grant, request, reply)
        return limitChunkedBody(request, load.receive(request, reply))
      },
      onError: keepConnectionAfter429,
      handler,
    })
  }

  route(app, 'POST', '', RESOURCE, async (request, reply) =>
    (await import('./bundle.ts')).writeBundle(context, request, reply),
  )
  const createOrUpdate: Handler = async (request, reply) =>
    (await import('./single.ts')).writeOne(context, request, reply)
  route(app, 'POST', '/:type', RESOURCE, createOrUpdate)
  route(app, 'PUT', '/:type', RESOURCE, createOrUpdate)
  route(app, 'PUT', '/:type/:id', RESOURCE, createOrUpdate)
  const change: Handler = async (request, reply) =>
    (await import('./single.ts')).changeOne(context, request, reply)
  for (const url of ['/:type', '/:type/:id']) {
    route(app, 'PATCH', url, PATCH, change)
    route(app, 'DELETE', url, RESOURCE, change)
    route(app, 'POST', `${url}/$validate`, RESOURCE, async (request, reply) =>
      (await import('./validate.ts')).validate(context, request, reply),
    )
  }
  route(app, 'POST', '/$ingest', CONVERTED, ingest)
  route(app, 'POST', '/Patient/$merge', RESOURCE, async (request, reply) => {
    requireJsonWithinLimits(request.body as Uint8Array | undefined)
    return (await import('./merge-operation.ts')).mergeOperation(context, request, reply)
  })
  app.get('/fhir/Patient/:id/$conflicts', async (request, reply) => {
    await authenticate(context, request)
    return (await import('./conflicts.ts')).reportConflicts(context, request, reply)
  })
  // In a scope of its own, where the body stays a stream.
  await app.register(async (scope) => {
    scope.removeAllContentTypeParsers()
    scope.addContentTypeParser('*', (_request, stream, done) => done(null, stream))
    route(scope, 'POST', '/$import', NDJSON, bulkImport)
  })
}
