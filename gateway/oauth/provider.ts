/**
 * Configures `oidc-provider`. It sees only the requests that `server.ts` builds: their client is
 * already authenticated, and SMART's scopes travel beside the single scope `openid`.
 */
import { exportJWK, generateKeyPair } from 'jose'
import { errors, Provider, type Adapter, type AdapterPayload, type JWK } from 'oidc-provider'
import { Clients, type ClientConfig } from '../clients/clients.ts'
import type { GatewayContext } from '../core/context.ts'
import { NO_PATIENTS } from '../core/lifetime.ts'
import { mountPathOf } from '../core/listener.ts'
import { refusalOf } from '../core/refusal.ts'
import { Authorizations, hasScope, personalScope } from './authorizations.ts'
import { issuerUrlOf } from './discovery.ts'
import { APPROVAL_S, Grants, rowIdOf } from './grants.ts'

/** What the tokens of the current request are to say. */
export interface Terms {
  readonly scope: string
  readonly fhirUser?: string | undefined
}

export const RESUME_COOKIE = 'stele-authorization'
const SCOPES_MAX = 256
const HOUR_S = 3600
const DAY_S = 24 * HOUR_S

export const mayRefresh = (scope: string): boolean =>
  hasScope(scope, 'offline_access') || hasScope(scope, 'online_access')

export const grantLifetimeS = (scope: string): number =>
  hasScope(scope, 'offline_access') ? 365 * DAY_S : 12 * HOUR_S

/**
 * Whether a redirect is a native application's: it has a scheme of its own, or a loopback address,
 * whose port may vary (RFC 8252).
 */
const isNativeRedirect = (uri: string): boolean =>
  /^(?!https?:)|^http:\/\/(?:127\.0\.0\.1|\[::1\])\//.test(uri)

const toClientMetadata = ({ id, redirectUris = [] }: ClientConfig): AdapterPayload => ({
  client_id: id,
  token_endpoint_auth_method: 'none',
  application_type: redirectUris.some(isNativeRedirect) ? 'native' : 'web',
  redirect_uris: [...redirectUris],
  response_types: redirectUris.length > 0 ? ['code'] : [],
  grant_types: redirectUris.length > 0 ? ['authorization_code', 'refresh_token'] : [],
})

const invalidScope = (description: string): Error =>
  new errors.CustomOIDCProviderError('invalid_scope', description)

const doNothing = async (): Promise<undefined> => undefined
const NO_STORAGE: Adapter = {
  upsert: doNothing,
  find: doNothing,
  findByUid: doNothing,
  findByUserCode: doNothing,
  consume: doNothing,
  destroy: doNothing,
  revokeByGrantId: doNothing,
}

/**
 * Builds the provider's storage for one of its models. Clients come from the registry, requests
 * that wait (`Interaction`) stay in memory, and grants, codes and tokens go to `Grants`.
 */
function createAdapter(context: GatewayContext, kind: string): Partial<Adapter> {
  const grants = context.service(Grants)
  const { pending } = context.service(Authorizations)
  // Sessions are not stored, so each request needs its own approval, whoever used the browser
  // before.
  if (kind === 'Session') return {}
  if (kind === 'Client')
    return {
      async find(id) {
        const client = context.service(Clients).get(id)
        return client && toClientMetadata(client)
      },
    }
  if (kind === 'Interaction')
    return {
      // A copy, because a parameter's text can keep the whole request in memory.
      async upsert(uid, payload) {
        pending.set(uid, { ...pending.get(uid), payload: structuredClone(payload) })
      },
      find: async (uid) => pending.get(uid)?.payload as AdapterPayload | undefined,
      async destroy(uid) {
        pending.delete(uid)
      },
    }
  return {
    upsert: (token, { jti: _token, ...payload }) => grants.put(token, payload),
    async find(token) {
      const found = await grants.find(kind, token)
      return found && { ...found.payload, jti: token }
    },
    async consume(token) {
      // A refresh token is consumed by the write that stores its successor.
      if (kind !== 'AuthorizationCode') return
      const found = await grants.find(kind, token)
      if (found) await grants.put(token, { ...found.payload, consumed: true })
    },
    destroy: (token) => (kind === 'AccessToken' ? grants.remove(token) : grants.revoke(token)),
  }
}

async function loadOrCreateSigningKey(context: GatewayContext): Promise<JWK> {
  const store = await context.store<JWK>('oauth-keys', { ...NO_PATIENTS, bytesMax: 8192 })
  let key = await store.get('RS256')
  if (key === undefined) {
    const { privateKey } = await generateKeyPair('RS256', { extractable: true })
    key = { ...(await exportJWK(privateKey)), alg: 'RS256', use: 'sig' }
    await store.put('RS256', key)
  }
  return key
}

/** Makes each token start with the id of its row, because the adapter is given nothing else. */
function mintTokensWithRowId(provider: Provider, context: GatewayContext): void {
  const models = [provider.AuthorizationCode, provider.AccessToken, provider.RefreshToken]
  for (const { prototype } of models)
    Object.assign(prototype, {
      generateTokenId(this: { kind: string; grantId: string; format?: string }) {
        this.format = 'opaque'
        return context.service(Grants).mint(this.kind, rowIdOf(this.grantId))
      },
    })
}

/** Creates the provider. `terms` returns the scope and user of the token request in progress. */
export async function createProvider(
  context: GatewayContext,
  terms: () => Terms,
): Promise<Provider> {
  const issuer = issuerUrlOf(context)
  const disabled = { enabled: false }
  /**
   * Gives a token this lifetime, or what is left of its grant's if that is less, but at least 1.
   */
  const withinGrant = (seconds: number) => () =>
    Math.max(1, Math.min(seconds, Provider.ctx!.oidc.entities.Grant!.remainingTTL))
  const provider = new Provider(issuer, {
    adapter: (kind: string) => ({ ...NO_STORAGE, ...createAdapter(context, kind) }),
    jwks: { keys: [await loadOrCreateSigningKey(context)] },
    cookies: {
      keys: [Buffer.from(context.secret('oauth cookies'))],
      names: { resume: RESUME_COOKIE },
    },
    routes: { authorization: '/auth/authorize', revocation: '/revoke' },
    features: {
      devInteractions: disabled,
      dPoP: disabled,
      pushedAuthorizationRequests: disabled,
      resourceIndicators: disabled,
      rpInitiatedLogout: disabled,
      userinfo: disabled,
      revocation: {
        enabled: true,
        allowedPolicy: (_ctx, client, token) => token.clientId === client.clientId,
      },
    },
    responseTypes: ['code'],
    pkce: { required: () => true },
    allowOmittingSingleRegisteredRedirectUri: false,
    extraParams: {
      launch: null,
      state(_ctx, value) {
        if (value === undefined) throw new errors.InvalidRequest('state is required')
      },
      aud(_ctx, value) {
        if (value !== issuer && value !== `${issuer}/`)
          throw new errors.InvalidRequest(`aud must be ${issuer}`)
      },
      smart_scope(_ctx, value = '', { clientId }) {
        if (value.split(' ').length > SCOPES_MAX)
          throw invalidScope(`a request may have at most ${SCOPES_MAX} scopes`)
        const client = context.service(Clients).get(clientId)
        if (client === undefined || personalScope(client, value) === '')
          throw invalidScope('this client is registered for none of these scopes')
      },
    },
    interactions: {
      url: (_ctx, { uid }) => `${context.config.portal!.url}/#/connect?request=${uid}`,
    },
    claims: { openid: ['sub', 'fhirUser'] },
    findAccount: (_ctx, sub) => ({
      accountId: sub,
      claims: () => ({ sub, fhirUser: terms().fhirUser }),
    }),
    extraTokenClaims: () => ({ scope: terms().scope }),
    expiresWithSession: () => false,
    issueRefreshToken: () => mayRefresh(terms().scope),
    rotateRefreshToken: true,
    ttl: {
      AuthorizationCode: 60,
      AccessToken: withinGrant(HOUR_S),
      RefreshToken: withinGrant(90 * DAY_S),
      IdToken: HOUR_S,
      Interaction: APPROVAL_S,
      Session: APPROVAL_S,
    },
    renderError(ctx, out) {
      ctx.body = out
    },
  })
  mintTokensWithRowId(provider, context)
  provider.proxy = true
  const mountPath = mountPathOf(context.config.fhir!.url)
  provider.use((ctx, next) => {
    // The path of the cookie that resumes a request comes from this.
    Object.assign(ctx, { mountPath })
    // For `response_mode=form_post`, the provider adds the hash of its script.
    ctx.set('content-security-policy', "default-src 'none'; frame-ancestors 'none'; script-src")
    return next()
  })
  provider.on('server_error', (_ctx, error) => refusalOf(error, context.logger))
  return provider
}
