/**
 * Maps an SIU message to an Appointment. Its parts are the segments for its services (AIS), devices
 * (AIG), rooms (AIL) and people (AIP).
 */
import { zoneMark } from '../../clinical/assumed-zone.ts'
import type { Chart } from './chart.ts'
import { concept, describedConcept, standardConcept, readWords } from './codes.ts'
import { RESTRICTED } from './confidentiality.ts'
import {
  clinician,
  clinicianIdentifier,
  entityIdentifier,
  identifierKey,
  placeName,
} from './datatypes.ts'
import { CLEARED, clearedPaths, table, type Element } from './json.ts'
import { cutBefore, named, type Segment } from './message.ts'
import { textOf } from './observation-value.ts'
import { addObservations } from './observations.ts'

const statusByEvent = table({ cancelled: 'S15 S16', 'entered-in-error': 'S17', noshow: 'S26' })
/** HL7 table 0278, and the usual additions. */
const statusByCode = table({
  pending: 'PENDING',
  waitlist: 'WAITLIST',
  booked: 'BOOKED OVERBOOK SCHEDULED SCH RESCHEDULED CONFIRMED',
  arrived: 'STARTED ARR ARRIVED CHECKEDIN',
  fulfilled: 'COMP COMPLETE COMPLETED',
  cancelled: 'CAN CANCELLED CANCELED DC DISCONTINUED',
  'entered-in-error': 'DELETED',
  noshow: 'NOSHOW DNA',
})
const secondsPer = table({
  1: 'S SEC SECONDS',
  60: 'M MIN MINS MINUTE MINUTES',
  3600: 'H HR HOUR HOURS',
  86400: 'D DAY DAYS',
})
/** The field with the start of a service or resource. Its length is 3 fields later, and its status 6. */
const START_FIELDS: Readonly<Record<string, number>> = { AIS: 4, AIG: 8, AIL: 6, AIP: 6 }
const ROLES: Readonly<Record<string, string>> = { AIG: 'DEV', AIL: 'LOC', AIP: 'PPRF' }
/** The events that add, change or remove a service or a resource, and may list only that one. */
const CHANGES_PART = /^S(?:1[89]|2[012])$/

/** Adds the Appointment of an SIU message, and the observations that come with it. */
export function mapAppointment(chart: Chart): void {
  const { segments, facility, event } = chart
  const [sch] = named(segments, 'SCH')
  // These two block and open slots of a schedule, and so are about no appointment.
  if (sch === undefined || event === 'S23' || event === 'S24') return
  const placer = entityIdentifier(sch.first(1), facility, 'PLAC')
  const filler = entityIdentifier(sch.first(2), facility, 'FILL')
  // An event that ends the whole appointment may mark every part, and the parts are then kept.
  const isRemoved = (part: Segment): boolean => !statusByEvent(event) && isMarkedRemoved(part)
  const listedParts = segments.filter(({ name }) => name in START_FIELDS)
  const remainingParts = listedParts.filter((part) => !isRemoved(part))
  const participants = remainingParts.flatMap((part) => {
    const type = [standardConcept('v3-ParticipationType', ROLES[part.name])]
    return mapActors(part, facility).map((actor) => actor && { type, actor })
  })
  for (const ais of named(listedParts, 'AIS').filter(isRemoved)) ais.markRead(3)
  const statedStatus =
    statusByEvent(event) ??
    chart.lookUp(sch, 25, (code) => statusByCode(code.replace(/[ _-]/g, '')))
  const status = statedStatus ?? 'booked'
  const time = readTimes(chart, sch, CHANGES_PART.test(event) ? [] : remainingParts)
  const appointment = {
    identifier: [placer, filler],
    status,
    cancelationReason: mapCancelationReason(sch, statedStatus),
    serviceType: named(remainingParts, 'AIS').map((ais) => concept(ais.first(3))),
    appointmentType: sch.cleared(8) ?? concept(sch.first(8)),
    reasonCode: sch.cleared(7) ?? [
      concept(sch.first(7)),
      ...named(segments, 'DG1').map(describedConcept),
    ],
    ...time,
    comment: readComment(segments),
    participant: [{ actor: chart.subject }, ...participants].map(
      (each) => each && { ...each, status: 'accepted' },
    ),
  }
  const isRestricted = named(segments, 'DG1').some((dg1) => /^Y/i.test(dg1.get(18)))
  // If the message removes all parts of a kind that it lists, the stored ones are cleared.
  const emptiedElements = [...new Set(listedParts.map(({ name }) => name))]
    .filter((name) => named(remainingParts, name).length === 0)
    .map((name) => (ROLES[name] ? `participant.${ROLES[name]}` : 'serviceType'))
  const key = identifierKey(filler ?? placer) ?? chart.digest
  // A booking (S12) or a rescheduling (S13) implies `booked`. Otherwise that is only a default.
  const statesStatus = statedStatus !== undefined || event === 'S12' || event === 'S13'
  chart.add('Appointment', [key], appointment, isRestricted ? [RESTRICTED] : [], {
    cleared: [...clearedPaths(appointment), ...emptiedElements],
    defaults: statesStatus ? [] : ['status'],
    isPartial: !/^S1[234]$/.test(event),
  })
  addObservations(chart, segments, {})
}

/**
 * Maps SCH-6, the reason for a cancellation or a no-show. Any other stated status clears the
 * reason.
 */
function mapCancelationReason(sch: Segment, status: string | undefined): unknown {
  if (status === undefined) return undefined
  return status === 'cancelled' || status === 'noshow' ? concept(sch.first(6)) : CLEARED
}

/** Whether the action code or the status of a service or resource takes it off the appointment. */
function isMarkedRemoved(part: Segment): boolean {
  const statusField = START_FIELDS[part.name]! + 6
  return part.get(2) === 'D' || /^(?:cancel|delet|dc)/i.test(part.get(statusField))
}

/** Joins the notes that do not belong to an observation. */
function readComment(segments: readonly Segment[]): string {
  const notes = cutBefore(segments, ({ name }) => name === 'OBX' || name === 'RGS')
    .filter(([first]) => first?.name !== 'OBX')
    .flatMap((group) => named(group, 'NTE'))
  return notes.map((nte) => textOf(nte, 3)).join('\n')
}

/**
 * Maps the people, rooms or devices of a segment. Each states its type, or a search for a clinician
 * would match a room too.
 */
function mapActors(part: Segment, facility: string): (Element | undefined)[] {
  if (part.name === 'AIS') return []
  if (part.name === 'AIP') {
    return part.all(3).map((xcn) => {
      const name = clinician(xcn)
      return (
        name && { type: 'Practitioner', identifier: clinicianIdentifier(xcn, facility), ...name }
      )
    })
  }
  const type = part.name === 'AIL' ? 'Location' : 'Device'
  const names = part.all(3).map(part.name === 'AIL' ? placeName : readWords)
  return names.filter(Boolean).map((display) => ({ type, display }))
}

/**
 * Reads the start and the end from TQ1, or else SCH-11, or else the first service or resource that
 * has a time.
 */
function readTimes(chart: Chart, sch: Segment, parts: readonly Segment[]): Element {
  const { times } = chart
  const [tq1] = named(chart.segments, 'TQ1')
  const part = parts.find((each) => each.get(START_FIELDS[each.name]!))
  const sentStart = readStart(chart, sch, tq1, part)
  const sentEnd = tq1?.get(7) ? times.dateTime(tq1, 8) : times.dateTime(sch, 11, 5)
  const { start, end } = times.period(sentStart?.value, sentEnd, 'SCH-11') as {
    start?: string
    end?: string
  }
  if (sentStart === undefined || start === undefined) return {}
  // An Appointment needs times of day, so one that has only a day lasts all of it.
  if (!start.includes('T')) {
    const midnight = times.convert(`${start}T00:00`, 'SCH-11')
    return {
      start: midnight,
      _start: midnight && zoneMark(midnight, times.assumesZone(start)),
      end: times.convert(`${start}T23:59`, 'SCH-11'),
    }
  }
  const seconds = readDuration(sch, tq1, part)
  return {
    start,
    _start: zoneMark(start, times.assumesZone(sentStart.text)),
    // FHIR allows no start without an end, so a missing end is computed from the duration.
    end: end?.includes('T') ? end : addSeconds(start, seconds),
  }
}

/** Reads the start from TQ1-7, or else SCH-11.4, or else the part. `text` is what was sent. */
function readStart(
  { times }: Chart,
  sch: Segment,
  tq1: Segment | undefined,
  part: Segment | undefined,
): { value: string; text: string } | undefined {
  const read = (segment: Segment, field: number, component = 1): ReturnType<typeof readStart> => {
    const value = times.dateTime(segment, field, component)
    return value === undefined ? undefined : { value, text: segment.get(field, component) }
  }
  return (tq1 && read(tq1, 7)) ?? read(sch, 11, 4) ?? (part && read(part, START_FIELDS[part.name]!))
}

/** Reads the length in seconds from TQ1-6, SCH-9, the part or SCH-11. It is 0 if none gives one. */
function readDuration(sch: Segment, tq1: Segment | undefined, part: Segment | undefined): number {
  // SCH-11.3 has a unit and a number, such as `M30`.
  const [, unit = '', length = ''] = /^([SMHD]?)(\d+)$/.exec(sch.get(11, 3)) ?? []
  const ofPart = (): number => {
    if (part === undefined) return 0
    const lengthField = START_FIELDS[part.name]! + 3
    return toSeconds(part.get(lengthField), part.get(lengthField + 1))
  }
  return (
    toSeconds(tq1?.get(6), tq1?.get(6, 2)) ||
    toSeconds(sch.get(9), sch.get(10)) ||
    ofPart() ||
    toSeconds(length, unit)
  )
}

/**
 * Converts a duration, or gives 0. Senders that name no unit mean minutes, although the standard
 * says seconds.
 */
function toSeconds(length = '', unit = ''): number {
  const isNumber = /^\d{1,5}(?:\.\d+)?$/.test(length)
  const unitSeconds = secondsPer(unit || 'M')
  if (!isNumber || unitSeconds === undefined) return 0
  return Number(length) * Number(unitSeconds)
}

/** Adds seconds to a time, and keeps its offset from UTC. */
function addSeconds(start: string, seconds: number): string {
  const clock = new Date(Date.parse(`${start.slice(0, 19)}Z`) + seconds * 1000)
  return clock.toISOString().slice(0, 19) + start.slice(19)
}
