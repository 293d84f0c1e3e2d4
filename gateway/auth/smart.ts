/** SMART Backend Services: discovery, and access tokens for a system's signed assertion. */
import type { FastifyInstance } from 'fastify'
import { decodeProtectedHeader, type JWTVerifyGetKey } from 'jose'
import type { GatewayContext } from '../core/context.ts'
import { refusalOf, unauthenticated } from '../core/refusal.ts'
import { CallerAccounts } from './accounts.ts'
import { ALGORITHMS, CLOCK_TOLERANCE_S, issuerOf, isUrl, keySetOf, verifyJwt } from './jwt.ts'
import { purposeOf } from './open-id.ts'
import { Scopes } from './scopes.ts'
import { profileOf, TOKEN_LIFETIME_S, Tokens, type ClientConfig } from './tokens.ts'

const ASSERTION_TYPE = 'urn:ietf:params:oauth:client-assertion-type:jwt-bearer'
const ASSERTION_LIFETIME_S = 300
const BODY_BYTES_MAX = 32 * 1024
const SWEEP_MS = 600_000
/** HTTP status → OAuth's error code. */
const ERRORS: Readonly<Record<number, string>> = {
  401: 'invalid_client',
  403: 'unauthorized_client',
  503: 'temporarily_unavailable',
}

export const tokenUrlOf = ({ config }: GatewayContext): string => `${config.fhir!.url}/auth/token`

interface Registered {
  readonly client: ClientConfig
  readonly keys: JWTVerifyGetKey
}

export async function serveSmart(app: FastifyInstance, context: GatewayContext): Promise<void> {
  const { config } = context
  const registered = new Map<unknown, Registered>()
  for (const [at, client] of config.clients.entries()) {
    if (client.keys === undefined) continue
    registered.set(client.id, {
      client,
      keys: keySetOf(context, `clients.${at}.keys`, client.keys),
    })
  }
  /** Client and `jti` → when the assertion ends. It is on disk, so a restart allows no replay. */
  const used = await context.store<number>('assertions')
  context.every('forgetting expired assertions', SWEEP_MS, async () => {
    for await (const [key, endMs] of used.entries()) if (endMs < Date.now()) await used.delete(key)
  })

  async function authenticate(form: URLSearchParams) {
    const assertion = form.get('client_assertion')
    if (form.get('client_assertion_type') !== ASSERTION_TYPE || assertion === null)
      throw unauthenticated(`the request needs a client_assertion of the type ${ASSERTION_TYPE}`)
    const found = registered.get(issuerOf(assertion))
    if (found === undefined) throw unauthenticated("the assertion's iss is no registered client")
    const { client, keys } = found
    if (form.getAll('client_id').some((id) => id !== client.id))
      throw unauthenticated("client_id must be the assertion's iss")
    const expected = { subject: client.id, audience: tokenUrlOf(context) }
    const claims = await verifyJwt(assertion, keys, { ...expected, requiredClaims: ['exp', 'jti'] })
    const { jku } = decodeProtectedHeader(assertion)
    if (jku !== undefined && (jku !== client.keys || !isUrl(jku)))
      throw unauthenticated("the assertion's jku is not the registered URL of the client's keys")
    if (claims.exp! > Date.now() / 1000 + ASSERTION_LIFETIME_S + CLOCK_TOLERANCE_S)
      throw unauthenticated('the assertion must expire within five minutes')
    const key = JSON.stringify([client.id, claims.jti])
    await used.exclusive(key, async () => {
      if ((await used.get(key)) !== undefined)
        throw unauthenticated('the assertion has been used before; give each a new jti')
      await used.put(key, (claims.exp! + CLOCK_TOLERANCE_S + 1) * 1000)
    })
    return { client, purpose: purposeOf(claims) }
  }

  app.post('/auth/token', { bodyLimit: BODY_BYTES_MAX }, async (request, reply) => {
    const refuse = (status: number, error: string, description: string) =>
      reply.code(status).send({ error, error_description: description })
    const form = new URLSearchParams(String(request.body ?? ''))
    if (form.get('grant_type') !== 'client_credentials')
      return refuse(400, 'unsupported_grant_type', 'send a form with grant_type=client_credentials')
    try {
      const { client, purpose } = await authenticate(form)
      await context.service(CallerAccounts).admit(profileOf(client))
      const scope = new Scopes(client.scopes).narrow(form.get('scope') ?? '')
      if (scope === '')
        return refuse(400, 'invalid_scope', `this client may ask for ${client.scopes}`)
      const token = await context.service(Tokens).issue(client, scope, purpose)
      return { access_token: token, token_type: 'bearer', expires_in: TOKEN_LIFETIME_S, scope }
    } catch (error) {
      const { status, message } = refusalOf(error, context.logger)
      return refuse(status, ERRORS[status] ?? 'server_error', message)
    }
  })

  app.get('/fhir/.well-known/smart-configuration', async () => ({
    token_endpoint: tokenUrlOf(context),
    token_endpoint_auth_methods_supported: ['private_key_jwt'],
    token_endpoint_auth_signing_alg_values_supported: ALGORITHMS,
    grant_types_supported: ['client_credentials'],
    scopes_supported: ['system/*.rs', 'system/*.cruds'],
    code_challenge_methods_supported: ['S256'],
    capabilities: ['client-confidential-asymmetric', 'permission-v1', 'permission-v2'],
  }))
}
