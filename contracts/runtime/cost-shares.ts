import type { Transaction } from '../../primitives/transaction.ts'
import { accounts } from '../identity/accounts.ts'
import type { Reader } from './table.ts'

/** Candidates of one member, by position, and the work spent on them so far. */
export interface Share { readonly positions: number[]; next: number; cost: number }

/** Sorts candidates by the member that enrolled their account. */
export function sharesOf(reader: Reader, candidates: readonly Transaction[]): readonly Share[] {
  const shares = new Map<number, Share>()
  candidates.forEach(({ body }, position) => {
    const member = reader.get(accounts, body.account)?.member ?? 0
    const share = shares.get(member)
    if (share === undefined) shares.set(member, { positions: [position], next: 0, cost: 0 })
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
