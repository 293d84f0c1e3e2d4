/** The public keys with which each client's assertions are verified. */
import { createLocalJWKSet, type JWTVerifyGetKey } from 'jose'
import type { ClientConfig } from '../clients/clients.ts'
import { fetchPublic } from '../clients/public-fetch.ts'
import type { GatewayContext } from '../core/context.ts'
import { loadKeySet } from './jwt.ts'
import { remoteKeySet } from './key-set.ts'

export class ClientKeys {
  readonly #context: GatewayContext
  /** The key set of each client. A changed client is a new object, so it gets a new set. */
  readonly #sets = new WeakMap<ClientConfig, JWTVerifyGetKey>()

  /** Loads the keys of the configured clients, or throws `CONFIG_INVALID`. */
  constructor(context: GatewayContext) {
    this.#context = context
    for (const [at, client] of context.config.clients.entries()) {
      if (client.keys === undefined) continue
      this.#sets.set(client, loadKeySet(context, `clients.${at}.keys`, client.keys))
    }
  }

  /** Returns a client's key set, if it has keys. Pass the very object that `Clients` returned. */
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
