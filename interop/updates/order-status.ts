/**
 * Derives an order's status from what its placer has asked for, and what its filler has said.
 *
 * A claim is one value that one sender gave for a fact. An order's facts are `placed`,
 * `accepted`, `changed`, `status`, `starts`, `stops`, `refused` (a status that the filler refuses),
 * `reported` (it has a final report) and the parts of its dosage. A claim is dropped once its sender
 * says otherwise.
 */
import { textAt, valuesAt } from '../../clinical/json.ts'
import { DISPUTE_NOTE_PREFIX } from '../../clinical/order-marks.ts'
import {
  claimsAbout,
  currentClaims,
  isSecondHand,
  latestClaim,
  originalClaim,
  AUTHORITY,
} from './claims.ts'
import { DOSAGE_FACTS, dosageClaims, WORDED_FACTS } from './dosage-claims.ts'
import { typeOf } from './elements.ts'
import type { Claim, Stamp, Stated } from './state.ts'
import { deriveStop } from './stop-time.ts'
import { compareStamps } from './versions.ts'
import type { Resource } from './view.ts'

const ENDED = /^(?:cancelled|stopped|completed|entered-in-error)$/
const CANCELLED_OR_STOPPED = /^(?:cancelled|stopped)$/

/** Whether a claim is no older than another, or there is no other. */
const isSince = (claim: Claim, other: Claim | undefined): boolean =>
  other === undefined || compareStamps(claim, other) >= 0

/** Whether an order is carried out repeatedly, so that one report does not complete it. */
export const isStandingOrder = (order: Resource): boolean =>
  Boolean(order['occurrenceTiming'] ?? order['occurrencePeriod'] ?? order['asNeededBoolean'])

/** Infers the claims of an order that was stored without any. */
export function orderClaims(order: Resource): Stated {
  const status = textAt(order, 'status').replace('revoked', 'stopped')
  return { ...dosageClaims(order), ...(status !== 'unknown' && { placed: [], status: [status] }) }
}

/**
 * Gives the authority of a version's sender over an order, which its placer owns. A pharmacy counts
 * as the placer of an order that nobody else has placed.
 */
export function authorityOverOrder({ by, role }: Stamp, claims: readonly Claim[]): number {
  const placement = originalClaim(claimsAbout(claims, 'placed'))
  if (!role) return AUTHORITY.owner
  if (placement && placement.by !== by) {
    // Another sender's request counts as the placer's, unless that sender has spoken as the filler.
    const isFiller = claims.some((each) => each.by === by && isSecondHand(each))
    return role === 'action' && !isFiller ? AUTHORITY.owner : AUTHORITY.lowest
  }
  const isSecondary = role === 'copy' || (role === 'notice' && placement?.role === 'statement')
  return isSecondary ? AUTHORITY.secondary : AUTHORITY.owner
}

/**
 * Whether the filler has refused a request since it was made. To cancel and to stop count as one.
 */
function isRefused(request: Claim, claims: readonly Claim[]): boolean {
  const isAboutRequest = ({ value }: Claim): boolean =>
    value === request.value ||
    (CANCELLED_OR_STOPPED.test(value) && CANCELLED_OR_STOPPED.test(request.value))
  return claimsAbout(claims, 'refused').some(
    (each) => isSince(each, request) && isAboutRequest(each),
  )
}

/**
 * Whether a status is the placer's request. A filler that stands in for it has only its current
 * one.
 */
function isRequest(claim: Claim, claims: readonly Claim[]): boolean {
  if (isSecondHand(claim) && claim.isDropped) return false
  return authorityOverOrder(claim, claims) === AUTHORITY.owner
}

/**
 * Lists the statuses that others have reported since the last request, without mere confirmations.
 */
function findLaterReports(
  claims: readonly Claim[],
  requests: readonly Claim[],
  lastRequest: Claim | undefined,
): Claim[] {
  // A late confirmation of a hold must not undo the release.
  const isEcho = (claim: Claim): boolean =>
    claim.role !== 'notice' && requests.some(({ value }) => value === claim.value)
  return claimsAbout(claims, 'status').filter(
    (each) => !requests.includes(each) && !isEcho(each) && isSince(each, lastRequest),
  )
}

/**
 * Decides an order's status from the placer's last request, and what others have reported since.
 * An end comes first, then a hold, and then completion by a final report.
 */
function decideStatus(order: Resource, claims: readonly Claim[]): string {
  const isDrug = typeOf(order) === 'MedicationRequest'
  const requests = claimsAbout(claims, 'status').filter((each) => isRequest(each, claims))
  // A refused request does not count, except that no refusal restarts a drug.
  const isBinding = (request: Claim): boolean =>
    (isDrug && request.value !== 'active') || !isRefused(request, claims)
  const lastRequest = latestClaim(requests.filter(isBinding))
  if (lastRequest && ENDED.test(lastRequest.value)) return lastRequest.value

  const laterReports = findLaterReports(claims, requests, lastRequest)
  const currentReports = currentClaims(laterReports, 'status')
  // A filler may take back its end of a test, but it cannot restart a drug.
  const bindingReports = isDrug ? laterReports : currentReports
  const end = latestClaim(bindingReports.filter(({ value }) => ENDED.test(value)))
  if (end) return end.value
  if ([lastRequest, ...currentReports].some((each) => each?.value === 'on-hold')) return 'on-hold'

  const isKnownToBeOpen =
    lastRequest !== undefined ||
    laterReports.length > 0 ||
    claims.some(({ fact }) => /placed|refused/.test(fact))
  if (!isKnownToBeOpen) return textAt(order, 'status')
  const hasFinalReport = claimsAbout(claims, 'reported').some((each) => isSince(each, lastRequest))
  return hasFinalReport && !isStandingOrder(order) ? 'completed' : 'active'
}

/** Decides the status of a drug whose stop lies ahead. A hold that was not released goes on. */
function decideStatusUntilStop(claims: readonly Claim[]): string {
  const open = claimsAbout(claims, 'status').filter(({ value }) => !ENDED.test(value))
  return latestClaim(open)?.value ?? 'active'
}

/**
 * Lists the values of a part of the dosage that another department has given since the prescriber's
 * last one. It leaves out a value that the prescriber once ordered. Other words, and a dose in
 * another unit, may mean the same, so they count only if they come in a change.
 */
function findDisputed(
  fact: string,
  charted: readonly string[],
  claims: readonly Claim[],
): string[] {
  const prescribed = claimsAbout(claims, fact).filter(
    (each) => authorityOverOrder(each, claims) === AUTHORITY.owner,
  )
  // An order that was placed in encoded form has no owner's claims until it is changed.
  const placement = originalClaim(claimsAbout(claims, 'placed'))
  const placed = claimsAbout(claims, fact).filter(
    ({ by, firstMs }) => by === placement?.by && firstMs === placement?.firstMs,
  )
  const undisputed = ['', ...charted, ...[...prescribed, ...placed].map(({ value }) => value)]
  const unitOf = (dose: string): string => dose.slice(dose.indexOf(' '))
  const isComparable = ({ value }: Claim): boolean =>
    fact === 'dose' ? charted.map(unitOf).includes(unitOf(value)) : !WORDED_FACTS.includes(fact)
  const isChange = ({ by, role }: Claim): boolean =>
    claimsAbout(claims, 'changed').some((each) => each.by === by && each.role === role)
  return currentClaims(claims, fact)
    .filter((each) => isSince(each, latestClaim(prescribed)) && !undisputed.includes(each.value))
    .filter((each) => isComparable(each) || isChange(each))
    .map(({ value }) => value.trim())
}

/** Describes what the pharmacy says against the prescriber: another dosage, or a refusal to stop. */
function describeDisputes(order: Resource, claims: readonly Claim[], status: string): string[] {
  const charted = dosageClaims(order)
  const disputes = DOSAGE_FACTS.flatMap((fact) =>
    [...new Set(findDisputed(fact, charted[fact] ?? [], claims))].map(
      (value) => `another department gives the ${fact} as ${value}.`,
    ),
  )
  const request = latestClaim(claimsAbout(claims, 'status').filter(({ value }) => value === status))
  const isUnheeded = request && status !== 'active' && isRefused(request, claims)
  if (isUnheeded) disputes.push('the pharmacy could not stop this drug.')
  return disputes
}

/** Returns the status that follows from the claims, and for a drug a note on each dispute. */
export function deriveOrder(merged: Resource, claims: Claim[], versions: Resource[]): Resource {
  const status = decideStatus(merged, claims)
  if (typeOf(merged) === 'ServiceRequest')
    return { status: status.replace(CANCELLED_OR_STOPPED, 'revoked') }
  const note = [
    ...valuesAt(merged, 'note').filter(
      (each) => !textAt(each, 'text').startsWith(DISPUTE_NOTE_PREFIX),
    ),
    ...describeDisputes(merged, claims, status).map((text) => ({
      text: DISPUTE_NOTE_PREFIX + text,
    })),
  ]
  // The reason comes from the first version that has the decided status.
  const { statusReason } = [merged, ...versions].find((each) => each['status'] === status) ?? {}
  const stop = deriveStop(merged, claims, status, () => decideStatusUntilStop(claims))
  return { ...stop, statusReason, note: note.length > 0 ? note : undefined }
}
