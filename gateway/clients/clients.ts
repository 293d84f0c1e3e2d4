/**
 * The clients of the FHIR API: those of the configuration file, and those registered while the
 * gateway runs. An id names one client for ever, because its account and its consents follow from it.
 */
import type { FhirClient, FhirClientSettings } from '../../client/portal/clients.ts'
import { invalidConfig, type GatewayConfig } from '../config/config.ts'
import type { GatewayContext } from '../core/context.ts'
import { NO_PATIENTS } from '../core/lifetime.ts'
import type { Store } from '../core/store.ts'
import { settingsFault } from './addresses.ts'

/**
 * A client's settings in force. It is a public client if it has neither `keys` nor `secretDigest`.
 */
export type ClientConfig = FhirClientSettings &
  Omit<GatewayConfig['clients'][number], keyof FhirClientSettings> & {
    readonly readBack: boolean
    readonly endpoints: readonly string[]
    /** Set if it was registered at run time, and is not from the configuration file. */
    readonly isRegistered?: true
  }

const PROFILE_PREFIX = 'client '
const ENTRY_BYTES_MAX = 256 * 1024

export const profileIdOf = (id: string): string => PROFILE_PREFIX + id

/** Returns the client id in a profile's id, or undefined if the profile is not a client's. */
export const clientIdOf = ({ id }: { readonly id: string }): string | undefined =>
  id.startsWith(PROFILE_PREFIX) ? id.slice(PROFILE_PREFIX.length) : undefined

/** Names a registered client's space of FHIR ids. No configured `idSpace` can start with `@`. */
export const privateSpaceOf = (id: string): string => `@${id}`

export class Clients {
  readonly #context: GatewayContext
  readonly #active: Map<string, ClientConfig>
  readonly #registrations = new Map<string, FhirClient>()
  readonly #listeners: ((id: string) => Promise<unknown>)[] = []

  constructor(context: GatewayContext) {
    this.#context = context
    this.#active = new Map(context.config.clients.map((client) => [client.id, client]))
  }

  /** Loads the registered clients, and checks the configured ones. Throws `CONFIG_INVALID`. */
  async load(): Promise<void> {
    const store = await this.#store()
    for await (const [, entry] of store.entries()) if (entry !== 'configured') this.#apply(entry)
    for (const [at, client] of this.#context.config.clients.entries()) {
      const fault = settingsFault(client)
      if (fault) throw invalidConfig(`clients.${at}.${fault.field}`, fault.rule)
      if (this.#registrations.has(client.id))
        throw invalidConfig(`clients.${at}.id`, "is or was a registered client's; choose another")
      if (!(await this.wasConfigured(client.id))) await store.put(client.id, 'configured')
    }
  }

  /** Returns the same object until the client changes. */
  get(id: string): ClientConfig | undefined {
    return this.#active.get(id)
  }

  all(): ClientConfig[] {
    return [...this.#active.values()]
  }

  ofProfile(profile: { readonly id: string }): ClientConfig | undefined {
    const id = clientIdOf(profile)
    return id === undefined ? undefined : this.get(id)
  }

  /** The registered clients by id, removed ones included. */
  get registrations(): ReadonlyMap<string, FhirClient> {
    return this.#registrations
  }

  wasRemoved(profile: { readonly id: string }): boolean {
    const id = clientIdOf(profile)
    return id !== undefined && this.#registrations.get(id)?.state === 'removed'
  }

  async wasConfigured(id: string): Promise<boolean> {
    const store = await this.#store()
    return (await store.get(id)) === 'configured'
  }

  /** Calls `listener` after each change or removal is in force, and before it is acknowledged. */
  onChange(listener: (id: string) => Promise<unknown>): void {
    this.#listeners.push(listener)
  }

  /** Stores a registration, puts it in force, and waits for the listeners. */
  async put(entry: FhirClient): Promise<void> {
    const { id } = entry.settings
    const store = await this.#store()
    await store.put(id, entry)
    this.#apply(entry)
    await Promise.all(this.#listeners.map((listener) => listener(id)))
  }

  /** Puts a registration in force in memory. A removed client stays among the registrations. */
  #apply(entry: FhirClient): void {
    const { id, readBack = false, endpoints = [] } = entry.settings
    const client = { ...entry.settings, readBack, endpoints, idSpace: privateSpaceOf(id) }
    this.#registrations.set(id, entry)
    if (entry.state === 'removed') this.#active.delete(id)
    else this.#active.set(id, { ...client, isRegistered: true })
  }

  #store(): Promise<Store<FhirClient | 'configured'>> {
    return this.#context.store('clients', { ...NO_PATIENTS, bytesMax: ENTRY_BYTES_MAX })
  }
}
