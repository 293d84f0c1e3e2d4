/** Follows the ledger for the charts that change. Subscriptions at the same block share one poll. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { RpcChangedCharts } from '../../../primitives/rpc-types.ts'
import type { GatewayContext } from '../../core/context.ts'

const POLL_MS = 100

export class ChartChanges {
  readonly #context: GatewayContext
  readonly #polls = new Map<number, Promise<RpcChangedCharts>>()

  constructor(context: GatewayContext) {
    this.#context = context
  }

  /** Returns a height at or above everything that was committed before the call. */
  async height(): Promise<number> {
    const { institution, signal } = this.#context
    const params = { after: Number.MAX_SAFE_INTEGER, consistency: 'linearizable' } as const
    return (await institution.client.callSigned('custody_changed', params, { signal })).height
  }

  /** Waits for a block above `height`, and returns the charts that have changed since. */
  after(height: number, signal: AbortSignal): Promise<RpcChangedCharts> {
    signal.throwIfAborted()
    const poll =
      this.#polls.get(height) ?? this.#poll(height).finally(() => this.#polls.delete(height))
    this.#polls.set(height, poll)
    return new Promise((resolve, reject) => {
      const abort = (): void => reject(signal.reason as Error)
      signal.addEventListener('abort', abort)
      void poll.then(resolve, reject).finally(() => signal.removeEventListener('abort', abort))
    })
  }

  async #poll(after: number): Promise<RpcChangedCharts> {
    const { institution, signal } = this.#context
    for (;;) {
      const changed = await institution.client.callSigned('custody_changed', { after }, { signal })
      if (changed.height > after) return changed
      await sleep(POLL_MS, undefined, { signal })
    }
  }
}
