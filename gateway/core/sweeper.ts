/**
 * Runs the two tasks that delete values from all open stores: erased ones, and expired ones.
 *
 * A chart is closed while its erasure can still be undone. A store with `endsWhenClosed` loses its
 * values already then.
 */
import type { GatewayContext } from './context.ts'
import { ErasureList, LEDGER_ERASURES } from './erasure-list.ts'
import { closedAmong } from './contract-calls.ts'
import type { StoreSweep } from './store-sweep.ts'

const ERASURE_PAUSE_MS = 2_000
const EXPIRY_PAUSE_MS = 30_000
/**
 * Erasures that can still be undone are checked less often, as that takes a proof for each patient.
 */
const CLOSED_PAUSE_MS = 55_000
const LEDGER = { ...LEDGER_ERASURES, closedAmong }

export class Sweeper {
  readonly #context: GatewayContext
  readonly #ledger: typeof LEDGER
  readonly #erased: ErasureList
  #nextClosedCheckMs = 0

  constructor(context: GatewayContext, ledger = LEDGER) {
    this.#context = context
    this.#ledger = ledger
    this.#erased = new ErasureList(context, ledger)
  }

  start(): void {
    this.#context.every('applying erasures', ERASURE_PAUSE_MS, () => this.erase())
    this.#context.every('deleting expired values', EXPIRY_PAUSE_MS, () => this.expire())
  }

  erase(): Promise<void> {
    const context = this.#context
    return context.locks.run('applying erasures', async () => {
      await this.#erased.update()
      const isClosedDue = performance.now() >= this.#nextClosedCheckMs
      if (isClosedDue) this.#nextClosedCheckMs = performance.now() + CLOSED_PAUSE_MS
      await this.#inEachStore(async (sweep) => {
        await sweep.erase(this.#erased)
        if (isClosedDue && sweep.lifetime.endsWhenClosed)
          await sweep.erase(this.#erased, await this.#ledger.closedAmong(context, sweep.patients))
      })
    })
  }

  expire(): Promise<void> {
    return this.#inEachStore(async (sweep) => {
      const nowMs = Date.now()
      const keys = sweep.expiredAt(nowMs)
      if (keys.length === 0) return
      // A clock that has jumped ahead must destroy nothing, so the node first confirms the time.
      await this.#ledger.last(this.#context)
      const hasTime = (timeMs: number): boolean => timeMs <= nowMs
      await sweep.end(keys, { hasPatient: () => false, erasedAtMs: () => 0, hasTime })
    })
  }

  /** Runs a task on each store. A store that fails does not hold up the others. */
  async #inEachStore(task: (sweep: StoreSweep<unknown>) => Promise<void>): Promise<void> {
    const { sweeps, logger } = this.#context
    const failures: unknown[] = []
    const note = (error: unknown): void => {
      failures.push(error)
    }
    for (const [store, sweep] of sweeps) {
      const onDamaged = () => logger.error({ store }, 'a damaged value cannot be erased or expire')
      await sweep.scan(onDamaged).catch(note)
      await task(sweep).catch(note)
    }
    if (failures.length > 0) throw failures[0]
  }
}
