/** What every part of the gateway shares: the institution, its stores, and background work. */
import type { Account } from '../../client/account.ts'
import { createClient, type Client } from '../../client/create-client.ts'
import { failureOf } from '../../client/failed-call.ts'
import { Tasks } from '../../host/tasks.ts'
import type { Institution } from '../../institution/core/institution.ts'
import type { Logger } from '../../primitives/ports.ts'
import type { GatewayConfig } from '../config/config.ts'
import { deriveSecret } from '../database/key.ts'
import type { Term } from '../database/lease.ts'
import { folderStorage, type Storage, type Table } from '../database/storage.ts'
import type { Lifetime } from './lifetime.ts'
import { WatchedLocks } from './locks.ts'
import { StoreSweep } from './store-sweep.ts'
import { Store, type Migration } from './store.ts'

export interface ContextParts {
  readonly institution: Institution
  /** The URL of the institution's own node. */
  readonly rpc: string
  readonly masterKey: Uint8Array
  readonly logger: Logger
  /** `storage` and `term` are set only if the gateway uses a database. */
  readonly storage?: Storage
  readonly term?: Term
}

export interface StoreTerms<T> extends Lifetime<T> {
  /** The size limit for the JSON of a key and its value. */
  readonly bytesMax?: number
  readonly migrations?: readonly Migration[]
}

export { deriveSecret }

export class GatewayContext extends Tasks {
  readonly config: GatewayConfig
  readonly institution: Institution
  readonly rpc: string
  /** For work that must not overlap, such as the enrolment of patients. */
  readonly locks = new WatchedLocks()
  /**
   * The lease, if another gateway can take over. Require it just before an effect outside the
   * network.
   */
  readonly term: Term | undefined
  /** Wraps the table of each store that is opened from now on. */
  watchTable: ((name: string, table: Table) => Table) | undefined
  /** The sweep of each open store, by the store's name. */
  readonly sweeps = new Map<string, StoreSweep<unknown>>()
  readonly #storage: Storage | undefined
  readonly #masterKey: Uint8Array
  readonly #shared = new Map<unknown, unknown>()

  constructor(config: GatewayConfig, parts: ContextParts) {
    super(parts.logger, { signal: parts.term?.signal, fieldsOf: failureOf })
    const { institution, rpc, masterKey } = parts
    this.term = parts.term
    this.#storage = parts.storage
    this.config = config
    this.institution = institution
    this.rpc = rpc
    this.#masterKey = masterKey
  }

  get storage(): Storage {
    return this.#storage ?? folderStorage(this.config.file(this.config.dataDir))
  }

  get isDevelopment(): boolean {
    return this.institution.client.chain.genesis.kind === 'development'
  }

  /** 32 bytes that depend only on the gateway's key file and `label`. */
  secret(label: string): Uint8Array {
    return deriveSecret(this.#masterKey, label)
  }

  /** Opens the store `name`, once. The first call's terms apply. */
  store<T>(name: string, terms: StoreTerms<T>): Promise<Store<T>> {
    return this.#once(`store ${name}`, async () => {
      const { storage, watchTable, signal } = this
      const { bytesMax: valueBytesMax, migrations, ...lifetime } = { ...terms }
      const options = { directory: name, storage, watchTable, valueBytesMax, migrations }
      const store = await Store.open<T>(options, this.secret(`store ${name}`))
      this.sweeps.set(name, new StoreSweep(lifetime, store, signal) as StoreSweep<unknown>)
      return store
    })
  }

  /**
   * Lets stores open in the background. Only open stores are swept for expired and erased values,
   * so a feature passes those with a lifetime when it starts.
   */
  keepSwept(...stores: Promise<unknown>[]): void {
    for (const store of stores)
      this.spawn('opening a store', async () => {
        await store
      })
  }

  /** The one instance of a service that several parts use. */
  service<T>(Service: new (context: GatewayContext) => T): T {
    return this.#once(Service, () => new Service(this))
  }

  clientOf(account: Account): Client {
    const { transport, chain } = this.institution.client
    return createClient({ transport, chain, account })
  }

  #once<T>(key: unknown, make: () => T): T {
    if (!this.#shared.has(key)) this.#shared.set(key, make())
    return this.#shared.get(key) as T
  }
}
