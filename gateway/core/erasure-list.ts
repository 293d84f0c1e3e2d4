/**
 * The gateway's copy of the ledger's final erasures, without the routine ones of backup copies and
 * held messages. It is stored only to spare a start the proofs: whatever is missing is read again.
 */
import { toHex, utf8Bytes } from '../../primitives/bytes.ts'
import { COPY_KEY_PREFIX } from '../../primitives/calls/charts/chart-log.ts'
import { chartRow } from '../../primitives/calls/charts/chart-row.ts'
import { erasureKeys, erasureRow, erasureScope } from '../../primitives/calls/erasures.ts'
import { fixedBytes } from '../../primitives/codec.ts'
import { errorCode } from '../../primitives/error.ts'
import type { GatewayContext } from './context.ts'
import { oneTo, prove, proveAll } from './contract-calls.ts'
import type { Erased } from './store-sweep.ts'
import type { Store } from './store.ts'

const BATCH = 128
/** A page is rewritten until it names this many patients and records. */
const PAGE_IDS = 1_000
const PAGE_BYTES_MAX = 8 * 1024 * 1024
const ROUTINE_PREFIXES = [COPY_KEY_PREFIX, utf8Bytes('held')].map(toHex)

/**
 * A stretch of the list. Stored under the `last` of the page before it, so a mix of old and new
 * pages leaves no gap.
 */
interface Page {
  /** The length of the ledger's list at the end of this page, and its last id. */
  readonly count: number
  readonly last: string
  /** Without records, the whole patient is erased. */
  readonly erasures: readonly (readonly [patient: string, timeMs: number, ...records: string[]])[]
}

const EMPTY_PAGE: Page = { count: 0, last: '', erasures: [] }

export const LEDGER_ERASURES = {
  /**
   * Asks for the newest erasure's id, without a proof. It fails if the gateway's clock is wrong.
   */
  async last({ institution, signal }: GatewayContext): Promise<string> {
    try {
      return (await institution.client.callSigned('chart_erasures', {}, { signal })).last ?? ''
    } catch (error) {
      // A node of release 0.1.0 cannot follow a chain that has erasures.
      if (errorCode(error) === 'RPC_METHOD_UNKNOWN') return ''
      throw error
    }
  },
  prove,
  proveAll,
}

export class ErasureList implements Erased {
  /** The patient of each erasure, in the ledger's order. */
  charts: string[] = []
  readonly #context: GatewayContext
  readonly #ledger: typeof LEDGER_ERASURES
  /**
   * The time of the last erasure, by patient and by `PATIENT RECORD`. Infinite for a whole patient.
   */
  readonly #erasedAtMs = new Map<string, number>()
  /** The page that is being filled. It is stored under `#pageKey`. */
  #page = EMPTY_PAGE
  #pageKey = ''
  #isLoaded = false

  constructor(context: GatewayContext, ledger = LEDGER_ERASURES) {
    this.#context = context
    this.#ledger = ledger
  }

  hasPatient = (patient: string): boolean => this.erasedAtMs(patient) === Infinity

  /**
   * Returns when the record, or without one anything of the patient, was last erased, or else 0.
   */
  erasedAtMs = (patient: string, record?: string): number => {
    const patientErasedMs = this.#erasedAtMs.get(patient) ?? 0
    if (record === undefined || patientErasedMs === Infinity) return patientErasedMs
    return this.#erasedAtMs.get(`${patient} ${record}`) ?? 0
  }

  /** Reads the erasures that are new. Calls must not overlap. */
  async update(): Promise<void> {
    if (!this.#isLoaded) await this.#load()
    const last = await this.#ledger.last(this.#context)
    if (last === this.#page.last) return
    if (await this.#wasChainReplaced()) this.#reset()
    // Batches start small, because few erasures are new as a rule, and an absent row costs a proof too.
    for (let size = 2; last !== this.#page.last; size = Math.min(BATCH, 4 * size)) {
      const found = await this.#readNext(size)
      if (found < size) return
    }
  }

  async #load(): Promise<void> {
    this.#reset()
    const store = await this.#store()
    // Applying a full page moves `#pageKey` on to the next one, so we read until it stays put.
    for (let key; key !== this.#pageKey;) {
      key = this.#pageKey
      const page = await store.get(key).catch((error: unknown) => {
        if (errorCode(error) !== 'KEY_STORE_DAMAGED') throw error
        this.#context.logger.warn({}, 'the stored erasures are damaged, and are read again')
      })
      if (page) this.#apply(page)
    }
    this.#isLoaded = true
  }

  /**
   * Whether a recovery of the chain has discarded the end of this copy. A lagging node looks the
   * same, so a mismatch is confirmed by a linearizable read.
   */
  async #wasChainReplaced(): Promise<boolean> {
    const { count, last } = this.#page
    if (count === 0) return false
    const keys = [erasureKeys.listed(count - 1)]
    for (const freshness of ['final', 'linearizable'] as const) {
      const [id] = await this.#ledger.prove(this.#context, fixedBytes(32), keys, freshness)
      if (id !== undefined && toHex(id) === last) return false
    }
    return true
  }

  /** Reads, stores and applies up to `size` further erasures, and returns how many there were. */
  async #readNext(size: number): Promise<number> {
    const context = this.#context
    const { count } = this.#page
    const keys = oneTo(size).map((step) => erasureKeys.listed(count + step - 1))
    const listed = await this.#ledger.prove(context, fixedBytes(32), keys, 'final')
    // The proofs may be of different blocks, so nothing after a gap counts.
    const gapAt = listed.indexOf(undefined)
    const ids = (gapAt === -1 ? listed : listed.slice(0, gapAt)) as Uint8Array[]
    if (ids.length === 0) return 0
    const rows = await this.#ledger.proveAll(context, erasureRow, ids.map(erasureKeys.erasure))
    const logKeys = rows.map(({ subject, position }) => erasureKeys.chartRow(subject, position))
    const erasures = [...this.#page.erasures]
    const logRows = await this.#ledger.proveAll(context, chartRow, logKeys)
    for (const [at, row] of logRows.entries()) {
      const { subject, all, records, timeMs } = erasureScope(rows[at]!.subject, row)
      // The first four bytes of a record's id tell whether its erasure is a routine one.
      const nonRoutineRecords = records
        .map(toHex)
        .filter((id) => !ROUTINE_PREFIXES.includes(id.slice(0, 8)))
      if (all || nonRoutineRecords.length > 0)
        erasures.push([toHex(subject), timeMs, ...nonRoutineRecords])
    }
    const page = { count: count + ids.length, last: toHex(ids.at(-1)!), erasures }
    const store = await this.#store()
    await store.put(this.#pageKey, page)
    this.#apply(page)
    return ids.length
  }

  /** Applies what `page` adds to the present one, and begins a new page if it is full. */
  #apply(page: Page): void {
    for (const [patient, timeMs, ...records] of page.erasures.slice(this.#page.erasures.length)) {
      for (const record of records) this.#erasedAtMs.set(`${patient} ${record}`, timeMs)
      this.#erasedAtMs.set(patient, records.length === 0 ? Infinity : timeMs)
      this.charts.push(patient)
    }
    this.#page = page
    const isFull = page.erasures.flat().length >= PAGE_IDS
    if (!isFull) return
    this.#page = { ...page, erasures: [] }
    this.#pageKey = page.last
  }

  #reset(): void {
    this.charts = []
    this.#erasedAtMs.clear()
    this.#page = EMPTY_PAGE
    this.#pageKey = ''
  }

  #store(): Promise<Store<Page>> {
    return this.#context.store('mark-erasures', { patientsOf: 'kept', bytesMax: PAGE_BYTES_MAX })
  }
}
