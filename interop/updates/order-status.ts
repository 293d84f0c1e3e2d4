/** Settles an order from what its placer has asked for, and what its filler has said. */
import { textAt, valuesAt } from '../../clinical/json.ts'
import { about, current, isSecondHand, latest, original } from './claims.ts'
import { typeOf } from './elements.ts'
import type { Claim, Stamp, Stated } from './state.ts'
import { compareStamps } from './versions.ts'
import type { Resource } from './view.ts'

const ENDED = /^(?:cancelled|stopped|completed|entered-in-error)$/
const CALLED_OFF = /^(?:cancelled|stopped)$/
/** Of a taper, so many doses are compared. */
const STEPS_MAX = 16
const DISPUTE = 'Check with the prescriber: '

const isSince = (claim: Claim, other: Claim | undefined): boolean =>
  other === undefined || compareStamps(claim, other) >= 0

export const isStanding = (order: Resource): boolean =>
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

/** The placer has 0. A pharmacy counts as the placer of an order that nobody else has placed. */
export function placerStanding({ by, role }: Stamp, claims: readonly Claim[]): number {
  const placed = original(about(claims, 'placed'))
  if (!role) return 0
  if (placed && placed.by !== by) {
    const isFiller = claims.some((each) => each.by === by && isSecondHand(each))
    return role === 'action' && !isFiller ? 0 : -2
  }
  return role === 'copy' || (role === 'notice' && placed?.role === 'statement') ? -1 : 0
}

/** A request holds until the filler refuses it. */
const isRefused = (request: Claim, claims: readonly Claim[]): boolean =>
  about(claims, 'refused').some(
    (each) =>
      isSince(each, request) &&
      (each.value === request.value ||
        [each, request].every(({ value }) => CALLED_OFF.test(value))),
  )

function statusOf(order: Resource, claims: readonly Claim[]): string {
  const isDrug = typeOf(order) === 'MedicationRequest'
  const all = about(claims, 'status')
  const requests = all.filter(
    (each) => placerStanding(each, claims) === 0 && !(isSecondHand(each) && each.isDropped),
  )
  // No refusal restarts a drug.
  const wish = latest(
    requests.filter((each) => (isDrug && each.value !== 'active') || !isRefused(each, claims)),
  )
  if (wish && ENDED.test(wish.value)) return wish.value
  // A late confirmation of a hold must not undo the release.
  const isEcho = (claim: Claim): boolean =>
    claim.role !== 'notice' && requests.some(({ value }) => value === claim.value)
  const news = all.filter(
    (each) => !requests.includes(each) && !isEcho(each) && isSince(each, wish),
  )
  const end = latest(news.filter((each) => ENDED.test(each.value) && (isDrug || !each.isDropped)))
  if (end) return end.value
  if ([wish, ...current(news, 'status')].some((each) => each?.value === 'on-hold')) return 'on-hold'
  const isOpen = wish || news.length > 0 || claims.some(({ fact }) => /placed|refused/.test(fact))
  if (!isOpen) return textAt(order, 'status')
  const isDone = !isStanding(order) && about(claims, 'reported').some((each) => isSince(each, wish))
  return isDone ? 'completed' : 'active'
}

/** What the pharmacy says against the prescriber, other than by repeating an earlier order. */
function disputesOf(order: Resource, claims: readonly Claim[], status: string): string[] {
  const shown = doseClaims(order)['dose'] ?? []
  const ordered = about(claims, 'dose').filter((each) => placerStanding(each, claims) === 0)
  const known = [...shown, ...ordered.map(({ value }) => value)]
  const unitOf = (dose: string): string => dose.slice(dose.indexOf(' '))
  const doses = current(claims, 'dose')
    .filter((each) => isSince(each, latest(ordered)) && !known.includes(each.value))
    .filter(({ value }) => shown.map(unitOf).includes(unitOf(value)))
    .map(({ value }) => `another department gives the dose as ${value.trim()}.`)
  const request = latest(about(claims, 'status').filter(({ value }) => value === status))
  const isUnheeded = request && status !== 'active' && isRefused(request, claims)
  return [...new Set(doses), ...(isUnheeded ? ['the pharmacy could not stop this drug.'] : [])]
}

export function settleOrder(merged: Resource, claims: Claim[], versions: Resource[]): Resource {
  const status = statusOf(merged, claims)
  if (typeOf(merged) === 'ServiceRequest') return { status: status.replace(CALLED_OFF, 'revoked') }
  const note = [
    ...valuesAt(merged, 'note').filter((each) => !textAt(each, 'text').startsWith(DISPUTE)),
    ...disputesOf(merged, claims, status).map((text) => ({ text: DISPUTE + text })),
  ]
  const { statusReason } = [merged, ...versions].find((each) => each['status'] === status) ?? {}
  return { status, statusReason, note: note.length > 0 ? note : undefined }
}
