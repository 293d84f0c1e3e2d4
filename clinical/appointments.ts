/** Reads Appointments, and chooses the ones that a patient must think of next. */
import { hasAssumedZone } from './assumed-zone.ts'
import { distinct, textAt, textOf, valuesAt, type Json } from './json.ts'
import { conceptWords, hasPassed, instantOf } from './values.ts'

const HOUR_MS = 3_600_000
const DAY_MS = 24 * HOUR_MS
/** An appointment without a length counts for this long, since she may be late or still waiting. */
const ASSUMED_LENGTH_MS = 2 * HOUR_MS
/** A proposal and a place on a waiting list are no appointments yet. */
const EXPECTED = /^(?:booked|pending|arrived|checked-in)$/

export const isAppointment = (json: Json | undefined): boolean =>
  json?.['resourceType'] === 'Appointment'

/** What an appointment is for, or ''. */
export const appointmentTitle = (json: Json): string =>
  textOf(json['description']) ||
  distinct(valuesAt(json, 'serviceType').map(conceptWords)).join(', ') ||
  conceptWords(json['specialty']) ||
  conceptWords(json['appointmentType'])

/** The instructions for the patient, and the comment, where the notes of an SIU message are stored. */
export const appointmentNotes = (json: Json): string =>
  distinct([textOf(json['patientInstruction']), textOf(json['comment'])]).join('\n')

/** The type of resource that a participant's actor is, or '' if it does not say. */
function actorType(actor: unknown): string {
  const named = /(?:^|\/)([A-Z][A-Za-z]+)[/?]/.exec(textAt(actor, 'reference'))?.[1]
  return named ?? textAt(actor, 'type')
}

/** With whom and where it takes place, as the appointment itself names them. */
export const appointmentParties = (json: Json | undefined): string[] =>
  distinct(
    valuesAt(json, 'participant.actor')
      .filter((actor) => /^(?:Practitioner|Location|HealthcareService)$/.test(actorType(actor)))
      .map((actor) => textAt(actor, 'display')),
  )

const startMsOf = (json: Json | undefined): number => instantOf(textAt(json, 'start'))

/**
 * How much later than its stored times an appointment may be. An assumed UTC may stand for any zone,
 * and an offset that was taken from the message may miss a change of the clocks.
 */
function doubtMsOf(json: Json | undefined): number {
  if (!hasAssumedZone(json)) return 0
  return textAt(json, 'start').endsWith('Z') ? DAY_MS / 2 : HOUR_MS
}

/** Whether the patient is still expected. An appointment that has begun counts until its end. */
function isUpcoming(json: Json | undefined, nowMs: number): boolean {
  if (!isAppointment(json) || !EXPECTED.test(textAt(json, 'status'))) return false
  const hasDeclined = valuesAt(json, 'participant').some(
    (each) =>
      textAt(each, 'status') === 'declined' && actorType(valuesAt(each, 'actor')[0]) === 'Patient',
  )
  if (hasDeclined || startMsOf(json) === -Infinity) return false
  const start = textAt(json, 'start')
  const end = textAt(json, 'end')
  const hasLength = instantOf(end) > instantOf(start)
  const sureMs = nowMs - doubtMsOf(json)
  return hasLength ? !hasPassed(end, sureMs) : !hasPassed(start, sureMs - ASSUMED_LENGTH_MS)
}

/**
 * Chooses the appointments that are under way, the next one, and those that begin less than a day
 * after it, in order. Otherwise this afternoon's visit would hide the instruction to fast for
 * tomorrow morning's.
 */
export function nextAppointments<T extends { readonly json?: Json | undefined }>(
  records: readonly T[],
  nowMs: number,
): T[] {
  const upcoming = records
    .filter(({ json }) => isUpcoming(json, nowMs))
    .sort((a, b) => startMsOf(a.json) - startMsOf(b.json))
  const next = upcoming.find(({ json }) => startMsOf(json) > nowMs)
  const untilMs = Math.max(startMsOf(next?.json), nowMs) + DAY_MS
  return upcoming.filter(({ json }) => startMsOf(json) < untilMs)
}
