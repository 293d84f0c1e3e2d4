/** The routes of the authorization server. The provider loads on first use. */
import rateLimit from '@fastify/rate-limit'
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import { FORM_BYTES_MAX, prepareOAuthError, serveSmart } from '../auth/smart.ts'
import { Tokens } from '../auth/tokens.ts'
import type { GatewayContext } from '../core/context.ts'
import { buildDiscoveryDocument } from './discovery.ts'
import { Grants, type Approvals } from './grants.ts'
import { Introspection } from './introspection.ts'
import type { Answer, AuthorizationServer } from './server.ts'

/** The rate limit for one IP address. */
const AUTHORIZATIONS_PER_MINUTE = 120
const ADVICE = `The application could not be connected. Go back to it and start again.
No se pudo conectar la aplicación. Vuelva a ella y empiece de nuevo.`

/** Sends an answer. A browser gets an error of the authorization as text, with advice. */
function send(reply: FastifyReply, { status, headers = {}, body }: Answer): FastifyReply {
  const { url, headers: asked } = reply.request
  const isPage = url.startsWith('/auth/authorize') && asked.accept?.includes('text/html')
  reply.code(status).headers(headers)
  if (!isPage || typeof body !== 'object') return reply.send(body)
  return reply.send(`${ADVICE}\n\n${JSON.stringify(body, null, 2)}`)
}

export async function serveOAuth(
  app: FastifyInstance,
  context: GatewayContext,
  approvals: Approvals,
): Promise<void> {
  // People approve in the portal, so without one only systems get tokens.
  if (context.config.portal === undefined) return serveSmart(app, context)
  let server: AuthorizationServer | undefined
  const route =
    (name: keyof AuthorizationServer) => async (request: FastifyRequest, reply: FastifyReply) => {
      const loaded = await import('./server.ts')
      server ??= new loaded.AuthorizationServer(context, approvals)
      return send(reply, await server[name](request))
    }
  const introspection = new Introspection(context, approvals)
  context.service(Tokens).ofApplication = async (token) =>
    (await introspection.ofToken('AccessToken', token))?.grant
  context.keepSwept(context.service(Grants).closeExpiredIn(approvals))

  const configuration = (): object => buildDiscoveryDocument(context, approvals.isForPatientsOnly)
  serveSmart(app, context, { configuration, exchange: route('exchange') })
  app.get('/fhir/.well-known/openid-configuration', async () => configuration())
  await app.register(async (auth) => {
    await auth.register(rateLimit, { global: false })
    auth.setErrorHandler((error, _request, reply) => {
      const body = prepareOAuthError(context, reply, error)
      return send(reply, { status: reply.statusCode, body })
    })
    const form = { bodyLimit: FORM_BYTES_MAX }
    auth.route({
      ...form,
      method: ['GET', 'POST'],
      url: '/auth/authorize',
      exposeHeadRoute: false,
      config: { rateLimit: { max: AUTHORIZATIONS_PER_MINUTE, timeWindow: 60_000 } },
      handler: route('authorize'),
    })
    auth.get('/auth/authorize/:uid', { exposeHeadRoute: false }, route('resume'))
    auth.get('/auth/jwks', route('keys'))
    auth.post('/auth/revoke', form, route('revoke'))
    auth.post('/auth/introspect', form, (request) => introspection.answer(request))
  })
}
