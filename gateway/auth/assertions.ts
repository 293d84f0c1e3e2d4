/** Authenticates a client by a JWT that it signed (`private_key_jwt`). */
import { KeyObject, type webcrypto } from 'node:crypto'
import { decodeProtectedHeader, type JWTPayload, type JWTVerifyGetKey } from 'jose'
import { Clients, type ClientConfig } from '../clients/clients.ts'
import type { GatewayContext } from '../core/context.ts'
import { NO_PATIENTS } from '../core/lifetime.ts'
import { unauthenticated } from '../core/refusal.ts'
import type { Store } from '../core/store.ts'
import { ClientKeys } from './client-keys.ts'
import { CLOCK_TOLERANCE_S, readUnverifiedIssuer, isUrl, verifyJwt } from './jwt.ts'
import { NewKeys } from './new-keys.ts'

const ASSERTION_TYPE = 'urn:ietf:params:oauth:client-assertion-type:jwt-bearer'
const ASSERTION_LIFETIME_S = 300

export class Assertions {
  readonly #clients: Clients
  readonly #keys: ClientKeys
  readonly #newKeys: NewKeys
  /** The expiry of each used assertion, by client and `jti`. A restart thus allows no replay. */
  readonly used: () => Promise<Store<number>>

  constructor(context: GatewayContext) {
    this.#clients = context.service(Clients)
    this.#keys = context.service(ClientKeys)
    this.#newKeys = context.service(NewKeys)
    this.used = () => context.store('assertions', { ...NO_PATIENTS, expiresAt: (endMs) => endMs })
  }

  /** Checks the form's assertion, uses it up, and returns its client. Throws unless it is valid. */
  async verify(
    form: URLSearchParams,
    audience: string | string[],
  ): Promise<{ client: ClientConfig; claims: JWTPayload }> {
    const assertion = form.get('client_assertion')
    if (form.get('client_assertion_type') !== ASSERTION_TYPE || assertion === null)
      throw unauthenticated(`the request needs a client_assertion of the type ${ASSERTION_TYPE}`)
    const issuer = readUnverifiedIssuer(assertion)
    const client = typeof issuer === 'string' ? this.#clients.get(issuer) : undefined
    const keys = client && this.#keys.of(client)
    if (client === undefined || keys === undefined)
      throw unauthenticated("the assertion's iss is no registered client")
    if (form.getAll('client_id').some((id) => id !== client.id))
      throw unauthenticated("client_id must be the assertion's iss")
    const expected = { subject: client.id, audience, requiredClaims: ['exp', 'jti'] }
    let signingKey: unknown
    const findAndRememberKey: JWTVerifyGetKey = async (header, token) => {
      const key = await keys(header, token)
      signingKey = key
      return key
    }
    const claims = await verifyJwt(assertion, findAndRememberKey, expected)
    const { jku } = decodeProtectedHeader(assertion)
    if (jku !== undefined && (jku !== client.keys || !isUrl(jku)))
      throw unauthenticated("the assertion's jku is not the registered URL of the client's keys")
    if (claims.exp! > Date.now() / 1000 + ASSERTION_LIFETIME_S + CLOCK_TOLERANCE_S)
      throw unauthenticated('the assertion must expire within five minutes')
    await this.#recordUseOrRefuseReplay(client, claims)
    await this.#newKeys.report(client, KeyObject.from(signingKey as webcrypto.CryptoKey))
    return { client, claims }
  }

  /** Records the assertion as used, and throws if it was used before. */
  async #recordUseOrRefuseReplay(client: ClientConfig, claims: JWTPayload): Promise<void> {
    const used = await this.used()
    const key = JSON.stringify([client.id, claims.jti])
    await used.exclusive(key, async () => {
      if ((await used.get(key)) !== undefined)
        throw unauthenticated('the assertion has been used before; give each a new jti')
      await used.put(key, (claims.exp! + CLOCK_TOLERANCE_S + 1) * 1000)
    })
  }
}
