/** Keeps the names of each patient's contacts and representatives, which the ledger must not hold. */
import type { GatewayContext } from '../../core/context.ts'
import { BY_ACCOUNT } from '../../core/lifetime.ts'
import type { Store } from '../../core/store.ts'

/** A former helper's name stays, because her trail still shows him. Beyond this, the oldest goes. */
const NAMES_MAX = 100

/** By the helper's account in hex, oldest first. */
type Names = Readonly<Record<string, string>>

export class HelperNames {
  readonly #context: GatewayContext

  constructor(context: GatewayContext) {
    this.#context = context
  }

  store(): Promise<Store<Names>> {
    return this.#context.store('helper-names', { patientsOf: BY_ACCOUNT })
  }

  async of(patient: string): Promise<Names> {
    return (await (await this.store()).get(patient)) ?? {}
  }

  async set(patient: string, helper: string, name: string): Promise<void> {
    const store = await this.store()
    await store.exclusive(patient, async () => {
      const others = Object.entries(await this.of(patient)).filter(([each]) => each !== helper)
      await store.put(patient, Object.fromEntries([...others, [helper, name]].slice(-NAMES_MAX)))
    })
  }
}
