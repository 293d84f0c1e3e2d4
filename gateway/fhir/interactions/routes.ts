/** The HTTP routes of the reading interactions. */
import type { FastifyInstance, FastifyRequest } from 'fastify'
import { asList, asObject, asText } from '../../../interop/fhir/json.ts'
import type { GatewayContext } from '../../core/context.ts'
import { OutageReading } from '../../core/outage-reading.ts'
import { outageWarning } from '../../core/outage-rules.ts'
import { badRequest, Refusal } from '../../core/refusal.ts'
import { authenticate, grantOf, sendFhir } from '../http.ts'
import { Aliases } from '../aliases.ts'
import { RecentClosings } from '../copies/recent-closings.ts'
import { parseFhirJson } from '../json.ts'
import { sendContent, wantsContent } from './binary.ts'
import { etagOf } from './instance.ts'
import { answer, INTERACTIONS, type Interaction } from './interactions.ts'
import { updatedMs } from '../read/served.ts'

/**
 * Spells a Reference as its URL, and a Coding or Identifier as `system|code` with escapes. Other
 * values are returned unchanged.
 */
function toQueryValue(given: unknown): unknown {
  const { reference, system, value, code = value } = asObject(given) ?? {}
  if (typeof code !== 'string') return reference ?? given
  const parts = typeof system === 'string' ? [system, code] : [code]
  return parts.map((each) => each.replace(/[\\|,$]/g, '\\$&')).join('|')
}

/** Reads the parameters in the body of a POST, which is a form or a Parameters resource. */
function parsePosted(
  request: FastifyRequest,
  kind: Interaction['post'],
): Parameters<typeof answer>[3] {
  const bytes = (request.body ?? Buffer.alloc(0)) as Buffer
  if (bytes.length === 0) return { params: new URLSearchParams() }
  if (kind === 'form') {
    if (!/^application\/x-www-form-urlencoded/i.test(request.headers['content-type'] ?? ''))
      throw new Refusal(415, 'GATEWAY_BAD_REQUEST', 'send application/x-www-form-urlencoded')
    return { params: new URLSearchParams(bytes.toString()) }
  }
  const body = parseFhirJson(bytes)
  if (body['resourceType'] === 'Patient' && request.routeOptions.url?.endsWith('$match'))
    return { params: new URLSearchParams(), body }
  if (body['resourceType'] !== 'Parameters') throw badRequest('the body must be a Parameters')
  const params = new URLSearchParams()
  for (const parameter of asList(body['parameter'])) {
    const { name, resource, ...rest } = asObject(parameter) ?? {}
    // The Patient of `$match` is no query value. The operation takes it from `body`.
    if (name === 'resource' && resource !== undefined) continue
    const value = toQueryValue(Object.entries(rest).find(([key]) => key.startsWith('value'))?.[1])
    if (asText(name) === undefined || !['string', 'number', 'boolean'].includes(typeof value))
      throw badRequest('each parameter needs a name and a primitive value')
    params.append(name as string, String(value))
  }
  return { params, body }
}

/** One value of the header `Warning`, whose quoted text may have only plain ASCII. */
const warningValue = (text: string): string => `199 - "${text.replace(/[^ -~]|["\\]/g, '?')}"`

/** Registers a route for each of `INTERACTIONS`, and starts the background work that reads need. */
export function serveReads(app: FastifyInstance, context: GatewayContext): void {
  // The first call stores which clients share the aliases of release 0.2.0, so it is made at the
  // start.
  context.spawn('id spaces', async () => {
    await context.service(Aliases).olderSpaces()
  })
  context.keepSwept(context.service(Aliases).files())
  context.service(RecentClosings).start()
  const outageReading = context.service(OutageReading)
  for (const { path, post, isPostOnly } of INTERACTIONS) {
    const method = isPostOnly ? [] : ['GET']
    if (post) method.push('POST')
    app.route({
      method,
      url: `/fhir/${path}`,
      onRequest: async (request) => {
        await grantOf(context, request)
        await outageReading.during((current) => authenticate(current, request))
      },
      handler: async (request, reply) => {
        const posted = request.method === 'POST' ? parsePosted(request, post) : undefined
        const prefer = request.headers['prefer']?.toString()
        const url = request.url.replace(/^.*?\/fhir\//, '')
        const {
          resource,
          served,
          warnings = [],
          outage,
        } = await outageReading.during(async (current) => {
          const caller = await authenticate(current, request)
          return {
            ...(await answer(current, caller, url, posted, prefer)),
            outage: current.outage,
          }
        })
        const values = [
          ...(outage ? [`110 - "${outageWarning(outage)}"`] : []),
          ...warnings.map(warningValue),
        ]
        if (values.length > 0) reply.header('warning', values.join(', '))
        if (served !== undefined) {
          const timeMs = updatedMs(served)
          reply.header('etag', etagOf(served))
          // 0 means that the version's time is unknown.
          if (timeMs > 0) reply.header('last-modified', new Date(timeMs).toUTCString())
        }
        if (served?.type === 'Binary' && wantsContent(request)) return sendContent(reply, resource)
        return sendFhir(reply, 200, resource)
      },
    })
  }
}
