/**
 * Joins the systolic and the diastolic OBX of a blood pressure into the one Observation that FHIR
 * has for it.
 */
import { LOINC, standardConcept } from './codes.ts'
import { quantity, type Unit } from './datatypes.ts'
import type { Element } from './json.ts'
import type { Segment } from './message.ts'

export const PRESSURE_PANEL = '85354-9'
/** The LOINC codes of the systolic and the diastolic pressure. */
export const COMPONENT_CODES: readonly string[] = ['8480-6', '8462-4']
const COMPONENT_ELEMENTS = /^(?:code|value[A-Z]\w+|dataAbsentReason|interpretation|referenceRange)$/

export const loinc = (code: string): Element => ({ system: LOINC, code })
const isVoid = (status: unknown): boolean => /^(?:cancelled|entered-in-error)$/.test(String(status))

/**
 * Gives the status of a record whose lines or components have several. A correction comes first,
 * and one preliminary part keeps it from being final. Without any of those, the first part decides.
 */
export function jointStatus(statuses: readonly string[]): string {
  const order = ['corrected', 'amended', 'preliminary', 'final']
  return order.find((each) => statuses.includes(each)) ?? statuses[0]!
}

/**
 * The OBX fields that must agree, in two rounds: sub-id, time and site, and then only time and
 * site.
 */
const PAIRING_FIELDS = [
  [4, 14, 20],
  [14, 20],
]

interface Pairable {
  readonly obx: Segment
  readonly pressure: 'systolic' | 'diastolic' | undefined
}

export function pressureKind(code: string | undefined): Pairable['pressure'] {
  const [systolic, diastolic] = COMPONENT_CODES
  if (code === systolic) return 'systolic'
  return code === diastolic ? 'diastolic' : undefined
}

/** Maps each systolic result to its diastolic one, and the reverse. */
export function pairPressures<T extends Pairable>(results: readonly T[]): Map<T, T> {
  const partners = new Map<T, T>()
  for (const fields of PAIRING_FIELDS) {
    // For each key, the pressures of one kind that still wait for one of the other kind.
    const waiting = new Map<string, T[]>()
    for (const each of results.filter((one) => one.pressure && !partners.has(one))) {
      const key = fields.map((field) => each.obx.raw(field)).join('|')
      const queue = waiting.get(key) ?? []
      waiting.set(key, queue)
      const [other] = queue
      if (other === undefined || other.pressure === each.pressure) {
        queue.push(each)
        continue
      }
      queue.shift()
      partners.set(each, other)
      partners.set(other, each)
    }
  }
  return partners
}

/** Makes a panel of a systolic and a diastolic Observation. One of them may be missing. */
export function buildPressurePanel(
  systolic: Element | undefined,
  diastolic: Element | undefined,
): Element {
  const pressures = [systolic, diastolic]
  const sent = pressures.filter((each) => each !== undefined)
  const status = jointStatus(sent.map((each) => String(each['status'])))
  const filled = (observation: Element): [string, unknown][] =>
    Object.entries(observation).filter(([, value]) => value)
  const component = COMPONENT_CODES.map((code, at) => {
    const pressure = pressures[at]
    // A pressure that is withdrawn while the panel stays valid must not show its value.
    const isWithdrawnAlone = isVoid(pressure?.['status']) && !isVoid(status)
    if (pressure && !isWithdrawnAlone)
      return Object.fromEntries(filled(pressure).filter(([name]) => COMPONENT_ELEMENTS.test(name)))
    const dataAbsentReason = standardConcept('data-absent-reason', pressure ? 'error' : 'unknown')
    return { code: { coding: [loinc(code)] }, dataAbsentReason }
  })
  // Where both have an element of the panel, the systolic one counts.
  const shared = sent
    .toReversed()
    .flatMap(filled)
    .filter(([name]) => !COMPONENT_ELEMENTS.test(name))
  const notes = sent.map((each) => each['note']).filter(Array.isArray)
  return {
    ...Object.fromEntries(shared),
    ...(notes.length > 0 && { note: notes.flat() }),
    status,
    code: { coding: [loinc(PRESSURE_PANEL)], text: 'Blood pressure' },
    component,
  }
}

/** The components of a pressure that one OBX gives as `120/80`, or as `^120^/^80`. */
export function parsePressureComponents(obx: Segment, unit: Unit): Element[] | undefined {
  const [, ...numbers] = /^\^?(\d{1,3})[ ^]?\/[ ^]?(\d{1,3})$/.exec(obx.raw(5)) ?? []
  if (numbers.length === 0) return undefined
  obx.markRead(5)
  return numbers.map((number, at) => ({
    code: { coding: [loinc(COMPONENT_CODES[at]!)] },
    valueQuantity: quantity(number, unit),
  }))
}
