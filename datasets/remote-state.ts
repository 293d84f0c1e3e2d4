/**
 * Runs the contracts' code on rows that a node has proven. The node can withhold an answer, but it
 * cannot invent one. It could prove an old state, so each caller states how fresh the rows must be.
 */
import type { Client, SignedOptions } from '../client/create-client.ts'
import { catchUp, proveEach, type OnProven } from '../client/proven-rows.ts'
import type { StateView } from '../contracts/runtime/ports.ts'
import { readerOf, type Reader } from '../contracts/runtime/table.ts'
import { fromHex, toHex } from '../primitives/bytes.ts'
import { SteleError } from '../primitives/error.ts'
import { poll } from '../primitives/async/retry.ts'

/**
 * - `final`: any certified block. The node may be behind the others.
 * - `linearizable`: the node first waits for every committed block. This trusts the node to wait.
 * - `minHeight`: a proof below this height throws `CUSTODIAN_PROOF_STALE`. This holds against a
 *   Byzantine node.
 * - `rising`: no row is older than one that was fetched before it, as a chart's index needs.
 */
export type Freshness = 'final' | 'rising' | 'linearizable' | { readonly minHeight: bigint }

type Prove = (keys: readonly Uint8Array[], onProven: OnProven) => Promise<void>

const SOON = { attempts: 30, pauseMs: 100 } as const

/** Each row is fetched once, so two rows may stand at different heights. */
export class RemoteState {
  readonly #prove: Prove
  readonly #rows = new Map<string, Uint8Array | undefined>()
  readonly #missing = new Set<string>()
  #timeMs = 0n
  /** Only for use inside `read`, as is `reader`. */
  readonly view: StateView = {
    get: (key) => {
      const name = toHex(key)
      if (!this.#rows.has(name)) this.#missing.add(name)
      return this.#rows.get(name)
    },
  }
  readonly reader: Reader = readerOf(this.view)

  constructor(prove: Prove) {
    this.#prove = prove
  }

  /** `clockMs`, or the latest block time among the proofs if the clock is behind that. */
  notBefore(clockMs: number): bigint {
    return this.#timeMs > clockMs ? this.#timeMs : BigInt(clockMs)
  }

  /**
   * Returns the result of a run of `work` that read only proven rows. A row that is not fetched yet
   * reads as absent. The outcome of that run is dropped, and `work` runs again once the rows are
   * there, so it must have no side effects. Naming the `expected` keys saves round trips.
   */
  async read<T>(work: (reader: Reader) => T, expected: readonly Uint8Array[] = []): Promise<T> {
    for (const key of expected) this.view.get(key)
    for (;;) {
      try {
        const result = work(this.reader)
        if (this.#missing.size === 0) return result
      } catch (error) {
        if (this.#missing.size === 0) throw error
      }
      const keys = [...this.#missing].map(fromHex)
      this.#missing.clear()
      await this.#prove(keys, (key, value, { timeMs }) => {
        if (timeMs > this.#timeMs) this.#timeMs = timeMs
        this.#rows.set(toHex(key), value)
      })
    }
  }

  /** As `map`, for use inside `read`. An item that lacks a row does not hide what the others lack. */
  readonly map = <T, R>(items: readonly T[], work: (item: T) => R): R[] => {
    const failures: unknown[] = []
    const results: R[] = []
    for (const item of items) {
      try {
        results.push(work(item))
      } catch (error) {
        failures.push(error)
      }
    }
    if (failures.length > 0) throw failures[0]
    return results
  }

  /** Reads for many items in as few round trips as for one. */
  readEach<T, R>(items: readonly T[], work: (reader: Reader, item: T) => R): Promise<R[]> {
    return this.read((reader) => this.map(items, (item) => work(reader, item)))
  }

  /** The row is fetched again when it is next read. */
  forget(key: Uint8Array): void {
    this.#rows.delete(toHex(key))
  }

  prefetch(keys: readonly Uint8Array[]): Promise<void> {
    return this.read(() => undefined, keys)
  }

  /**
   * For rows that another institution has just written. While `work` returns undefined, fetches the
   * absent rows again, for about three seconds.
   */
  soon<T>(work: (reader: Reader) => T | undefined): Promise<T | undefined> {
    let isRepeat = false
    const ask = (): Promise<T | undefined> => {
      if (isRepeat)
        for (const [name, value] of this.#rows) if (value === undefined) this.#rows.delete(name)
      isRepeat = true
      return this.read(work)
    }
    return poll(ask, { ...SOON, until: (found) => found !== undefined })
  }
}

/** The state as the client's node proves it. Reads throw CLIENT_*, PROOF_* and CERTIFICATE_*. */
export function remoteState(
  client: Client,
  freshness: Freshness = 'final',
  options: SignedOptions = {},
): RemoteState {
  let floor = typeof freshness === 'object' ? freshness.minHeight : 0n
  let mustCatchUp = freshness === 'linearizable'
  return new RemoteState(async (keys, onProven) => {
    if (mustCatchUp) await catchUp(client, options)
    mustCatchUp = false
    const minHeight = floor
    const onFresh: OnProven = (key, value, header) => {
      if (header.height < minHeight) throw stale(header.height, minHeight)
      if (freshness === 'rising' && header.height > floor) floor = header.height
      onProven(key, value, header)
    }
    await proveEach(client, keys, onFresh, options)
  })
}

function stale(height: bigint, needed: bigint): SteleError {
  return new SteleError({
    code: 'CUSTODIAN_PROOF_STALE',
    message: 'the node proved an older state than the members have reported',
    details: { height: Number(height), needed: Number(needed) },
    retryable: true,
  })
}
