/**
 * Keeps when a drug is stopped, as the end of its period of use.
 *
 * A claim is what one sender has said about an order. `stops` has the time of a stop, and `starts`
 * that of an order which takes effect later.
 */
import { lastDayOf, startOf } from '../../clinical/course.ts'
import { textAt, valuesAt } from '../../clinical/json.ts'
import { claimsAbout, currentClaims } from './claims.ts'
import type { Claim } from './state.ts'
import type { Resource } from './view.ts'

/** R4 has no such element, so this is the extension that stands for the one in R5. */
const PERIOD_URI =
  'http://hl7.org/fhir/5.0/StructureDefinition/extension-MedicationRequest.effectiveDosePeriod'

const isPeriod = (extension: unknown): boolean => textAt(extension, 'url') === PERIOD_URI
const timeMs = ({ value }: Claim): number => Date.parse(value)

export const hasStopTime = (order: Resource): boolean => valuesAt(order, 'extension').some(isPeriod)

/** Gives the extensions without a stop's time. Release 0.5.0 stored none. */
export function withoutStopTime(order: Resource): { extension: unknown[] | undefined } {
  const others = valuesAt(order, 'extension').filter((each) => !isPeriod(each))
  return { extension: others.length > 0 ? others : undefined }
}

/** Finds the earliest stop in force. A mere confirmation counts only if nothing else has a time. */
function findStop(claims: readonly Claim[]): Claim | undefined {
  const stops = currentClaims(claims, 'stops').filter(({ value }) => value !== '')
  const firstHand = stops.filter(({ role }) => role !== 'copy')
  return (firstHand.length > 0 ? firstHand : stops).toSorted((a, b) => timeMs(a) - timeMs(b))[0]
}

/** Whether a stop lies after every message about its order, and nobody has stopped the drug at once. */
function isPending(stop: Claim, claims: readonly Claim[]): boolean {
  const isUndated = ({ value, role }: Claim): boolean => value === '' && role !== 'copy'
  if (currentClaims(claims, 'stops').some(isUndated)) return false
  const messageTimes = claims.flatMap(({ recorded, sent }) => sent ?? recorded ?? [])
  return messageTimes.length > 0 && messageTimes.every((ms) => ms < timeMs(stop))
}

/**
 * Gives a drug the time of its stop. While that lies ahead, the drug keeps `statusUntilStop`, and
 * readers end it by the date.
 */
export function deriveStop(
  order: Resource,
  claims: readonly Claim[],
  status: string,
  statusUntilStop: () => string,
): Resource {
  if (claimsAbout(claims, 'stops').length === 0) return { status }
  const { extension } = withoutStopTime(order)
  const stop = findStop(claims)
  if (!stop || !/^(?:cancelled|stopped)$/.test(status)) return { status, extension }
  // Many senders repeat the order's start in every message. Such a time does not put off a stop.
  const starts = [startOf(order), ...claimsAbout(claims, 'starts').map(({ value }) => value)]
  if (starts.some((start) => Date.parse(start) >= timeMs(stop))) return { status, extension }

  const isAhead = status === 'stopped' && isPending(stop, claims)
  const statusNow = isAhead ? statusUntilStop() : status
  const endsEarlier = Date.parse(lastDayOf({ ...order, extension })) < timeMs(stop)
  if (endsEarlier) return { status: statusNow, extension }
  const period = { url: PERIOD_URI, valuePeriod: { end: stop.value } }
  return { status: statusNow, extension: [...(extension ?? []), period] }
}
