/**
 * Refuses the changes that would be lost because this member is leaving (ADR 0201). It begins before
 * the gateway reads what it passes to the successor, and ends only if the departure is cancelled.
 */
import type { GatewayContext } from './context.ts'
import { NO_PATIENTS } from './lifetime.ts'
import { Refusal } from './refusal.ts'
import type { Store } from './store.ts'

export interface Freeze {
  /** The departure's proposal, in hex. */
  readonly proposal: string
  readonly successor: number
  /** The successor's gateway has stored everything. */
  readonly isComplete: boolean
  /** Custody has passed on the ledger, which nothing undoes. */
  readonly hasPassed: boolean
}

const KEY = 'freeze'

export class HandoverFreeze {
  readonly #context: GatewayContext
  readonly #changesUnderWay = new Set<Promise<unknown>>()
  #current: Freeze | undefined

  constructor(context: GatewayContext) {
    this.#context = context
  }

  get current(): Freeze | undefined {
    return this.#current
  }

  /** Reads the stored freeze. Call it before the gateway serves requests. */
  async load(): Promise<void> {
    this.#current = await (await this.#store()).get(KEY)
  }

  /** Stores the freeze, and resolves once the changes that began before it have ended. */
  async set(freeze: Freeze): Promise<void> {
    await (await this.#store()).put(KEY, freeze)
    this.#current = freeze
    await Promise.allSettled(this.#changesUnderWay)
  }

  async lift(): Promise<void> {
    await (await this.#store()).delete(KEY)
    this.#current = undefined
  }

  /** Makes a change to data that passes to a successor. Throws `GATEWAY_HANDED_OVER` if frozen. */
  async guard<T>(change: () => Promise<T>): Promise<T> {
    if (this.#current !== undefined) throw handedOver(this.#current)
    const running = change()
    this.#changesUnderWay.add(running)
    return running.finally(() => this.#changesUnderWay.delete(running))
  }

  /** Throws `GATEWAY_HANDED_OVER` once the successor may have newer data than this gateway. */
  requireCustody(): void {
    if (this.#current?.hasPassed) throw handedOver(this.#current)
  }

  #store(): Promise<Store<Freeze>> {
    return this.#context.store('handover-freeze', NO_PATIENTS)
  }
}

function handedOver({ successor }: Freeze): Refusal {
  const message = `this institution is leaving the network, and its patients' accounts pass to member ${successor}; use that member's portal`
  return new Refusal(409, 'GATEWAY_HANDED_OVER', message, { successor })
}
