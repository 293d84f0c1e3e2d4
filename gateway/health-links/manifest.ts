/** The public side of a SMART Health Link: its manifest and its file, for a receiver of any origin. */
import type { FastifyInstance } from 'fastify'
import { LRUCache } from 'lru-cache'
import { Type } from 'typebox'
import { FHIR_JSON } from '../../client/health-links/types.ts'
import { checked } from '../core/api.ts'
import { notFound } from '../core/refusal.ts'
import { newSecret, type HealthLinks } from './links.ts'

type ById = { Params: { id: string } }

const TICKETS = { max: 10_000, ttl: 600_000 }
const config = { rateLimit: { max: 120, timeWindow: 60_000 } }
const CORS = {
  'access-control-allow-origin': '*',
  'access-control-allow-methods': 'GET, POST',
  'access-control-allow-headers': '*',
  'access-control-expose-headers': 'retry-after',
}

/** The body of a manifest request. It allows more fields, which later protocol versions may add. */
const manifestRequest = Type.Object({
  recipient: Type.String({ pattern: '\\S' }),
  passcode: Type.Optional(Type.Union([Type.String(), Type.Null()])),
  embeddedLengthMax: Type.Optional(Type.Union([Type.Integer({ minimum: 0 }), Type.Null()])),
})

export function serveManifests(app: FastifyInstance, links: HealthLinks, portal: string): void {
  /** Single-use download tickets, each with the id of its link. */
  const tickets = new LRUCache<string, string>(TICKETS)
  app.addHook('onRequest', async ({ url }, reply) => {
    if (url.startsWith('/shl/')) reply.headers(CORS)
  })
  app.options('/shl/*', (_request, reply) => reply.code(204).send())

  app.post<ById>('/shl/:id', { bodyLimit: 4096, config }, async ({ params, body }, reply) => {
    const { recipient, passcode, embeddedLengthMax } = checked(manifestRequest, body)
    const opened = await links.open(params.id, recipient, passcode ?? '')
    if (!('file' in opened)) return reply.code(401).send(opened)
    const about = { contentType: FHIR_JSON, lastUpdated: new Date(opened.createdMs).toISOString() }
    if (opened.file.length <= (embeddedLengthMax ?? Infinity))
      return { files: [{ ...about, embedded: opened.file }] }
    const ticket = newSecret()
    tickets.set(ticket, params.id)
    return { files: [{ ...about, location: `${portal}/shl/files/${ticket}` }] }
  })

  app.get<ById>('/shl/files/:id', { exposeHeadRoute: false, config }, async ({ params }, reply) => {
    const id = tickets.get(params.id)
    if (id === undefined) throw notFound()
    tickets.delete(params.id)
    const file = await links.file(id)
    return reply.type('application/jose').send(file)
  })
}
