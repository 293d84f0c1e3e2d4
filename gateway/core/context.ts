/** What every part of the gateway shares: the institution, its stores, and background work. */
import type { Account } from '../../client/account.ts'
import { createClient, type Client } from '../../client/create-client.ts'
import { failureOf } from '../../client/failed-call.ts'
import { duringOutage } from '../../client/outage/client.ts'
import type { OutageReading as OpenOutage } from '../../client/outage/marks.ts'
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
  /** Set only by `inOutage`. */
  readonly derived?: { readonly parent: GatewayContext; readonly outage: OpenOutage }
}

type ServiceClass<T> = (new (context: GatewayContext) => T) & {
  /** An outage's context has its own instance, because the shared one would wait for the network. */
  readonly isPerOutage?: boolean
}

export interface StoreTerms<T> extends Lifetime<T> {
  /** The size limit for the JSON of a key and its value. */
  readonly bytesMax?: number
  readonly migrations?: readonly Migration[]
}

export { deriveSecret, type OpenOutage }

export class GatewayContext extends Tasks {
  readonly config: GatewayConfig
  readonly institution: Institution
  readonly rpc: string
  /** For work that must not overlap, such as the enrolment of patients. */
  readonly locks: WatchedLocks
  /**
   * The lease, if another gateway can take over. Require it just before an effect outside the
   * network.
   */
  readonly term: Term | undefined
  /** Wraps the table of each store that is opened from now on. */
  watchTable: ((name: string, table: Table) => Table) | undefined
  /** The sweep of each open store, by the store's name. */
  readonly sweeps = new Map<string, StoreSweep<unknown>>()
  /** Set in the context of the requests that are served in an outage (see outage-reading.ts). */
  readonly outage: OpenOutage | undefined
  readonly #parent: GatewayContext | undefined
  readonly #storage: Storage | undefined
  readonly #masterKey: Uint8Array
  readonly #shared = new Map<unknown, unknown>()

  constructor(config: GatewayConfig, parts: ContextParts) {
    const { institution, rpc, masterKey, derived } = parts
    super(parts.logger, { signal: (derived?.parent ?? parts.term)?.signal, fieldsOf: failureOf })
    this.outage = derived?.outage
    this.#parent = derived?.parent
    this.locks = derived?.parent.locks ?? new WatchedLocks()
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
    if (this.#parent) return this.#parent.store(name, terms)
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
  service<T>(Service: ServiceClass<T>): T {
    if (this.#parent && !Service.isPerOutage) return this.#parent.service(Service)
    return this.#once(Service, () => new Service(this))
  }

  clientOf(account: Account): Client {
    const { transport, chain } = this.institution.client
    const client = createClient({ transport, chain, account })
    return this.outage ? duringOutage(client, this.outage) : client
  }

  /**
   * Makes the context for the requests of an outage. Its clients ask only the own node, and read
   * charts through the custodian's journal. It shares this context's stores and services.
   */
  inOutage(outage: OpenOutage): GatewayContext {
    const { config, institution, rpc, logger, term, storage } = this
    return new GatewayContext(config, {
      institution: { ...institution, client: duringOutage(institution.client, outage) },
      rpc,
      masterKey: this.#masterKey,
      logger,
      storage,
      ...(term && { term }),
      derived: { parent: this, outage },
    })
  }

  #once<T>(key: unknown, make: () => T): T {
    if (!this.#shared.has(key)) this.#shared.set(key, make())
    return this.#shared.get(key) as T
  }
}
