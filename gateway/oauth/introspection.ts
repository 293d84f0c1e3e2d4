/** Says whether a token holds at this moment, and what it allows: to the FHIR API, and by RFC 7662. */
import type { FastifyRequest } from 'fastify'
import { CallerAccounts } from '../auth/accounts.ts'
import { callerOf, type Grant } from '../auth/caller.ts'
import { profileOf, Tokens } from '../auth/tokens.ts'
import { Clients, type ClientConfig } from '../clients/clients.ts'
import type { GatewayContext } from '../core/context.ts'
import { Refusal, unauthenticated } from '../core/refusal.ts'
import { hasScope, personalScope } from './authorizations.ts'
import { issuerUrlOf } from './discovery.ts'
import { Grants, nowS, type Approvals, type GrantRow } from './grants.ts'
import { authenticateClient, parseForm, required } from './requests.ts'

interface ActiveToken {
  readonly client: ClientConfig
  readonly grant: Grant
  readonly claims: {
    readonly scope: string
    readonly sub?: string
    readonly patient?: string | undefined
    readonly fhirUser?: string | undefined
    readonly iat?: number | undefined
    readonly exp?: number | undefined
  }
}

/**
 * Turns a 401 or 403 into undefined. Other errors pass, so an outage does not look like an expiry.
 */
export function unlessRefused(error: unknown): undefined {
  if (error instanceof Refusal && [401, 403].includes(error.status)) return undefined
  throw error
}

export class Introspection {
  readonly #context: GatewayContext
  readonly #approvals: Approvals

  constructor(context: GatewayContext, approvals: Approvals) {
    this.#context = context
    this.#approvals = approvals
  }

  /**
   * Narrows `requestedScope` by the present registration and consent. Undefined if the grant has
   * ended.
   */
  async ofRow(row: GrantRow, requestedScope: string): Promise<ActiveToken | undefined> {
    const client = this.#context.service(Clients).get(row.client)
    if (!client?.redirectUris?.length) return undefined
    const scope = personalScope(client, requestedScope)
    const grant = await this.#approvals.grantOf(row.connection, scope)
    if (grant === undefined) return undefined
    const launch = await this.#approvals.contextOf(row.connection)
    if (launch === undefined) return undefined
    const fhirUser = `${issuerUrlOf(this.#context)}/${launch.fhirUser}`
    const namesUser = hasScope(scope, 'fhirUser') || hasScope(scope, 'profile')
    const userClaim = namesUser ? { fhirUser } : {}
    return {
      client,
      grant,
      claims: { scope, sub: launch.sub, patient: launch.patient, ...userClaim },
    }
  }

  /** Describes an application's token, or returns undefined unless it is active. */
  async ofToken(kind: string, token: string): Promise<ActiveToken | undefined> {
    const found = await this.#context.service(Grants).find(kind, token)
    if (found === undefined) return undefined
    const { iat, exp, consumed, extra } = found.payload
    if (consumed || exp! <= nowS()) return undefined
    // A token with a scope of its own is limited to that. Any other has all that was approved.
    const tokenScope = String(extra?.['scope'] ?? found.row.scope)
    const active = await this.ofRow(found.row, tokenScope)
    if (active === undefined) return undefined
    return { ...active, claims: { ...active.claims, iat, exp } }
  }

  /** Throws if the account that reads is suspended or has lost its role, as the FHIR API would. */
  readonly admit = async (active: ActiveToken | undefined): Promise<ActiveToken | undefined> => {
    if (active) await this.#context.service(CallerAccounts).admit(active.grant.profile)
    return active
  }

  /**
   * Answers the introspection endpoint. A client learns of its own tokens. A system, as a resource
   * server, learns of any access token.
   */
  async answer(request: FastifyRequest): Promise<object> {
    const asker = await this.#identifyAsker(request)
    if (asker === undefined) throw unauthenticated('the bearer token is not valid')
    const isSystem = !asker.redirectUris?.length
    // This throws if the system's account is shut out on the ledger.
    if (isSystem) await callerOf(this.#context, { profile: profileOf(asker), scope: '' })
    const token = required(parseForm(request), 'token')
    const accessToken = await this.#ofAccessToken(token).catch(unlessRefused)
    const found =
      accessToken ??
      (await this.ofToken('RefreshToken', token).then(this.admit).catch(unlessRefused))
    if (!found) return { active: false }
    const mayKnow = found.client.id === asker.id || (isSystem && accessToken !== undefined)
    if (!mayKnow) return { active: false }
    const iss = issuerUrlOf(this.#context)
    const accessTokenFields = accessToken && { token_type: 'Bearer', aud: iss }
    return { active: true, client_id: found.client.id, iss, ...accessTokenFields, ...found.claims }
  }

  /**
   * Finds who asks: it shows an access token of its own, or authenticates as at the token endpoint.
   */
  async #identifyAsker(request: FastifyRequest): Promise<ClientConfig | undefined> {
    const bearer = /^Bearer +(\S+)$/i.exec(request.headers.authorization ?? '')?.[1]
    if (bearer === undefined || parseForm(request).has('client_assertion'))
      return authenticateClient(this.#context, request)
    return (await this.#ofAccessToken(bearer))?.client
  }

  /**
   * Describes an application's or else a system's access token. Throws if its holder is refused.
   */
  async #ofAccessToken(token: string): Promise<ActiveToken | undefined> {
    const found = await this.ofToken('AccessToken', token)
    if (found !== undefined) return this.admit(found)
    const { client, grant, exp } = await this.#context.service(Tokens).ofSystem(token)
    await callerOf(this.#context, grant)
    return { client, grant, claims: { scope: grant.scope, exp } }
  }
}
