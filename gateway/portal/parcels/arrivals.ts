/** Keeps the parcels from a leaving member apart from the gateway's own data, until they are adopted. */
import { DAY_MS } from '../../../primitives/time.ts'
import type { GatewayContext } from '../../core/context.ts'
import { BY_ACCOUNT } from '../../core/lifetime.ts'
import type { Store } from '../../core/store.ts'
import { once } from '../../rollback/once.ts'
import { BATCH, type Parcel } from './parcel.ts'

/** Each part is removed when its work is done, and the whole with its last part. */
export interface Arrival {
  /** The member that leaves. */
  readonly from: number
  /** The proposal of its departure, in hex. */
  readonly proposal: string
  readonly own?: Parcel['own'] | undefined
  readonly family?: Parcel['family'] | undefined
  /** The e-mail that names the new keeper is owed until this time. */
  readonly letterUntilMs?: number | undefined
}

/** What is held in memory of an arrival. */
export interface Pending extends Pick<Arrival, 'from' | 'proposal' | 'letterUntilMs'> {
  readonly account: string
  readonly hasOwn: boolean
  readonly hasFamily: boolean
}

/** A gateway without a mail server keeps the letters this long, in case it gets one. */
export const LETTER_KEPT_MS = 90 * DAY_MS

export class Arrivals {
  readonly #context: GatewayContext
  readonly #pending = new Map<string, Pending>()

  readonly store = once(async (): Promise<Store<Arrival>> => {
    const store = await this.#context.store<Arrival>('handover-arrivals', {
      patientsOf: BY_ACCOUNT,
      bytesMax: BATCH.sealedBytesMax,
      remove: (account) => this.change(account, async () => undefined),
    })
    const onDamaged = (): void => this.#context.logger.error({}, 'a received parcel is damaged')
    for await (const [account, arrival] of store.entries(onDamaged)) this.#index(account, arrival)
    return store
  })

  constructor(context: GatewayContext) {
    this.#context = context
  }

  async list(): Promise<Pending[]> {
    await this.store()
    return [...this.#pending.values()]
  }

  async hasUnadopted(): Promise<boolean> {
    return (await this.list()).some(({ hasOwn, hasFamily }) => hasOwn || hasFamily)
  }

  /** Whether appointments of this patient have arrived, and are not in the log yet. */
  async awaitsAppointments(patient: string): Promise<boolean> {
    await this.store()
    return this.#pending.get(patient)?.hasFamily === true
  }

  /** Replaces an account's arrival under its lock with the result of `next`. */
  async change(
    account: string,
    next: (arrival: Arrival | undefined) => Promise<Arrival | undefined>,
  ): Promise<void> {
    const store = await this.store()
    await store.exclusive(account, async () => {
      const after = await next(this.#pending.has(account) ? await store.get(account) : undefined)
      if (after?.own || after?.family || after?.letterUntilMs) {
        await store.put(account, after)
        this.#index(account, after)
      } else {
        await store.delete(account)
        this.#pending.delete(account)
      }
    })
  }

  #index(account: string, { own, family, ...rest }: Arrival): void {
    const parts = { hasOwn: own !== undefined, hasFamily: family !== undefined }
    this.#pending.set(account, { ...rest, account, ...parts })
  }
}
