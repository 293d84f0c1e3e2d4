/** Finds the plan's price for a line, from its code and its modifiers. */
import type { Cents, Claim, ClaimLine } from './model.ts'
import { COMPONENTS, keepsFee, namedParts, splitOf, SPLITS } from './modifiers.ts'
import { comparable, type Fee, type Plan } from './plan.ts'
import { impliedComponent, modifiersOf } from './services.ts'
import { share } from './values.ts'

const WHOLE = 100_00
const RADIOLOGY = /^7\d{4}$/

export interface Rate {
  /** The entry whose rules apply to the line. */
  readonly fee: Fee
  /** For one unit of this line. */
  readonly allowed: Cents
  /** For one unit of the whole service, if the plan lists that. Its parts never get more. */
  readonly whole: Cents | undefined
  /** The modifiers for which the plan has no price. */
  readonly unpriced: readonly string[]
}

const percentOf = (cents: Cents, hundredths: number): Cents =>
  Number(share(cents, BigInt(hundredths), BigInt(WHOLE)))

const otherComponent = (modifier: string): string | undefined =>
  splitOf(modifier) === COMPONENTS ? COMPONENTS.flat().find((each) => each !== modifier) : undefined

/** The fee that is listed as `71046-26`. A component that is not listed has what the other leaves. */
function listedFee(code: string, modifier: string, { fees }: Plan): Fee | undefined {
  const listed = fees.get(code + modifier)
  const other = otherComponent(modifier)
  if (listed !== undefined || other === undefined) return listed
  const whole = fees.get(code)
  const taken = fees.get(code + other)
  return whole && taken && { ...whole, allowed: Math.max(0, whole.allowed - taken.allowed) }
}

/** In hundredths of a percent. */
function planShare(modifier: string, { modifiers }: Plan): number | undefined {
  const taken = modifiers.get(otherComponent(modifier) ?? '')
  return modifiers.get(modifier) ?? (taken === undefined ? undefined : WHOLE - taken)
}

/**
 * Undefined if the plan does not list the service. A procedure that it does not list is priced by
 * its revenue code. `hasCounterpart` says that the claim also bills another part of the service.
 */
export function rateOf(
  claim: Claim,
  line: ClaimLine,
  plan: Plan,
  hasCounterpart: boolean,
): Rate | undefined {
  const code = comparable(line.code)
  const written = modifiersOf(line)
  const modifiers = written.filter((each) => {
    const split = splitOf(each)
    return split === undefined || namedParts(split, written).length > 0
  })
  // Most of a hospital's services, such as drugs and rooms, have no components to share a fee.
  const implied = impliedComponent(claim, line)
  if (implied !== undefined) {
    const isImaging = RADIOLOGY.test(code) && planShare(implied, plan) !== undefined
    if (isImaging || hasCounterpart || listedFee(code, implied, plan)) modifiers.push(implied)
  }

  const wholeFee = plan.fees.get(code) ?? plan.fees.get(line.revenueCode ?? '')
  const isAlone = (modifier: string): boolean =>
    namedParts(splitOf(modifier) ?? [], modifiers).length <= 1
  const listed = modifiers.toSorted().find((each) => isAlone(each) && listedFee(code, each, plan))
  const fee = listed === undefined ? wholeFee : listedFee(code, listed, plan)
  if (fee === undefined) return undefined

  const rest = modifiers.filter((each) => each !== listed).sort()
  const factors = rest.flatMap((each) => (splitOf(each) ? [] : (planShare(each, plan) ?? [])))
  // Two parts of one split, such as 54 and 56, add up.
  const shares = SPLITS.map((split) => namedParts(split, rest))
    .filter((parts) => parts.length > 0)
    .map((parts) => parts.map((part) => part.find((each) => rest.includes(each))!))
    .map((named) => named.reduce((all, each) => all + (planShare(each, plan) ?? 0), 0))
  const undivided = listed === undefined || splitOf(listed) ? wholeFee : fee
  return {
    fee,
    allowed: [...factors, ...shares].reduce(percentOf, fee.allowed),
    whole: undivided && factors.reduce(percentOf, undivided.allowed),
    unpriced: rest.filter((each) => planShare(each, plan) === undefined && !keepsFee(code, each)),
  }
}
