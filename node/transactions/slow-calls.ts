/**
 * Keeps calls that succeed but take very long to a small part of the leader's time, and so of every
 * node's. After one, the same call waits until the followers have executed it too. It waits longer for
 * its group, which is the same kind of account at the same member. So a patient's flood does not
 * starve her hospital's staff, and new accounts do not help a member. A break-glass waits only after
 * a slow break-glass of its own account.
 */
import { readAccount } from '../../contracts/index.ts'
import type { Pacing, Reader } from '../../contracts/index.ts'
import { bytesToText } from '../../primitives/bytes.ts'
import type { Clock } from '../../primitives/ports.ts'
import type { Transaction } from '../../primitives/transaction.ts'

/**
 * Waits, as multiples of the call's duration. Members and groups that were slow in the last `recentMs`
 * wait longer than anyone else, so they cannot take turns and keep the others out. The wait of the
 * call's own group is multiplied by the number of such groups.
 */
export const SLOW_CALLS = {
  anyone: 2,
  recentMember: 2.5,
  recentGroup: 3,
  group: 4,
  breakGlass: 2,
  recentMs: 15_000,
  waitMsMax: 10_000,
} as const

const callOf = ({ body }: Transaction): string => `${body.contract}.${body.call}`

/** The sender's member and group, each for this call only. */
function keysOf(reader: Reader, transaction: Transaction): { member: string; group: string } {
  const account = readAccount(reader, transaction.body.account)
  const member = `${callOf(transaction)} ${account?.member}`
  return { member, group: `${member} ${account?.kind}` }
}

/** When a slow call ended, and how long it took. */
interface Slow {
  readonly atMs: number
  readonly durationMs: number
}

const isWithin = (slow: Slow | undefined, factor: number, nowMs: number): boolean =>
  slow !== undefined && nowMs < slow.atMs + Math.min(factor * slow.durationMs, SLOW_CALLS.waitMsMax)

export class SlowCalls implements Pacing {
  readonly #clock: Pick<Clock, 'monotonicMs'>
  readonly #isUrgent: (key: string) => boolean
  readonly #calls = new Map<string, Slow>()
  readonly #members = new Map<string, Slow>()
  readonly #groups = new Map<string, Slow & { readonly factor: number }>()
  /** By account. */
  readonly #breakGlass = new Map<string, Slow>()

  /** `isUrgent`: whether a transaction is part of a break-glass. */
  constructor(clock: Pick<Clock, 'monotonicMs'>, isUrgent: (key: string) => boolean) {
    this.#clock = clock
    this.#isUrgent = isUrgent
  }

  tookLong(reader: Reader, transaction: Transaction, durationMs: number): void {
    const slow = { atMs: this.#clock.monotonicMs(), durationMs }
    if (this.#isUrgent(transaction.key)) {
      this.#breakGlass.set(bytesToText(transaction.body.account), slow)
      return
    }
    this.#forgetOld(slow.atMs)
    const { member, group } = keysOf(reader, transaction)
    this.#groups.delete(group)
    this.#groups.set(group, { ...slow, factor: SLOW_CALLS.group * (this.#groups.size + 1) })
    this.#members.set(member, slow)
    this.#calls.set(callOf(transaction), slow)
  }

  mustWait(reader: Reader, transaction: Transaction, nowMs: number): boolean {
    if (this.#groups.size + this.#breakGlass.size === 0) return false
    this.#forgetOld(nowMs)
    if (this.#isUrgent(transaction.key)) {
      const own = this.#breakGlass.get(bytesToText(transaction.body.account))
      return isWithin(own, SLOW_CALLS.breakGlass, nowMs)
    }
    const last = this.#calls.get(callOf(transaction))
    if (last === undefined) return false
    const { member, group } = keysOf(reader, transaction)
    const own = this.#groups.get(group)
    if (own !== undefined)
      return isWithin(last, SLOW_CALLS.recentGroup, nowMs) || isWithin(own, own.factor, nowMs)
    const factor = this.#members.has(member) ? SLOW_CALLS.recentMember : SLOW_CALLS.anyone
    return isWithin(last, factor, nowMs)
  }

  #forgetOld(nowMs: number): void {
    for (const recent of [this.#calls, this.#members, this.#groups, this.#breakGlass]) {
      for (const [key, { atMs }] of recent)
        if (nowMs - atMs >= SLOW_CALLS.recentMs) recent.delete(key)
    }
  }
}
