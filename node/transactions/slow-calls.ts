/**
 * Keeps calls that succeed but take very long to a small part of the leader's time, and so of every
 * node's. After one, the same call waits for the same kind of account at the same member. So a
 * patient's flood does not hold up her hospital's staff, and new accounts do not help a member.
 */
import { readAccount } from '../../contracts/index.ts'
import type { Pacing, Reader } from '../../contracts/index.ts'
import type { Clock } from '../../primitives/ports.ts'
import type { Transaction } from '../../primitives/transaction.ts'

/** The wait is `factor` times the call's duration, for each group that was slow in the last `recentMs`. */
export const SLOW_CALLS = { factor: 3, recentMs: 15_000, waitMsMax: 10_000 } as const

function groupOf(reader: Reader, { body }: Transaction): string {
  const account = readAccount(reader, body.account)
  return `${account?.member} ${account?.kind} ${body.contract}.${body.call}`
}

export class SlowCalls implements Pacing {
  readonly #clock: Pick<Clock, 'monotonicMs'>
  readonly #isUrgent: (key: string) => boolean
  readonly #groups = new Map<string, { readonly atMs: number; readonly untilMs: number }>()

  /** `isUrgent`: whether a transaction is part of a break-glass, which never waits. */
  constructor(clock: Pick<Clock, 'monotonicMs'>, isUrgent: (key: string) => boolean) {
    this.#clock = clock
    this.#isUrgent = isUrgent
  }

  tookLong(reader: Reader, transaction: Transaction, durationMs: number): void {
    if (this.#isUrgent(transaction.key)) return
    const atMs = this.#forgetOld()
    const group = groupOf(reader, transaction)
    this.#groups.delete(group)
    const waitMs = SLOW_CALLS.factor * durationMs * (this.#groups.size + 1)
    this.#groups.set(group, { atMs, untilMs: atMs + Math.min(waitMs, SLOW_CALLS.waitMsMax) })
  }

  mustWait(reader: Reader, transaction: Transaction): boolean {
    if (this.#groups.size === 0 || this.#isUrgent(transaction.key)) return false
    const nowMs = this.#forgetOld()
    return nowMs < (this.#groups.get(groupOf(reader, transaction))?.untilMs ?? 0)
  }

  /** Returns the present time. */
  #forgetOld(): number {
    const nowMs = this.#clock.monotonicMs()
    for (const [group, { atMs }] of this.#groups)
      if (nowMs - atMs >= SLOW_CALLS.recentMs) this.#groups.delete(group)
    return nowMs
  }
}
