/** What only the pharmacy knows: which patient got which pack. */
import { history, items } from '../../../contracts/drugs/tables.ts'
import type { Reader } from '../../../contracts/runtime/table.ts'
import type { Unit } from '../interop/epcis/model.ts'
import { toHex } from '../../../primitives/bytes.ts'
import type { GatewayContext } from '../../../gateway/core/context.ts'
import { closedAmong } from '../../../gateway/core/contract-calls.ts'
import { BY_ACCOUNT } from '../../../gateway/core/lifetime.ts'
import { notFound } from '../../../gateway/core/refusal.ts'
import type { Store } from '../../../gateway/core/store.ts'
import { idOf } from './codes.ts'

const PACKS_BYTES_MAX = 4 * 1024 * 1024

/** It is stored before its event is sent, so it counts only once `isConfirmed`. */
export interface Pack extends Unit {
  /** The hash of the dispensing event, in hex. */
  readonly event: string
  readonly timeMs: number
}

export function isConfirmed(reader: Reader, pack: Pack): boolean {
  const id = idOf(pack)
  const item = reader.get(items, id)
  const last = item?.state === 'dispensed' ? reader.get(history, id, item.steps) : undefined
  return last !== undefined && toHex(last.event) === pack.event
}

/** Patients are account ids in hex. */
export class Patients {
  readonly #context: GatewayContext

  constructor(context: GatewayContext) {
    this.#context = context
  }

  async add(patient: string, packs: readonly Pack[]): Promise<void> {
    if ((await closedAmong(this.#context, [patient])).size > 0)
      throw notFound('the patient has been erased')
    const store = await this.store()
    await store.exclusive(patient, async () => {
      const all = [...((await store.get(patient)) ?? []), ...packs]
      const distinct = new Map(all.map((pack) => [pack.event + pack.gtin + pack.serial, pack]))
      await store.put(patient, [...distinct.values()])
    })
  }

  async packsOf(patient: string): Promise<readonly Pack[]> {
    const packs = await (await this.store()).get(patient)
    return (packs && (await this.#withoutClosed(new Map([[patient, packs]]))).get(patient)) ?? []
  }

  async all(): Promise<Map<string, readonly Pack[]>> {
    const all = new Map<string, readonly Pack[]>()
    for await (const [patient, packs] of (await this.store()).entries()) all.set(patient, packs)
    return this.#withoutClosed(all)
  }

  async #withoutClosed<T>(all: Map<string, T>): Promise<Map<string, T>> {
    const closed = await closedAmong(this.#context, [...all.keys()])
    for (const patient of closed) all.delete(patient)
    return all
  }

  store(): Promise<Store<readonly Pack[]>> {
    return this.#context.store('drug-patients', {
      bytesMax: PACKS_BYTES_MAX,
      patientsOf: BY_ACCOUNT,
    })
  }
}
