/** Reads the `drugs` contract's rows with proofs, and sends its calls as the institution. */
import { provenValues } from '../../client/proven-rows.ts'
import { DRUGS_CODES, type DrugCode } from '../../contracts/drugs/codes.ts'
import type { Sender } from '../../contracts/drugs/steps.ts'
import { settingsOf } from '../../contracts/features/tables.ts'
import { readerOf, type Reader } from '../../contracts/runtime/table.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import type { GatewayContext } from '../core/context.ts'
import { catchUp, senderFor } from '../core/ledger.ts'
import { Refusal } from '../core/refusal.ts'

export const refusal = (code: DrugCode, message: string = DRUGS_CODES[code]): Refusal =>
  new Refusal(409, code, message)

type Prove = (keys: Uint8Array[]) => Promise<(key: Uint8Array) => Uint8Array | undefined>

/** The rows that one request has read. Each is fetched once. */
export class ProvenRows {
  readonly #prove: Prove
  readonly #values = new Map<string, Uint8Array | undefined>()
  readonly #missing = new Set<string>()
  /** Only for use inside `read`. */
  readonly reader: Reader = readerOf({
    get: (key) => {
      const name = toHex(key)
      if (!this.#values.has(name)) this.#missing.add(name)
      return this.#values.get(name)
    },
  })

  constructor(prove: Prove) {
    this.#prove = prove
  }

  /**
   * Runs the contract's synchronous code on proven rows. A row that is not fetched yet reads as
   * absent; the outcome is then dropped, and `work` runs again once all such rows are there.
   */
  async read<T>(work: (reader: Reader) => T): Promise<T> {
    for (;;) {
      try {
        const value = work(this.reader)
        if (this.#missing.size === 0) return value
      } catch (error) {
        if (this.#missing.size === 0) throw error
      }
      const keys = [...this.#missing].map(fromHex)
      this.#missing.clear()
      const valueOf = await this.#prove(keys)
      for (const key of keys) this.#values.set(toHex(key), valueOf(key))
    }
  }
}

export interface Ledger extends Sender {
  readonly rows: ProvenRows
}

/** The ledger as it is now. Throws `FEATURE_OFF`. */
export async function openLedger(context: GatewayContext): Promise<Ledger> {
  const { client, member } = context.institution
  await catchUp(context)
  const rows = new ProvenRows((keys) => provenValues(client, keys, { signal: context.signal }))
  const settings = await rows.read((reader) => settingsOf(reader, 'drugs'))
  if (settings === undefined) throw refusal('FEATURE_OFF')
  return { rows, settings, member, nowMs: BigInt(client.nowMs()) }
}

export const send = senderFor('drugs', (code) =>
  Object.hasOwn(DRUGS_CODES, code) ? refusal(code as DrugCode) : undefined,
)
