/** Finds the claim that a replacement or a void corrects. */
import type { Claim, ClaimLine } from './model.ts'
import { comparable } from './plan.ts'
import { unique } from './values.ts'

/** As many digits of an id as `stele claim list` prints. */
const ID_PREFIX_MIN = 12

/** An earlier claim of the same provider for the same patient. */
export interface Earlier {
  /** The payer's number for the claim, if it has one. */
  readonly id?: string
  readonly claim: Claim
}

export const isCorrection = ({ use }: Claim): boolean => use === 'replacement' || use === 'void'

/** How the caller follows a claim to the version that counts now. */
export interface Versions<E, V> {
  readonly newestOf: (earlier: E) => V
  /** False for a version that is denied or voided. */
  readonly isLive: (version: V) => boolean
}

const overlap = (a: ClaimLine, b: ClaimLine): boolean => a.date <= b.endDate && b.date <= a.endDate

const shareADay = (a: Claim, b: Claim): boolean =>
  a.lines.some((own) => b.lines.some((line) => overlap(own, line)))

const shareAService = (a: Claim, b: Claim): boolean =>
  a.lines.some((own) => b.lines.some((line) => own.code === line.code && overlap(own, line)))

/**
 * The newest versions of the claims that a correction may mean. It names one by the payer's number or
 * by the provider's. If the named number is unknown, the correction's own number counts.
 *
 * Some providers give one number to all claims of an account, so that number alone finds nothing. A
 * void must repeat a service of its original, and a replacement at least a day.
 */
export function originalsOf<E extends Earlier, V>(
  correction: Claim,
  earlier: readonly E[],
  { newestOf, isLive }: Versions<E, V>,
): V[] {
  const versionsOf = (found: readonly E[]): V[] => unique(found.map(newestOf))
  const named = comparable(correction.replaces ?? correction.number)
  const byId = earlier.filter(
    ({ id = '' }) => named.length >= ID_PREFIX_MIN && comparable(id).startsWith(named),
  )
  if (byId.length > 0) return versionsOf(byId)
  const numbered = (number: string): E[] =>
    earlier.filter(({ claim }) => comparable(claim.number) === number)
  const byNumber = numbered(named)
  const found = byNumber.length > 0 ? byNumber : numbered(comparable(correction.number))
  const alike = versionsOf(found.filter(({ claim }) => shareAService(claim, correction)))
  // A service that was denied or voided may have been billed anew.
  if (alike.some(isLive)) return alike.filter(isLive)
  if (alike.length > 0 || correction.use === 'void') return alike
  return versionsOf(found.filter(({ claim }) => shareADay(claim, correction)))
}
