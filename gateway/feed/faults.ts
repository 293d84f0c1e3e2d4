/** Tells one patient's lasting fault from an outage, because both show as retryable errors. */
import { Availability } from '../core/availability.ts'
import type { GatewayContext } from '../core/context.ts'

export class Faults {
  readonly #context: GatewayContext
  /** When each step began to fail. A step is any object, and is compared only by identity. */
  readonly #sinceMs = new WeakMap<object, number>()
  #lastOutageMs = -Infinity
  #probing: Promise<boolean> | undefined

  constructor(context: GatewayContext) {
    this.#context = context
  }

  /**
   * Notes that `step` has failed, and tells whether it has done so for `limitMs` while the
   * institution was available. An outage starts the count again.
   */
  async hasLasted(step: object, limitMs: number): Promise<boolean> {
    this.#context.signal.throwIfAborted()
    // Steps that fail together share one probe.
    this.#probing ??= this.#isAvailable().finally(() => {
      this.#probing = undefined
    })
    const isAvailable = await this.#probing
    const nowMs = performance.now()
    if (!isAvailable) this.#lastOutageMs = nowMs
    const failingSinceMs = this.#sinceMs.get(step) ?? -Infinity
    if (failingSinceMs <= this.#lastOutageMs) this.#sinceMs.set(step, nowMs)
    return isAvailable && nowMs - this.#sinceMs.get(step)! >= limitMs
  }

  async #isAvailable(): Promise<boolean> {
    const { client, custodian } = this.#context.institution
    const availability = this.#context.service(Availability)
    try {
      await availability.require('writes')
      // A custodian that is down, or awaits its recovery, refuses this too.
      await custodian.tagKey(client.signer().id)
      return (await availability.check()).ok
    } catch {
      // The caller reports the error of its own step.
      return false
    }
  }
}
