/**
 * Keeps aliases, which are the ids that callers chose. Each belongs to the caller's id space, so
 * two systems can both have a `Patient/1`. Those of release 0.2.0 have no space, and the callers of
 * that time still share them.
 *
 * The key `SPACE Type/alias` holds the server's id. `AliasLists` has the way back, for each chart.
 *
 * A prefix is the first half of a chart's account, which its records' ids end with. A memo is an
 * encrypted copy of an alias that is stored in the chart, from which alias-recovery.ts rebuilds
 * this store.
 */
import type { Caller } from '../auth/caller.ts'
import { callersOf } from '../auth/enrolled.ts'
import { clientIdOf, Clients, privateSpaceOf } from '../clients/clients.ts'
import { CachedStore } from '../core/cached-store.ts'
import type { GatewayContext } from '../core/context.ts'
import { NO_PATIENTS } from '../core/lifetime.ts'
import type { Store } from '../core/store.ts'
import { AliasLists, type AliasList, type AliasPage, type AliasStore } from './alias-lists.ts'
import { isFhirId, isLedgerId, prefixOf } from './ids.ts'

export interface Alias {
  readonly type: string
  readonly alias: string
  readonly id: string
  /** The record is served under the alias, but the alias does not lead to it. */
  readonly isOneWay?: boolean
}

/** An alias as it is sealed into a chart. Without `id`, it is that of the record with the memo. */
export type AliasMemo = [space: string, type: string, alias: string, isOneWay: boolean, id?: string]

type Asker = Pick<Caller, 'grant'>

const CHART_BYTES_MAX = 32 * 1024 * 1024
const WRITES_AT_ONCE = 16
const STAFF_SPACE = 'staff'

/** A client's id space has the client's id as its name, unless it was given another. */
const spaceOfClient = (client: { id: string; idSpace?: string | undefined }): string =>
  client.idSpace ?? client.id

export class Aliases {
  /**
   * The recovery needs the network, so an outage's instance does not wait for it. A caller is
   * admitted then only if no rollback is known, and an unknown id gets 503.
   */
  static readonly isPerOutage = true
  /**
   * Waits or throws while aliases may be missing. It gets the id that was not found, if any.
   * `AliasRecovery` sets it when it starts.
   */
  waitForRecovery: ((missingId?: string) => Promise<void>) | undefined
  readonly #context: GatewayContext
  /** A client's id → its account in hex, once it has one. */
  readonly #accounts = new Map<string, string>()
  readonly #lists = new AliasLists(() => this.#store())
  #cached: AliasStore | undefined
  #olderSpaces: Promise<readonly string[]> | undefined

  constructor(context: GatewayContext) {
    this.#context = context
  }

  /** Returns the caller's id space: its client's, or the one that all staff share. */
  spaceOf({ grant: { profile } }: Asker): string {
    const clients = this.#context.service(Clients)
    // A removed client's last request may still be running, and must not fall into the staff's
    // space.
    if (clients.wasRemoved(profile)) return privateSpaceOf(clientIdOf(profile)!)
    const client = clients.ofProfile(profile)
    return client === undefined ? STAFF_SPACE : spaceOfClient(client)
  }

  /**
   * Returns the key that seals aliases into charts. It is asynchronous, because the threads of an
   * import ask the main thread for it.
   */
  async memoKey(): Promise<Uint8Array> {
    return this.#context.secret('alias memos')
  }

  /** Stores aliases in the caller's space. They are on disk when this resolves. */
  setAll(caller: Asker, aliases: readonly Alias[]): Promise<void> {
    return this.setInSpace(this.spaceOf(caller), aliases)
  }

  /**
   * Picks the aliases that are not stored. An alias that leads to another record is left alone,
   * unless `hasLeft` says that it has moved out of that record's chart.
   */
  async missing<T extends Alias>(
    space: string,
    aliases: readonly T[],
    hasLeft: (prefix: string) => Promise<boolean>,
  ): Promise<T[]> {
    const store = await this.#store()
    const missing: T[] = []
    for (const [prefix, ofChart] of Map.groupBy(aliases, ({ type, id }) => prefixOf(type, id))) {
      const list = await this.#lists.read(prefix)
      for (const each of ofChart) {
        const { type, alias, id, isOneWay } = each
        // A one-way alias has no key of its own, so only the chart's list can lack it.
        const storedId = isOneWay ? id : await store.get(`${space} ${type}/${alias}`)
        const isListed = list.get(`${space} ${type}/${id}`) !== undefined
        let isMissing: boolean
        if (storedId === undefined) isMissing = true
        else if (storedId === id) isMissing = !isListed
        else isMissing = await hasLeft(prefixOf(type, storedId as string))
        if (isMissing) missing.push(each)
      }
    }
    return missing
  }

  /** Stores aliases in a space, except those that equal their ids. */
  async setInSpace(space: string, aliases: readonly Alias[]): Promise<void> {
    const store = await this.#store()
    const chosen = aliases.filter(({ alias, id }) => alias !== id)
    for (const [prefix, list] of Map.groupBy(chosen, ({ type, id }) => prefixOf(type, id))) {
      await this.#context.locks.run(`aliases ${prefix}`, async () => {
        // The chart's list comes first, because erasure finds the aliases through it.
        const added = list.map(({ type, alias, id }) => [`${space} ${type}/${id}`, alias])
        await this.#lists.add(prefix, Object.fromEntries(added))
        for (let at = 0; at < list.length; at += WRITES_AT_ONCE) {
          const twoWayBatch = list
            .slice(at, at + WRITES_AT_ONCE)
            .filter(({ isOneWay }) => !isOneWay)
          await Promise.all(
            twoWayBatch.map(({ type, alias, id }) => store.put(`${space} ${type}/${alias}`, id)),
          )
        }
      })
    }
  }

  /**
   * Returns the server's id in hex, or undefined if the text is neither the caller's alias nor in
   * the form of an id.
   */
  async resolve(caller: Asker, type: string, idOrAlias: string): Promise<string | undefined> {
    if (!isFhirId(idOrAlias)) return undefined
    const name = `${type}/${idOrAlias}`
    // A known alias waits for a rebuild too, because it may have moved since the copy.
    const isKnown = (await this.#findInOwnSpace(caller, name)) !== undefined
    await this.waitForRecovery?.(isKnown ? undefined : idOrAlias)
    const id = (await this.#findInOwnSpace(caller, name)) ?? (await this.#findShared(caller, name))
    if (id !== undefined) return id
    return isLedgerId(idOrAlias) ? idOrAlias : undefined
  }

  /** Whether `resolve` would find an alias without a space. */
  async isShared(caller: Asker, type: string, alias: string): Promise<boolean> {
    const name = `${type}/${alias}`
    return (
      (await this.#findShared(caller, name)) !== undefined &&
      !(await this.#findInOwnSpace(caller, name))
    )
  }

  /** Whether the alias exists in a space that the caller shares with nobody. */
  async isChosenBy(caller: Asker, type: string, alias: string): Promise<boolean> {
    const space = this.spaceOf(caller)
    if (space === STAFF_SPACE || caller.grant.connection !== undefined) return false
    const clients = this.#context.service(Clients).all()
    const [owner, other] = clients.filter((client) => spaceOfClient(client) === space)
    if (owner === undefined || other !== undefined) return false
    // A space that was given a name may hold the aliases of a client that has been removed, so it
    // counts as shared.
    if (space !== owner.id && space !== privateSpaceOf(owner.id)) return false
    return (await this.#findInOwnSpace(caller, `${type}/${alias}`)) !== undefined
  }

  /** Returns a function that gives the caller's alias of an id, and reads each chart's list once. */
  reader(caller: Asker): (type: string, id: string) => Promise<string | undefined> {
    const lists = new Map<string, Promise<AliasList>>()
    const space = this.spaceOf(caller)
    return async (type, id) => {
      const prefix = prefixOf(type, id)
      if (!lists.has(prefix)) lists.set(prefix, this.#listOf(prefix))
      const list = await lists.get(prefix)!
      const ownAlias = list.get(`${space} ${type}/${id}`)
      const sharedAlias = list.get(`${type}/${id}`)
      if (ownAlias !== undefined) return ownAlias
      if (sharedAlias === undefined || !isFhirId(sharedAlias)) return undefined
      // A shared alias is served only to the callers of release 0.2.0. Only a Patient's can be
      // hidden by one of the caller's own, so only that is checked.
      if (type === 'Patient')
        return (await this.isShared(caller, type, sharedAlias)) ? sharedAlias : undefined
      return (await this.olderSpaces()).includes(space) ? sharedAlias : undefined
    }
  }

  /**
   * Maps each `Type/id` of a chart to the aliases by which `writer` may have cited it. The aliases
   * of all spaces count unless the writer is a present client. Both arguments are accounts in hex.
   */
  async ofChart(account: string, writer?: string): Promise<ReadonlyMap<string, readonly string[]>> {
    const all = (await this.#listOf(prefixOf('Patient', account))).all()
    const space = all.length === 0 ? undefined : await this.#spaceOfClient(writer)
    const seesSharedAliases = space !== undefined && (await this.olderSpaces()).includes(space)
    // A name is `SPACE Type/id`, or `Type/id` for a shared alias of release 0.2.0.
    const isInSpace = (name: string): boolean =>
      name.includes(' ') ? name.startsWith(`${space} `) : seesSharedAliases
    const list = space === undefined ? all : all.filter(([name]) => isInSpace(name))
    const byName = Map.groupBy(list, ([name]) => name.slice(name.indexOf(' ') + 1))
    return new Map([...byName].map(([name, each]) => [name, each.map(([, alias]) => alias)]))
  }

  /** The spaces that were configured when a release with id spaces first ran here. */
  olderSpaces(): Promise<readonly string[]> {
    const read = async (): Promise<readonly string[]> => {
      const store = await this.#context.store<readonly string[]>('id-spaces', NO_PATIENTS)
      const storedSpaces = await store.get('older')
      if (storedSpaces !== undefined) return storedSpaces
      const spaces = [STAFF_SPACE, ...this.#context.config.clients.map(spaceOfClient)]
      await store.put('older', spaces)
      return spaces
    }
    this.#olderSpaces ??= read().catch((error: unknown) => {
      this.#olderSpaces = undefined
      throw error
    })
    return this.#olderSpaces
  }

  /**
   * Deletes an erased chart's aliases. An alias may be a patient number, so it must not outlive the
   * chart.
   */
  async #dropChart(prefix: string): Promise<void> {
    const store = await this.#store()
    await this.#context.locks.run(`aliases ${prefix}`, async () => {
      for (const [name, alias] of (await this.#lists.read(prefix)).all()) {
        const [type, id] = name.split('/')
        if ((await store.get(`${type}/${alias}`)) === id) await store.delete(`${type}/${alias}`)
      }
      await this.#lists.delete(prefix)
    })
  }

  async #listOf(prefix: string): Promise<AliasList> {
    await this.waitForRecovery?.()
    return this.#lists.read(prefix)
  }

  /** Finds the id space of the present client that has this account, and caches the accounts. */
  async #spaceOfClient(account: string | undefined): Promise<string | undefined> {
    if (account === undefined) return undefined
    const callers = await callersOf(this.#context)
    for (const { id, idSpace } of this.#context.service(Clients).all()) {
      const clientAccount = this.#accounts.get(id) ?? (await callers.get(`client ${id}`))?.account
      if (clientAccount) this.#accounts.set(id, clientAccount)
      if (clientAccount === account) return spaceOfClient({ id, idSpace })
    }
    return undefined
  }

  async #findInOwnSpace(caller: Asker, name: string): Promise<string | undefined> {
    const store = await this.#store()
    return (await store.get(`${this.spaceOf(caller)} ${name}`)) as string | undefined
  }

  async #findShared(caller: Asker, name: string): Promise<string | undefined> {
    if (!(await this.olderSpaces()).includes(this.spaceOf(caller))) return undefined
    const store = await this.#store()
    return (await store.get(name)) as string | undefined
  }

  async #store(): Promise<AliasStore> {
    const files = await this.files()
    this.#cached ??= new CachedStore(files)
    return this.#cached
  }

  /** Opens the store without its cache. The erasure of a patient drops her chart's aliases. */
  files(): Promise<Store<string | AliasPage>> {
    return this.#context.store('aliases', {
      bytesMax: CHART_BYTES_MAX,
      patientsOf: { keyOf: (patient) => prefixOf('Patient', patient) },
      remove: (prefix) => this.#dropChart(prefix),
    })
  }
}
