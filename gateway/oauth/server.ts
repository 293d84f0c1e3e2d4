/**
 * Implements SMART App Launch on top of `oidc-provider`. Each method checks a request, and passes a
 * rewritten one to the provider in the same process.
 */
import { AsyncLocalStorage } from 'node:async_hooks'
import type { OutgoingHttpHeaders } from 'node:http'
import type { FastifyRequest } from 'fastify'
import inject from 'light-my-request'
import type { Provider } from 'oidc-provider'
import { ApplicationScopes } from '../auth/scopes.ts'
import { digestOf } from '../auth/tokens.ts'
import type { GatewayContext } from '../core/context.ts'
import { badRequest } from '../core/refusal.ts'
import { Authorizations, hasScope, personalScope } from './authorizations.ts'
import { Grants, nowS, rowIdOf, type Approvals } from './grants.ts'
import { Introspection, unlessRefused } from './introspection.ts'
import { createProvider, grantLifetimeS, mayRefresh, RESUME_COOKIE } from './provider.ts'
import type { Terms } from './provider.ts'
import { authenticateClient, parseForm, required } from './requests.ts'

export interface Answer {
  readonly status: number
  readonly headers?: OutgoingHttpHeaders
  readonly body: string | object
}

const refuse = (error: string, description: string): Answer => ({
  status: 400,
  body: { error, error_description: description },
})

const INVALID_GRANT = refuse(
  'invalid_grant',
  'the code or token is not valid, or its approval has ended',
)
const PASSED_FIELDS = ['grant_type', 'code', 'code_verifier', 'redirect_uri', 'refresh_token']

export class AuthorizationServer {
  readonly #context: GatewayContext
  readonly #approvals: Approvals
  readonly #grants: Grants
  readonly #terms = new AsyncLocalStorage<Terms>()
  #providerPromise: Promise<Provider> | undefined

  constructor(context: GatewayContext, approvals: Approvals) {
    this.#context = context
    this.#approvals = approvals
    this.#grants = context.service(Grants)
  }

  keys(): Promise<Answer> {
    return this.#callProvider('/jwks')
  }

  /**
   * Starts an authorization. SMART's scopes move to the parameter `smart_scope`, so that the
   * provider sees only `openid`. The scope `launch` is dropped if there is no launch.
   */
  authorize({ method, url, body }: FastifyRequest): Promise<Answer> {
    const text = method === 'POST' ? String(body ?? '') : url.replace(/^[^?]*/, '')
    const query = new URLSearchParams(text)
    const scopes = query.getAll('scope')
    const requested = (scopes[0] ?? '').split(/\s+/)
    const usableScopes = requested.filter((each) => each !== 'launch' || query.get('launch'))
    query.set('smart_scope', usableScopes.join(' '))
    // A repeated `scope` is left as it is, so that the provider refuses it.
    if (scopes.length < 2) query.set('scope', 'openid')
    if (!query.has('aud')) query.set('aud', query.get('resource') ?? '')
    return this.#callProvider(`/auth/authorize?${query}`)
  }

  /** Finishes an authorization when the browser is back from the portal, and redirects it. */
  resume({ params, query, headers }: FastifyRequest): Promise<Answer> {
    const { uid } = params as { uid: string }
    const { proof } = query as { proof?: unknown }
    const { pending } = this.#context.service(Authorizations)
    return this.#context.locks.run(`authorization ${uid}`, async () => {
      const { Interaction, Grant, Client } = await this.#provider()
      const { proofDigest, approved } = pending.get(uid) ?? {}
      const hasProof = proofDigest === digestOf(String(proof))
      const interaction = hasProof ? await Interaction.find(uid) : undefined
      if (!interaction) throw badRequest('this request has ended')
      const client = await Client.find(String(interaction.params['client_id']))
      if (!client?.redirectUriAllowed(String(interaction.params['redirect_uri'])))
        throw badRequest('the client or its redirect_uri is no longer registered')
      const launch = approved?.scope
        ? await this.#approvals.contextOf(approved.connection)
        : undefined
      // Access is denied unless the person approved some scope and her connection still exists.
      interaction.result = { error: 'access_denied' }
      if (approved && launch) {
        const grant = new Grant({ accountId: launch.sub, clientId: client.clientId })
        grant.jti = this.#grants.mint('Grant', approved.rowId)
        grant.exp = nowS() + grantLifetimeS(approved.scope)
        grant.addOIDCScope('openid')
        const consent = { grantId: await grant.save() }
        interaction.result = { login: { accountId: launch.sub }, consent }
      }
      await interaction.persist()
      // The provider resumes the request that the cookie names, so the browser gives only its signature.
      const signature = headers.cookie
        ?.split(/; */)
        .find((each) => each.startsWith(`${RESUME_COOKIE}.sig=`))
      const cookie = `${RESUME_COOKIE}=${uid}; ${signature ?? ''}`
      const answer = await this.#callProvider(`/auth/authorize/${uid}`, { cookie })
      pending.delete(uid)
      const isCookieRefused = answer.status === 400 && typeof answer.body !== 'string'
      if (!isCookieRefused) return answer
      if (approved)
        await this.#withGrantLock(approved.rowId, () => this.#grants.revoke(approved.rowId))
      throw badRequest('this request was started in another browser')
    })
  }

  /** Exchanges an authorization code or a refresh token for new tokens. */
  async exchange(request: FastifyRequest): Promise<Answer> {
    const form = parseForm(request)
    const isRefresh = form.get('grant_type') === 'refresh_token'
    const token = required(form, isRefresh ? 'refresh_token' : 'code')
    const found = await this.#grants.find(isRefresh ? 'RefreshToken' : 'AuthorizationCode', token)
    const row = found?.row
    const namesClient =
      request.headers.authorization ?? form.get('client_id') ?? form.get('client_assertion')
    // With an unknown token and no client named, there is nobody to authenticate.
    if (row === undefined && !namesClient) return INVALID_GRANT
    const clientOfRefreshToken = isRefresh ? row?.client : undefined
    const client = await authenticateClient(this.#context, request, clientOfRefreshToken)
    if (!client.redirectUris?.length)
      return refuse('unauthorized_client', 'this client has no redirect address')
    if (row?.client !== client.id) return INVALID_GRANT
    if (!isRefresh) required(form, 'redirect_uri')
    else if (!mayRefresh(personalScope(client, row.scope))) return INVALID_GRANT
    // Only a refresh may ask for fewer scopes. Otherwise the tokens get all that were approved.
    const refreshScope = isRefresh ? form.get('scope')?.trim() : undefined
    const requested = refreshScope || row.scope
    const approved = new ApplicationScopes(row.scope)
    if (requested.split(/\s+/).some((each) => approved.narrow(each) !== each))
      return refuse('invalid_scope', 'a refresh may ask only for scopes that were approved')
    // The ledger is asked first, so that an outage uses up no code and no refresh token.
    const introspection = new Introspection(this.#context, this.#approvals)
    const admitted = await introspection
      .ofRow(row, requested)
      .then(introspection.admit)
      .catch(unlessRefused)
    if (admitted === undefined) return INVALID_GRANT
    return this.#issueTokens(token, form, client.id, admitted.claims)
  }

  /** Lets the provider redeem a checked code or token, and adds SMART's fields to its response. */
  async #issueTokens(
    token: string,
    form: URLSearchParams,
    clientId: string,
    claims: Terms & { readonly patient?: string | undefined },
  ): Promise<Answer> {
    const fields = Object.fromEntries([...form].filter(([name]) => PASSED_FIELDS.includes(name)))
    const answer = await this.#withGrantLock(token, () =>
      this.#terms.run(claims, () =>
        this.#callProvider('/token', { form: { ...fields, client_id: clientId } }),
      ),
    )
    if (answer.status !== 200) return answer
    const { scope, patient } = claims
    const body = {
      ...(answer.body as object),
      scope,
      ...(patient !== undefined && { patient, need_patient_banner: true }),
      ...(!hasScope(scope, 'openid') && { id_token: undefined }),
    }
    return { status: 200, body }
  }

  async revoke(request: FastifyRequest): Promise<Answer> {
    const { id } = await authenticateClient(this.#context, request)
    const token = required(parseForm(request), 'token')
    return this.#withGrantLock(token, () =>
      this.#callProvider('/revoke', { form: { token, client_id: id } }),
    )
  }

  /**
   * Runs `task` under the grant's lock, because the provider reads and consumes a token in two
   * steps. Afterwards it ends the connection if the task has revoked the grant.
   */
  async #withGrantLock<T>(token: string, task: () => Promise<T>): Promise<T> {
    const result = await this.#context.locks.run(`grant ${rowIdOf(token)}`, task)
    this.#context.spawn('ending a connection', () => this.#grants.close(token, this.#approvals))
    return result
  }

  #provider(): Promise<Provider> {
    const terms = () => this.#terms.getStore()!
    this.#providerPromise ??= createProvider(this.#context, terms).catch((error: unknown) => {
      this.#providerPromise = undefined
      throw error
    })
    return this.#providerPromise
  }

  /**
   * Sends a request to the provider. No header of the caller or of a proxy reaches the provider, so
   * `fhir.url` decides its addresses.
   */
  async #callProvider(
    url: string,
    { form, cookie = '' }: { form?: Record<string, string>; cookie?: string } = {},
  ): Promise<Answer> {
    const { host, protocol } = new URL(this.#context.config.fhir!.url)
    const { statusCode, headers, body } = await inject((await this.#provider()).callback(), {
      url,
      ...(form && { method: 'POST', payload: String(new URLSearchParams(form)) }),
      headers: {
        host,
        cookie,
        'x-forwarded-proto': protocol.slice(0, -1),
        'content-type': 'application/x-www-form-urlencoded',
      },
    })
    if (String(headers['content-type']).includes('json'))
      return { status: statusCode, body: JSON.parse(body) as object }
    const passedHeaders = Object.entries(headers).filter(([name]) =>
      /^(?:location$|content-)/.test(name),
    )
    const cookies = [headers['set-cookie'] ?? []]
      .flat()
      .filter((each) => each.startsWith(RESUME_COOKIE))
    return {
      status: statusCode,
      headers: { ...Object.fromEntries(passedHeaders), 'set-cookie': cookies },
      body,
    }
  }
}
