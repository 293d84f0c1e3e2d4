/** The public keys with which each client's assertions are verified. */
import { createLocalJWKSet, type JWTVerifyGetKey } from 'jose'
import type { ClientConfig } from '../clients/clients.ts'
import { fetchPublic } from '../clients/public-fetch.ts'
import type { GatewayContext } from '../core/context.ts'
import { keySetOf } from './jwt.ts'
import { remoteKeySet } from './key-set.ts'

export class ClientKeys {
  readonly #context: GatewayContext
  /** A changed client is a new object, so its former keys go with the old one. */
  readonly #sets = new WeakMap<ClientConfig, JWTVerifyGetKey>()

  /** Throws `CONFIG_INVALID`. */
  constructor(context: GatewayContext) {
    this.#context = context
    for (const [at, client] of context.config.clients.entries()) {
      if (client.keys === undefined) continue
      this.#sets.set(client, keySetOf(context, `clients.${at}.keys`, client.keys))
    }
  }

  /** `client` is an object of `Clients`. Undefined if it has no keys. */
  of(client: ClientConfig): JWTVerifyGetKey | undefined {
    const { id, keys } = client
    if (keys === undefined || this.#sets.has(client)) return this.#sets.get(client)
    const warn = (cause: string): void =>
      this.#context.logger.warn({ client: id, cause }, 'a key set could not be fetched')
    const set =
      typeof keys === 'string'
        ? remoteKeySet(new URL(keys), warn, fetchPublic)
        : createLocalJWKSet(keys)
    this.#sets.set(client, set)
    return set
  }
}
