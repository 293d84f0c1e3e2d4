import type { Transaction } from '../../primitives/transaction.ts'
import { accounts } from '../identity/accounts.ts'
import type { Reader } from './table.ts'

/** Candidates of one member, by position, and the work and time spent on them so far. */
export interface Share { readonly positions: number[]; next: number; cost: number; spentMs: number }

/** Sorts candidates by the member that enrolled their account. */
export function sharesOf(reader: Reader, candidates: readonly Transaction[]): readonly Share[] {
  const shares = new Map<number, Share>()
  candidates.forEach(({ body }, position) => {
    const member = reader.get(accounts, body.account)?.member ?? 0
    const share = shares.get(member)
    if (share === undefined) shares.set(member, { positions: [position], next: 0, cost: 0, spentMs: 0 })
    else share.positions.push(position)
  })
  return [...shares.values()]
}

/** Whose turn it is: of those that have candidates left, the member that has cost least, at first in the order given. */
export function nextShare(shares: readonly Share[]): Share | undefined {
  let least: Share | undefined
  for (const share of shares) if (share.next < share.positions.length && (least === undefined || share.cost < least.cost)) least = share
  return least
}

/** A proposer's own limit. It decides only which transactions go into a block, and never their results. */
export interface TimeLimit { readonly budgetMs: number; readonly monotonicMs: () => number; readonly pacing?: Pacing }

/** Hears of each costly call that alone took more than the budget, and may keep candidates for a later block. */
export interface Pacing {
  tookLong(reader: Reader, transaction: Transaction, durationMs: number): void
  /** `nowMs`: when the proposal began. No wait ends within one, so an account's calls of one kind stay in order. */
  mustWait(reader: Reader, transaction: Transaction, nowMs: number): boolean
}

/**
 * Some calls take several times as long as their cost says. The returned function books the time since its last call to a share, and returns it.
 * Once the budget is spent, it closes every share that has had its equal part, so a slow member does not end the block for the others.
 * Twice the budget closes all, so that slow calls of several members do not add up to one long pause. The others go first in the next block.
 */
export function timekeeper(shares: readonly Share[], { budgetMs, monotonicMs }: TimeLimit): (share: Share) => number {
  const startMs = monotonicMs()
  let lastMs = startMs
  return (share) => {
    const nowMs = monotonicMs()
    const spentMs = nowMs - lastMs
    share.spentMs += spentMs
    lastMs = nowMs
    if (nowMs - startMs < budgetMs) return spentMs
    const isLate = nowMs - startMs >= 2 * budgetMs
    for (const each of shares) if (isLate || each.spentMs * shares.length >= budgetMs) each.next = each.positions.length
    return spentMs
  }
}
