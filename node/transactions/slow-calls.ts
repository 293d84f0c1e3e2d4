/**
 * Keeps calls that succeed but take very long to a small part of the leader's time, and so of every
 * node's. After one, the same call waits until the followers have executed it too. It waits longer for
 * its group, which is the same kind of account at the same member. So a patient's flood does not
 * starve her hospital's staff, and new accounts do not help a member.
 */
import { readAccount } from '../../contracts/index.ts'
import type { Pacing, Reader } from '../../contracts/index.ts'
import type { Clock } from '../../primitives/ports.ts'
import type { Transaction } from '../../primitives/transaction.ts'

/**
 * Waits, as multiples of the call's duration. That of its group is multiplied by the number of groups
 * that were slow in the last `recentMs`.
 */
export const SLOW_CALLS = { anyone: 2, group: 4, recentMs: 15_000, waitMsMax: 10_000 } as const

const callOf = ({ body }: Transaction): string => `${body.contract}.${body.call}`

function groupOf(reader: Reader, transaction: Transaction): string {
  const account = readAccount(reader, transaction.body.account)
  return `${account?.member} ${account?.kind} ${callOf(transaction)}`
}

export class SlowCalls implements Pacing {
  readonly #clock: Pick<Clock, 'monotonicMs'>
  readonly #isUrgent: (key: string) => boolean
  readonly #groups = new Map<string, { readonly atMs: number; readonly untilMs: number }>()
  #last = { call: '', untilMs: 0 }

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
    const after = (factor: number): number =>
      atMs + Math.min(factor * durationMs, SLOW_CALLS.waitMsMax)
    this.#groups.set(group, { atMs, untilMs: after(SLOW_CALLS.group * (this.#groups.size + 1)) })
    this.#last = { call: callOf(transaction), untilMs: after(SLOW_CALLS.anyone) }
  }

  mustWait(reader: Reader, transaction: Transaction): boolean {
    if (this.#groups.size === 0 || this.#isUrgent(transaction.key)) return false
    const nowMs = this.#forgetOld()
    if (nowMs < this.#last.untilMs && callOf(transaction) === this.#last.call) return true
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
