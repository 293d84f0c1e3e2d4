/** Says what other payers have paid for each line of a claim. */
import type { Cents, Claim, OtherPayers } from './model.ts'
import { share } from './values.ts'

const total = (amounts: readonly Cents[]): Cents => amounts.reduce((all, each) => all + each, 0)

/** Divides an amount in proportion to the weights, to the cent. No part exceeds its weight. */
function prorate(amount: Cents, weights: readonly Cents[]): Cents[] {
  let weightLeft = total(weights)
  let left = Math.min(amount, weightLeft)
  return weights.map((weight) => {
    const part = weight === 0 ? 0 : Number(share(left, BigInt(weight), BigInt(weightLeft)))
    left -= part
    weightLeft -= weight
    return part
  })
}

/**
 * In the order of the lines. A payment counts for the line that it names. An adjustment of the whole
 * claim lowers those payments in proportion. A payment that names no line is divided by what is
 * still unpaid of each charge.
 */
export function otherPayersByLine({ lines, paidByOthers }: Claim): OtherPayers[] {
  const named = lines.map(({ charge, otherPayers }) => Math.min(charge, otherPayers?.paid ?? 0))
  const ofLines = prorate(paidByOthers, named)
  const stated = total(lines.map(({ otherPayers }) => otherPayers?.paid ?? 0))
  const unpaid = lines.map(({ charge }, at) => charge - ofLines[at]!)
  const ofClaim = prorate(Math.max(0, paidByOthers - stated), unpaid)
  return lines.map(({ charge, otherPayers }, at) => {
    const paid = ofLines[at]! + ofClaim[at]!
    return { paid, writtenOff: Math.min(charge - paid, otherPayers?.writtenOff ?? 0) }
  })
}
