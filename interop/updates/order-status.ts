/** Settles an order from what its placer has asked for, and what its filler has said. */
import { textAt, valuesAt } from '../../clinical/json.ts'
import {
  claimsAbout,
  currentClaims,
  isSecondHand,
  latestClaim,
  originalClaim,
  STANDING,
} from './claims.ts'
import { typeOf } from './elements.ts'
import type { Claim, Stamp, Stated } from './state.ts'
import { compareStamps } from './versions.ts'
import type { Resource } from './view.ts'

const ENDED = /^(?:cancelled|stopped|completed|entered-in-error)$/
const CALLED_OFF = /^(?:cancelled|stopped)$/
/** The most doses of a taper that are compared. */
const STEPS_MAX = 16
const DISPUTE = 'Check with the prescriber: '

const isSince = (claim: Claim, other: Claim | undefined): boolean =>
  other === undefined || compareStamps(claim, other) >= 0

/** Whether an order is carried out repeatedly, so that one report does not complete it. */
export const isStandingOrder = (order: Resource): boolean =>
  Boolean(order['occurrenceTiming'] ?? order['occurrencePeriod'] ?? order['asNeededBoolean'])

export function doseClaims(order: Resource): Stated {
  const doses = valuesAt(order, 'dosageInstruction.doseAndRate.doseQuantity').map(
    (each) => `${Number(JSON.stringify((each as Resource)['value']))} ${textAt(each, 'unit')}`,
  )
  return doses.length > 0 ? { dose: doses.slice(0, STEPS_MAX) } : {}
}

export function orderClaims(order: Resource): Stated {
  const status = textAt(order, 'status').replace('revoked', 'stopped')
  return { ...doseClaims(order), ...(status !== 'unknown' && { placed: [], status: [status] }) }
}

/**
 * Gives the standing of a version of an order, which its placer owns. A pharmacy counts as the
 * placer of an order that nobody else has placed.
 */
export function placerStanding({ by, role }: Stamp, claims: readonly Claim[]): number {
  const placed = originalClaim(claimsAbout(claims, 'placed'))
  if (!role) return STANDING.owner
  if (placed && placed.by !== by) {
    const isFiller = claims.some((each) => each.by === by && isSecondHand(each))
    return role === 'action' && !isFiller ? STANDING.owner : STANDING.lowest
  }
  const isSecondary = role === 'copy' || (role === 'notice' && placed?.role === 'statement')
  return isSecondary ? STANDING.secondary : STANDING.owner
}

/** Whether the filler has refused a request since it was made. */
const isRefused = (request: Claim, claims: readonly Claim[]): boolean =>
  claimsAbout(claims, 'refused').some(
    (each) =>
      isSince(each, request) &&
      (each.value === request.value ||
        [each, request].every(({ value }) => CALLED_OFF.test(value))),
  )

/**
 * Decides an order's status from the placer's last request, and what others have reported since.
 */
function decideStatus(order: Resource, claims: readonly Claim[]): string {
  const isDrug = typeOf(order) === 'MedicationRequest'
  const all = claimsAbout(claims, 'status')
  const requests = all.filter(
    (each) =>
      placerStanding(each, claims) === STANDING.owner && !(isSecondHand(each) && each.isDropped),
  )
  // No refusal restarts a drug.
  const lastRequest = latestClaim(
    requests.filter((each) => (isDrug && each.value !== 'active') || !isRefused(each, claims)),
  )
  if (lastRequest && ENDED.test(lastRequest.value)) return lastRequest.value
  // A late confirmation of a hold must not undo the release.
  const isEcho = (claim: Claim): boolean =>
    claim.role !== 'notice' && requests.some(({ value }) => value === claim.value)
  const laterReports = all.filter(
    (each) => !requests.includes(each) && !isEcho(each) && isSince(each, lastRequest),
  )
  const end = latestClaim(
    laterReports.filter((each) => ENDED.test(each.value) && (isDrug || !each.isDropped)),
  )
  if (end) return end.value
  if (
    [lastRequest, ...currentClaims(laterReports, 'status')].some(
      (each) => each?.value === 'on-hold',
    )
  )
    return 'on-hold'
  const isOpen =
    lastRequest || laterReports.length > 0 || claims.some(({ fact }) => /placed|refused/.test(fact))
  if (!isOpen) return textAt(order, 'status')
  const isDone =
    !isStandingOrder(order) &&
    claimsAbout(claims, 'reported').some((each) => isSince(each, lastRequest))
  return isDone ? 'completed' : 'active'
}

/** What the pharmacy says against the prescriber, other than by repeating an earlier order. */
function describeDisputes(order: Resource, claims: readonly Claim[], status: string): string[] {
  const shown = doseClaims(order)['dose'] ?? []
  const ordered = claimsAbout(claims, 'dose').filter(
    (each) => placerStanding(each, claims) === STANDING.owner,
  )
  const known = [...shown, ...ordered.map(({ value }) => value)]
  const unitOf = (dose: string): string => dose.slice(dose.indexOf(' '))
  const doses = currentClaims(claims, 'dose')
    .filter((each) => isSince(each, latestClaim(ordered)) && !known.includes(each.value))
    .filter(({ value }) => shown.map(unitOf).includes(unitOf(value)))
    .map(({ value }) => `another department gives the dose as ${value.trim()}.`)
  const request = latestClaim(claimsAbout(claims, 'status').filter(({ value }) => value === status))
  const isUnheeded = request && status !== 'active' && isRefused(request, claims)
  const disputes = [...new Set(doses)]
  if (isUnheeded) disputes.push('the pharmacy could not stop this drug.')
  return disputes
}

/** Returns the status that follows from the claims, and for a drug a note on each dispute. */
export function settleOrder(merged: Resource, claims: Claim[], versions: Resource[]): Resource {
  const status = decideStatus(merged, claims)
  if (typeOf(merged) === 'ServiceRequest') return { status: status.replace(CALLED_OFF, 'revoked') }
  const note = [
    ...valuesAt(merged, 'note').filter((each) => !textAt(each, 'text').startsWith(DISPUTE)),
    ...describeDisputes(merged, claims, status).map((text) => ({ text: DISPUTE + text })),
  ]
  const { statusReason } = [merged, ...versions].find((each) => each['status'] === status) ?? {}
  return { status, statusReason, note: note.length > 0 ? note : undefined }
}
