/** SMART Backend Services: discovery, and access tokens for a system's signed assertion. */
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import { Availability } from '../core/availability.ts'
import type { GatewayContext } from '../core/context.ts'
import { OutageReading } from '../core/outage-reading.ts'
import { refusalOf } from '../core/refusal.ts'
import { Assertions } from './assertions.ts'
import { admit } from './caller.ts'
import { ALGORITHMS } from './jwt.ts'
import { purposeOf } from './open-id.ts'
import { profileOf, systemScope, TOKEN_LIFETIME_S, Tokens } from './tokens.ts'

export const FORM_BYTES_MAX = 32 * 1024
const RETRY_AFTER_S = 2
/** HTTP status → OAuth's error code. */
const OAUTH_ERRORS: Readonly<Record<number, string>> = {
  401: 'invalid_client',
  403: 'unauthorized_client',
  429: 'temporarily_unavailable',
  500: 'server_error',
  503: 'temporarily_unavailable',
}

export const tokenUrlOf = ({ config }: GatewayContext): string => `${config.fhir!.url}/auth/token`

export const backendConfigurationOf = (context: GatewayContext) => ({
  token_endpoint: tokenUrlOf(context),
  token_endpoint_auth_methods_supported: ['private_key_jwt'],
  token_endpoint_auth_signing_alg_values_supported: ALGORITHMS,
  grant_types_supported: ['client_credentials'],
  scopes_supported: ['system/*.rs', 'system/*.cruds'],
  code_challenge_methods_supported: ['S256'],
  capabilities: ['client-confidential-asymmetric', 'permission-v1', 'permission-v2'],
})

/**
 * Turns an error into an OAuth error response: it sets the status and headers, and returns the
 * body.
 */
export function prepareOAuthError(
  context: GatewayContext,
  reply: FastifyReply,
  error: unknown,
): object {
  const refusal = refusalOf(error, context.logger)
  const { status, message } = refusal
  const scheme = /^(?:Basic|Bearer)\b/i.exec(reply.request.headers.authorization ?? '')?.[0]
  reply.code(status)
  if (status === 401 && scheme) reply.header('www-authenticate', `${scheme} realm="stele"`)
  if (refusal.retryable && !reply.hasHeader('retry-after'))
    reply.header('retry-after', refusal.retryAfter(RETRY_AFTER_S))
  return { error: OAUTH_ERRORS[status] ?? 'invalid_request', error_description: message }
}

/** What SMART App Launch adds to the two routes. */
export interface AppLaunch {
  readonly configuration: () => object
  exchange(request: FastifyRequest, reply: FastifyReply): Promise<unknown>
}

export function serveSmart(
  app: FastifyInstance,
  context: GatewayContext,
  launch?: AppLaunch,
): void {
  const assertions = context.service(Assertions)
  context.keepSwept(assertions.used())

  const errorHandler = (error: unknown, _request: FastifyRequest, reply: FastifyReply) =>
    reply.send(prepareOAuthError(context, reply, error))
  app.post('/auth/token', { bodyLimit: FORM_BYTES_MAX, errorHandler }, async (request, reply) => {
    const refuse = (error: string, description: string) =>
      reply.code(400).send({ error, error_description: description })
    reply.header('pragma', 'no-cache')
    const form = new URLSearchParams(String(request.body ?? ''))
    const type = form.get('grant_type')
    if (launch && (type === 'authorization_code' || type === 'refresh_token')) {
      // An exchange uses up its code, so it is not abandoned once it has begun.
      await context.service(Availability).require('reads')
      return launch.exchange(request, reply)
    }
    if (type !== 'client_credentials') {
      const types = `client_credentials${launch ? ', authorization_code or refresh_token' : ''}`
      return refuse('unsupported_grant_type', `send a form with grant_type=${types}`)
    }
    const { client, claims } = await assertions.verify(form, tokenUrlOf(context))
    const purpose = purposeOf(claims)
    const widestScope = systemScope(client, client.scopes)
    if (widestScope === '')
      return refuse('unauthorized_client', "this client needs a person's approval")
    await context.service(OutageReading).during((current) => admit(current, profileOf(client)))
    const scope = systemScope(client, form.get('scope') ?? '')
    if (scope === '') return refuse('invalid_scope', `this client may ask for ${widestScope}`)
    const token = await context.service(Tokens).issue(client, scope, purpose)
    return { access_token: token, token_type: 'bearer', expires_in: TOKEN_LIFETIME_S, scope }
  })

  const configuration = launch?.configuration ?? (() => backendConfigurationOf(context))
  app.get('/fhir/.well-known/smart-configuration', async () => configuration())
}
