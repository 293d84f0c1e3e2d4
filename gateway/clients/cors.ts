/** Lets the pages of registered origins call the FHIR API. Tokens authenticate, never cookies. */
import cors, { type FastifyCorsOptions } from '@fastify/cors'
import type { FastifyInstance, FastifyRequest } from 'fastify'
import type { GatewayContext } from '../core/context.ts'
import { forbidden } from '../core/refusal.ts'
import { Clients } from './clients.ts'

const FOR_ANY_ORIGIN =
  /^(?:\/fhir\/metadata|\/auth\/jwks|(?:\/fhir|\/auth)?\/\.well-known\/[\w-]+)\/?(?:\?|$)/
const FOR_CLIENTS = /^\/(?:fhir|auth\/(?:token|revoke|introspect))(?:[/?]|$)/

const OPTIONS: FastifyCorsOptions = {
  methods: 'GET, HEAD, POST, PUT, PATCH, DELETE',
  exposedHeaders:
    'ETag, Location, Content-Location, Content-Disposition, Date, Allow, Preference-Applied, Retry-After, Warning, WWW-Authenticate, X-Progress',
  maxAge: 600,
  strictPreflight: false,
}

/**
 * Registers CORS. Call it before the routes and their hooks, so that a page can read refusals too.
 */
export async function serveCors(app: FastifyInstance, context: GatewayContext): Promise<void> {
  const clients = context.service(Clients)
  async function delegator({ url, method, headers }: FastifyRequest): Promise<FastifyCorsOptions> {
    const { origin } = headers
    if (FOR_ANY_ORIGIN.test(url)) return { ...OPTIONS, origin: '*', methods: 'GET, HEAD' }
    if (origin === undefined || !FOR_CLIENTS.test(url)) return { origin: false }
    if (clients.all().some(({ origins }) => origins?.includes(origin)))
      return { ...OPTIONS, origin }
    if (method === 'OPTIONS') throw forbidden('no client has this origin among its `origins`')
    return { origin: false }
  }
  await app.register(cors, { delegator })
}
