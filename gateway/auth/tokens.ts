/** Issues access tokens to systems, and turns any bearer token into a grant. */
import { createHash } from 'node:crypto'
import { SignJWT, type JWTVerifyGetKey } from 'jose'
import { readText } from '../../host/yaml.ts'
import type { Purpose } from '../../primitives/calls/purposes.ts'
import { invalidConfig, type GatewayConfig } from '../config/config.ts'
import type { GatewayContext } from '../core/context.ts'
import { unauthenticated } from '../core/refusal.ts'
import type { Profile } from './accounts.ts'
import type { Grant } from './caller.ts'
import { issuerOf, keySetOf, verifyJwt } from './jwt.ts'
import { purposeOf, staffGrantOf } from './open-id.ts'
import { Scopes } from './scopes.ts'
import { StaffIds } from './staff-ids.ts'

export type ClientConfig = GatewayConfig['clients'][number]

export const TOKEN_LIFETIME_S = 300

export const profileOf = ({ id, name, role, readBack }: ClientConfig): Profile => ({
  id: `client ${id}`,
  kind: 'service',
  name,
  role,
  readBack,
})

const digestOf = (token: string): string => createHash('sha256').update(token).digest('hex')

export class Tokens {
  readonly #config: GatewayConfig
  /** The issuer and audience of this gateway's own tokens. */
  readonly #self: string
  readonly #secret: Uint8Array
  readonly #staffKeys: JWTVerifyGetKey | undefined
  readonly #staffIds: StaffIds
  /** By digest, so that the time of a lookup tells nothing about a token. */
  readonly #fixed = new Map<string, ClientConfig>()

  constructor(context: GatewayContext) {
    const { config, isDevelopment } = context
    this.#config = config
    this.#self = `${config.fhir?.url}/fhir`
    this.#secret = context.secret('access tokens')
    this.#staffKeys = config.openId && keySetOf(context, 'openId.keys', config.openId.keys)
    this.#staffIds = context.service(StaffIds)
    for (const [at, client] of config.clients.entries()) {
      if (config.clients.findIndex(({ id }) => id === client.id) !== at)
        throw invalidConfig(`clients.${at}.id`, 'must be unique')
      if (
        client.scopes
          .trim()
          .split(/\s+/)
          .some((each) => new Scopes(each).narrow(each) === '')
      )
        throw invalidConfig(`clients.${at}.scopes`, 'must be scopes such as system/Patient.rs')
      if (client.tokenFile === undefined) continue
      if (!isDevelopment)
        throw invalidConfig(`clients.${at}.tokenFile`, 'is only for development networks')
      this.#fixed.set(digestOf(readText(config.file(client.tokenFile)).trim()), client)
    }
  }

  issue(client: ClientConfig, scope: string, purpose: Purpose | undefined): Promise<string> {
    return new SignJWT({ scope, purpose_of_use: purpose })
      .setProtectedHeader({ alg: 'HS256', typ: 'at+jwt' })
      .setIssuer(this.#self)
      .setAudience(this.#self)
      .setSubject(client.id)
      .setExpirationTime(`${TOKEN_LIFETIME_S}s`)
      .sign(this.#secret)
  }

  /** `header` is the value of `Authorization`. Throws `GATEWAY_UNAUTHENTICATED`. */
  async verify(header: string | undefined): Promise<Grant> {
    const token = /^Bearer +(\S+)$/i.exec(header ?? '')?.[1]
    if (token === undefined) throw unauthenticated('the request needs a bearer token')
    const fixed = this.#fixed.get(digestOf(token))
    if (fixed !== undefined) return { profile: profileOf(fixed), scope: fixed.scopes }
    const { openId, clients } = this.#config
    const issuer = issuerOf(token)
    if (openId !== undefined && issuer === openId.issuer)
      return staffGrantOf(token, openId, { keys: this.#staffKeys!, ids: this.#staffIds })
    if (issuer !== this.#self)
      throw unauthenticated(
        "the token's issuer is not trusted here; its iss must equal openId.issuer",
      )
    const options = { algorithms: ['HS256'], audience: this.#self, clockTolerance: 0 }
    const claims = await verifyJwt(token, () => this.#secret, options)
    const client = clients.find(({ id }) => id === claims.sub)
    if (client === undefined) throw unauthenticated("the token's client is no longer registered")
    const scope = new Scopes(client.scopes).narrow(String(claims['scope']))
    return { profile: profileOf(client), scope, purpose: purposeOf(claims) }
  }

  /**
   * A stored grant under today's configuration. Undefined once its client has been removed, and for
   * staff, whose standing only a fresh token can show.
   */
  renewGrant(grant: Grant): Grant | undefined {
    const client = this.#config.clients.find((each) => profileOf(each).id === grant.profile.id)
    if (client === undefined) return undefined
    const scope = new Scopes(client.scopes).narrow(grant.scope)
    return { ...grant, profile: profileOf(client), scope }
  }
}
