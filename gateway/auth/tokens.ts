/** Issues access tokens to systems, and turns any bearer token into a grant. */
import { createHash } from 'node:crypto'
import { SignJWT, type JWTVerifyGetKey } from 'jose'
import { readText } from '../../host/yaml.ts'
import type { Purpose } from '../../primitives/calls/purposes.ts'
import { Clients, profileIdOf, type ClientConfig } from '../clients/clients.ts'
import { invalidConfig, type GatewayConfig } from '../config/config.ts'
import type { GatewayContext } from '../core/context.ts'
import { unauthenticated } from '../core/refusal.ts'
import type { Profile } from './accounts.ts'
import type { Grant } from './caller.ts'
import { readUnverifiedIssuer, loadKeySet, verifyJwt } from './jwt.ts'
import { purposeOf, verifyStaffToken } from './open-id.ts'
import { ApplicationScopes, Scopes } from './scopes.ts'
import { StaffIds } from './staff-ids.ts'

export const TOKEN_LIFETIME_S = 300
/** These match whole words in a list of scopes. */
const SYSTEM_SCOPES = /(?<!\S)system\/\S+/g
const SYSTEM_OR_USER_SCOPES = /(?<!\S)(?:system|user)\/\S+/g

export const profileOf = ({ id, name, role, readBack }: ClientConfig): Profile => ({
  id: profileIdOf(id),
  kind: 'service',
  name,
  role,
  readBack,
})

/**
 * The part of `scope` that a client gets without a person. A system in the configuration file may
 * spell its scopes with `user/`. For any other client, those need an approval.
 */
export function systemScope(client: ClientConfig, scope: string): string {
  const maySpellAsUser = !client.isRegistered && client.redirectUris === undefined
  const level = maySpellAsUser ? SYSTEM_OR_USER_SCOPES : SYSTEM_SCOPES
  const systemScopesIn = (text: string): string => text.match(level)?.join(' ') ?? ''
  return new Scopes(systemScopesIn(client.scopes)).narrow(systemScopesIn(scope))
}

const systemGrant = (client: ClientConfig, scope: string): Grant => ({
  profile: profileOf(client),
  scope: systemScope(client, scope),
})

/** Hashes a secret. Secrets are compared by digest, so a comparison's timing reveals nothing. */
export const digestOf = (token: string): string => createHash('sha256').update(token).digest('hex')

export class Tokens {
  /**
   * Resolves a live token of an application, or gives undefined. The authorization server sets it.
   */
  ofApplication: ((token: string) => Promise<Grant | undefined>) | undefined
  readonly #clients: Clients
  readonly #config: GatewayConfig
  /** The issuer and audience of this gateway's own tokens. */
  readonly #ownIssuer: string
  readonly #secret: Uint8Array
  readonly #staffKeys: JWTVerifyGetKey | undefined
  readonly #staffIds: StaffIds
  /** The clients with a fixed development token, by that token's digest. */
  readonly #clientsByFixedToken = new Map<string, ClientConfig>()

  constructor(context: GatewayContext) {
    const { config, isDevelopment } = context
    this.#config = config
    this.#clients = context.service(Clients)
    this.#ownIssuer = `${config.fhir?.url}/fhir`
    this.#secret = context.secret('access tokens')
    this.#staffKeys = config.openId && loadKeySet(context, 'openId.keys', config.openId.keys)
    this.#staffIds = context.service(StaffIds)
    for (const [at, client] of config.clients.entries()) {
      if (config.clients.findIndex(({ id }) => id === client.id) !== at)
        throw invalidConfig(`clients.${at}.id`, 'must be unique')
      const scopes = client.scopes.trim().split(/\s+/)
      if (scopes.some((each) => new ApplicationScopes(each).narrow(each) === ''))
        throw invalidConfig(`clients.${at}.scopes`, 'must be scopes such as system/Patient.rs')
      if (client.tokenFile === undefined) continue
      if (!isDevelopment)
        throw invalidConfig(`clients.${at}.tokenFile`, 'is only for development networks')
      this.#clientsByFixedToken.set(
        digestOf(readText(config.file(client.tokenFile)).trim()),
        client,
      )
    }
  }

  issue(client: ClientConfig, scope: string, purpose: Purpose | undefined): Promise<string> {
    return new SignJWT({ scope, purpose_of_use: purpose })
      .setProtectedHeader({ alg: 'HS256', typ: 'at+jwt' })
      .setIssuer(this.#ownIssuer)
      .setAudience(this.#ownIssuer)
      .setSubject(client.id)
      .setExpirationTime(`${TOKEN_LIFETIME_S}s`)
      .sign(this.#secret)
  }

  /**
   * Returns the grant behind an `Authorization` header, or throws `GATEWAY_UNAUTHENTICATED`. The
   * token is tried as an application's, then as the identity provider's for staff, and then as a
   * system's.
   */
  async verify(header: string | undefined): Promise<Grant> {
    const token = /^Bearer +(\S+)$/i.exec(header ?? '')?.[1]
    if (token === undefined) throw unauthenticated('the request needs a bearer token')
    const approved = await this.ofApplication?.(token)
    if (approved !== undefined) return approved
    const { openId } = this.#config
    const isFixedToken = this.#clientsByFixedToken.has(digestOf(token))
    if (openId && !isFixedToken && readUnverifiedIssuer(token) === openId.issuer)
      return verifyStaffToken(token, openId, { keys: this.#staffKeys!, ids: this.#staffIds })
    return (await this.ofSystem(token)).grant
  }

  /** Verifies a system's token, or throws `GATEWAY_UNAUTHENTICATED`. A fixed token has no `exp`. */
  async ofSystem(token: string): Promise<{ client: ClientConfig; grant: Grant; exp?: number }> {
    const fixed = this.#clientsByFixedToken.get(digestOf(token))
    if (fixed !== undefined) return { client: fixed, grant: systemGrant(fixed, fixed.scopes) }
    if (readUnverifiedIssuer(token) !== this.#ownIssuer)
      throw unauthenticated(
        "the token's issuer is not trusted here; its iss must equal openId.issuer",
      )
    const options = { algorithms: ['HS256'], audience: this.#ownIssuer, clockTolerance: 0 }
    const claims = await verifyJwt(token, () => this.#secret, options)
    const client = this.#clients.get(claims.sub!)
    if (client === undefined) throw unauthenticated("the token's client is no longer registered")
    const grant = { ...systemGrant(client, String(claims['scope'])), purpose: purposeOf(claims) }
    return { client, grant, exp: claims.exp! }
  }

  /**
   * A stored grant under today's registration. Undefined once its client has been removed, and for
   * staff and applications, whose standing only a fresh token can show.
   */
  renewGrant(grant: Grant): Grant | undefined {
    const client = this.#clients.ofProfile(grant.profile)
    if (client === undefined || grant.connection !== undefined) return undefined
    return { ...grant, ...systemGrant(client, grant.scope) }
  }
}
