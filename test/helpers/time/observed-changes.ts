/** Lets a test wait until background work rests, and so count its passes without a clock. */
import { setTimeout as sleep } from 'node:timers/promises'
import { Changes } from '../../../host/changes.ts'

export class ObservedChanges extends Changes {
  #resting = 0

  override async after(seen: number, _timeoutMs: number, signal: AbortSignal): Promise<void> {
    if (seen !== this.count) return
    this.#resting++
    // With this timeout, the safeguard of `repeat` cannot hide a lost notification.
    await super.after(seen, 2 ** 30, signal)
  }

  override notify(): void {
    this.#resting = 0
    super.notify()
  }

  /** Resolves once a task waits for the next change. */
  async rested(): Promise<void> {
    while (this.#resting === 0) await sleep(1)
  }
}
