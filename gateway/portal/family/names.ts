/** Keeps the names of each patient's contacts and representatives, which the ledger must not hold. */
import type { GatewayContext } from '../../core/context.ts'
import { BY_ACCOUNT } from '../../core/lifetime.ts'
import type { Store } from '../../core/store.ts'

/** The most names kept for one patient. Former helpers stay, because her trail still shows them. */
const NAMES_MAX = 100

/** The name of each helper, by his account in hex, oldest first. */
type Names = Readonly<Record<string, string>>

export class HelperNames {
  readonly #context: GatewayContext
  /** What was read of the store, by patient. The search for acting accounts reads it often. */
  readonly #known = new Map<string, Names>()

  constructor(context: GatewayContext) {
    this.#context = context
  }

  store(): Promise<Store<Names>> {
    return this.#context.store('helper-names', {
      patientsOf: BY_ACCOUNT,
      remove: async (patient) => {
        await (await this.store()).delete(patient)
        this.#known.delete(patient)
      },
    })
  }

  async of(patient: string): Promise<Names> {
    const known = this.#known.get(patient)
    if (known !== undefined) return known
    const stored = await (await this.store()).get(patient)
    // A name that was set during the read is newer.
    if (stored !== undefined && !this.#known.has(patient)) this.#known.set(patient, stored)
    return this.#known.get(patient) ?? {}
  }

  set(patient: string, helper: string, name: string): Promise<void> {
    return this.#change(patient, (known) => [
      ...Object.entries(known).filter(([each]) => each !== helper),
      [helper, name],
    ])
  }

  /** Adds the names that a departed member had. One that the patient has given here stays. */
  async adopt(patient: string, names: readonly { helper: string; name: string }[]): Promise<void> {
    if (names.length === 0) return
    await this.#change(patient, (known) => [
      ...names.flatMap(({ helper, name }) => (helper in known ? [] : [[helper, name] as const])),
      ...Object.entries(known),
    ])
  }

  async #change(
    patient: string,
    listNames: (known: Names) => (readonly [string, string])[],
  ): Promise<void> {
    const store = await this.store()
    await store.exclusive(patient, async () => {
      const newest: Names = Object.fromEntries(listNames(await this.of(patient)).slice(-NAMES_MAX))
      await store.put(patient, newest)
      this.#known.set(patient, newest)
    })
  }
}
