/** Tells what can be known of a medicine's record without reading it together with other records. */
import { dosagesOf, expiryOf, lastDayOf, startOf } from '../course.ts'
import { read, writtenDate } from '../facts.ts'
import { textAt, textsAt, valuesAt, type Json } from '../json.ts'
import { Links, type Entry } from '../links.ts'
import { citedDrug } from '../medication.ts'
import { WARD_ORDER_MS } from '../summary/medicines/ward-use.ts'
import { RECENT_MS, standingOf } from '../standing.ts'
import { drugOf, ingredientsIn, withoutStrength } from '../terminology/drugs.ts'
import { DAY_MS, instantOf } from '../values.ts'
import { scheduleKey } from './citations.ts'
import { shapeOf } from './shape.ts'

export interface MedicineOutline {
  /** The resource without its ids, times and amounts. */
  readonly shape: string
  /** The same with its amounts. */
  readonly exactShape: string
  /** Each date by which a rule may find it to be the later one, or ''. See `DATE_AT`. */
  readonly dates: readonly string[]
  /** Outside this time it is past, whatever it cites. */
  readonly liveMs: readonly [from: number, until: number]
  readonly schedule: string | undefined
  /** It has a date of its own, and is on no home list. */
  readonly isSerial: boolean
}

/** Where an outline has the record's own date, the start of its dose, and its expiry. */
export const DATE_AT = { own: 0, start: 1, expiry: 2 } as const
const NO_LINKS = new Links<Entry>([])

/** Writes dosages without their amounts and dates, which change from dose to dose. */
export const dosageShape = (json: Json): string =>
  JSON.stringify(dosagesOf(json), (key, value: unknown) => {
    if (key === 'count') return value === 1
    if (typeof value === 'number') return 0
    return typeof value === 'string' ? value.replaceAll(/\d[\d.,]*/g, '0') : value
  })

function datesOf(json: Json): string[] {
  const own = writtenDate(json)
  return [
    own,
    textAt(json, 'dateAsserted') || own,
    expiryOf(json),
    textAt(json, 'dateAsserted', 'whenHandedOver', 'whenPrepared'),
    textAt(json, 'authoredOn'),
    startOf(json),
    lastDayOf(json),
    textAt(json, 'dispenseRequest.validityPeriod.start'),
    textsAt(json, 'dosageInstruction.timing.event').sort().at(-1) ?? '',
  ]
}

/** Whether the record is past by its own status and dates. An inferred end also depends on the drug. */
function isPastAt(entry: Entry, nowMs: number): boolean {
  const one = read(entry, NO_LINKS, { nowMs })
  return one.ended === undefined && standingOf(one, nowMs) === 'past'
}

function liveTimeOf(entry: Entry, dates: readonly string[]): [number, number] {
  const times = dates.map(instantOf).filter(Number.isFinite)
  if (times.length === 0) return [-Infinity, Infinity]
  const from = Math.min(...times) - RECENT_MS - DAY_MS
  const until = Math.max(...times) + RECENT_MS + DAY_MS
  return [isPastAt(entry, from) ? from : -Infinity, isPastAt(entry, until) ? until : Infinity]
}

export function outlineMedicine(entry: Entry): MedicineOutline {
  const json = entry.json!
  const { resourceType } = json
  const dates = datesOf(json)
  const expiryMs = instantOf(expiryOf(json))
  // What the rules make of one date against another, and of what a shape leaves out.
  const findings = [
    expiryMs < instantOf(textAt(json, 'dispenseRequest.validityPeriod.start')),
    Math.abs(expiryMs - instantOf(textAt(json, 'authoredOn'))) < WARD_ORDER_MS,
    'encounter' in json,
    textsAt(json, 'contained.identifier.value'),
  ]
  const plain = { ...json, meta: valuesAt(json, 'meta.tag') }
  const undosed = { ...plain, dosage: undefined, dosageInstruction: undefined }
  return {
    shape: shapeOf([undosed, dosageShape(json), findings], 'with numbers'),
    exactShape: shapeOf([plain, findings], 'with numbers'),
    dates,
    liveMs: liveTimeOf(entry, dates),
    schedule: resourceType === 'MedicationDispense' ? scheduleKey(entry) : undefined,
    isSerial:
      !(resourceType === 'MedicationStatement' && 'context' in json) &&
      Number.isFinite(instantOf(dates[DATE_AT.own]!)),
  }
}

/** Lists the names and codes of the drug that a medicine's record, or a Medication, states itself. */
export function medicineTopics(entry: Entry): string[] {
  const json = entry.json!
  const citing = {
    medicationReference: { reference: '#drug' },
    contained: [{ ...json, id: 'drug' }],
  }
  const stating = { ...entry, json: json['resourceType'] === 'Medication' ? citing : json }
  const { name, concept = json['medicationCodeableConcept'] } = citedDrug(stating, NO_LINKS)
  const names = [drugOf(concept, name)?.key ?? '', withoutStrength(name), ...ingredientsIn(name)]
  return [...names, ...textsAt(concept, 'coding.code')]
}
