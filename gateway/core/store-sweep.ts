/**
 * Deletes what has expired or been erased from one store, as its `Lifetime` declares. It reads the
 * store once after a start, hears of every write, and keeps each value's patients and expiry in
 * memory. So a sweep opens only the values that are due.
 *
 * A value is compared with all erasures, and not only with new ones. That covers restored data, and
 * a request that began before an erasure and writes after it.
 */
import { isDeepStrictEqual } from 'node:util'
import type { Ended, Lifetime } from './lifetime.ts'
import type { Store } from './store.ts'

const RESCAN_PAUSE_MS = 60_000

export interface Erased extends Omit<Ended, 'hasTime'> {
  /** The chart of each erasure, in order. It only grows, until another array replaces it. */
  readonly charts: readonly string[]
}

export class StoreSweep<T> {
  readonly lifetime: Lifetime<T>
  readonly #store: Store<T>
  readonly #signal: AbortSignal
  readonly #patientsByKey = new Map<string, readonly string[]>()
  readonly #expiryByKey = new Map<string, number>()
  /** For a store with `keyOf`: the key of each erased patient → her account. */
  readonly #erasedKeys = new Map<string, string>()
  /** The keys that have yet to be compared with the erasures. */
  readonly #uncheckedKeys = new Set<string>()
  /** How far `erase` has got in which list of erasures. */
  #processed: { readonly charts: readonly string[]; readonly count: number } | undefined
  /**
   * The earliest time for reading the store. Infinite once that is done, or if it is not needed.
   */
  #scanAtMs: number

  constructor(lifetime: Lifetime<T>, store: Store<T>, signal: AbortSignal) {
    this.lifetime = lifetime
    this.#store = store
    this.#signal = signal
    // Only a store whose values name their patients, or expire, has anything to index.
    const needsIndex = typeof lifetime.patientsOf === 'function' || lifetime.expiresAt !== undefined
    this.#scanAtMs = needsIndex ? 0 : Infinity
    store.onChange = (key, value) => this.#index(key, value)
  }

  get patients(): string[] {
    return [...new Set([...this.#patientsByKey.values()].flat())]
  }

  /** Reads the store, unless that is done. A damaged value must not keep the others from ending. */
  async scan(onDamaged: () => void): Promise<void> {
    if (performance.now() < this.#scanAtMs) return
    this.#scanAtMs = performance.now() + RESCAN_PAUSE_MS
    for await (const [key, value] of this.#store.entries(onDamaged)) {
      this.#signal.throwIfAborted()
      // A write since the start is at least as new as this value, so a key in the index stays.
      if (!this.#patientsByKey.has(key) && !this.#expiryByKey.has(key)) this.#index(key, value)
    }
    this.#scanAtMs = Infinity
  }

  /**
   * Removes the data of erased patients and records. The patients in `closed` count as erased too.
   */
  async erase(erased: Erased, closed: ReadonlySet<string> = new Set()): Promise<void> {
    const { patientsOf } = this.lifetime
    const { charts } = erased
    // Another array means that the list was read anew, so all of it counts as new.
    const processedCount = this.#processed?.charts === charts ? this.#processed.count : 0
    const newlyErased = charts.slice(processedCount)
    this.#processed = { charts, count: charts.length }
    // Find the keys that the new erasures concern: by `keyOf` if the store has it, and otherwise in
    // the index of patients.
    if (typeof patientsOf === 'object') {
      for (const patient of newlyErased.filter(erased.hasPatient)) {
        this.#erasedKeys.set(patientsOf.keyOf(patient), patient)
        this.#uncheckedKeys.add(patientsOf.keyOf(patient))
      }
    } else if (newlyErased.length + closed.size > 0) {
      const changed = new Set([...newlyErased, ...closed])
      for (const [key, patients] of this.#patientsByKey)
        if (patients.some((patient) => changed.has(patient))) this.#uncheckedKeys.add(key)
    }
    const hasAnyErasure = (patient: string): boolean =>
      closed.has(patient) || erased.erasedAtMs(patient) > 0
    const dueKeys = [...this.#uncheckedKeys].filter((key) =>
      this.#patientsAt(key).some(hasAnyErasure),
    )
    this.#uncheckedKeys.clear()
    await this.end(dueKeys, {
      hasPatient: (patient) => closed.has(patient) || erased.hasPatient(patient),
      erasedAtMs: erased.erasedAtMs,
      hasTime: () => false,
    })
  }

  expiredAt(nowMs: number): string[] {
    return [...this.#expiryByKey].filter(([, atMs]) => atMs <= nowMs).map(([key]) => key)
  }

  /**
   * Deletes or trims these values. A value that fails stays due, and does not hold up the others.
   */
  async end(keys: readonly string[], ended: Ended): Promise<void> {
    const failures: unknown[] = []
    for (const key of keys) {
      this.#signal.throwIfAborted()
      await this.#endOne(key, ended).catch((error: unknown) => {
        this.#uncheckedKeys.add(key)
        failures.push(error)
      })
    }
    if (failures.length > 0) throw failures[0]
  }

  /** Stores what is left of one value, or deletes it if nothing is. */
  async #endOne(key: string, ended: Ended): Promise<void> {
    const { expiresAt, without, remove } = this.lifetime
    const value = await this.#store.get(key)
    if (value === undefined) return this.#index(key, undefined)
    const isOver =
      this.#patientsAt(key).some(ended.hasPatient) || ended.hasTime(expiresAt?.(value) ?? Infinity)
    const defaultRemainder = isOver ? undefined : value
    const remainder = without ? await without(value, ended, key) : defaultRemainder
    if (isDeepStrictEqual(remainder, value)) return
    if (remainder === undefined && remove) await remove(key, value, ended)
    // If another write comes first, that write makes the key due again.
    else await this.#store.swap(key, value, remainder)
  }

  #patientsAt(key: string): readonly string[] {
    const erased = this.#erasedKeys.get(key)
    return erased === undefined ? (this.#patientsByKey.get(key) ?? []) : [erased]
  }

  /** Replaces a key's patients and expiry in memory, and queues it for a check against erasures. */
  #index(key: string, value: T | undefined): void {
    const { patientsOf, expiresAt } = this.lifetime
    for (const index of [this.#patientsByKey, this.#expiryByKey, this.#uncheckedKeys])
      index.delete(key)
    if (value === undefined) return
    const atMs = expiresAt?.(value)
    if (atMs !== undefined) this.#expiryByKey.set(key, atMs)
    if (typeof patientsOf === 'function')
      this.#patientsByKey.set(key, [...new Set(patientsOf(value, key))])
    if (this.#patientsAt(key).length > 0) this.#uncheckedKeys.add(key)
  }
}
