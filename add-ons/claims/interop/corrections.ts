/** Finds the claim that a replacement or a void corrects. */
import type { Claim } from './model.ts'
import { comparable } from './plan.ts'

/** As many digits of an id as `stele claim list` prints. */
const ID_PREFIX_MIN = 12

/** An earlier claim of the same provider for the same patient. */
export interface Earlier {
  /** The payer's number for the claim, if it has one. */
  readonly id?: string
  readonly claim: Claim
}

export const isCorrection = ({ use }: Claim): boolean => use === 'replacement' || use === 'void'

const shareADay = (a: Claim, b: Claim): boolean =>
  a.lines.some(({ date, endDate }) =>
    b.lines.some((line) => line.date <= endDate && date <= line.endDate),
  )

/**
 * The claims that a correction may mean. It names one by the payer's number or by the provider's.
 * Some providers give one number to all claims of an account, so the days of service decide among
 * those. If the named number is unknown, the correction's own number counts, with a day in common.
 */
export function claimsNamedBy<E extends Earlier>(correction: Claim, earlier: readonly E[]): E[] {
  const named = comparable(correction.replaces ?? correction.number)
  const numbered = (number: string): E[] =>
    earlier.filter(({ claim }) => comparable(claim.number) === number)
  const onItsDays = (found: E[]): E[] => found.filter(({ claim }) => shareADay(claim, correction))
  const byId = earlier.filter(
    ({ id = '' }) => named.length >= ID_PREFIX_MIN && comparable(id).startsWith(named),
  )
  if (byId.length > 0) return byId
  const byNumber = numbered(named)
  if (byNumber.length === 0) return onItsDays(numbered(comparable(correction.number)))
  const narrowed = onItsDays(byNumber)
  return narrowed.length > 0 ? narrowed : byNumber
}
