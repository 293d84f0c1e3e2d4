/** FHIR has one Observation for a blood pressure, where HL7 v2 has an OBX for each half. */
import { LOINC, standardConcept } from './codes.ts'
import { quantity, type Unit } from './datatypes.ts'
import type { Element } from './json.ts'
import type { Segment } from './message.ts'

export const PRESSURE_PANEL = '85354-9'
/** Systolic and diastolic. */
export const HALVES: readonly string[] = ['8480-6', '8462-4']
const OWN_TO_HALF = /^(?:code|value[A-Z]\w+|dataAbsentReason|interpretation|referenceRange)$/

export const loinc = (code: string): Element => ({ system: LOINC, code })
const isVoid = (status: unknown): boolean => /^(?:cancelled|entered-in-error)$/.test(String(status))

/** The status of a record whose parts have several. It is void only if all of them are. */
export function jointStatus(statuses: readonly string[]): string {
  const order = ['corrected', 'amended', 'preliminary', 'final']
  return order.find((each) => statuses.includes(each)) ?? statuses[0]!
}

/** Gives each half the other one of its time and site. An equal OBX-4 counts before their order. */
export function pairHalves<T extends { readonly obx: Segment; readonly half: number }>(
  results: readonly T[],
): Map<T, T> {
  const partners = new Map<T, T>()
  for (const fields of [
    [4, 14, 20],
    [14, 20],
  ]) {
    const waiting = new Map<string, T[]>()
    for (const each of results.filter((one) => one.half >= 0 && !partners.has(one))) {
      const key = fields.map((field) => each.obx.raw(field)).join('|')
      const queue = waiting.get(key) ?? []
      waiting.set(key, queue)
      const other = queue[0]?.half === 1 - each.half ? queue.shift() : undefined
      if (other) partners.set(each, other).set(other, each)
      else queue.push(each)
    }
  }
  return partners
}

/** `halves` are Observations in the order of `HALVES`. One may be missing. */
export function panelOf(halves: readonly (Element | undefined)[]): Element {
  const sent = halves.filter((each) => each !== undefined)
  const status = jointStatus(sent.map((each) => String(each['status'])))
  const members = (half: Element, isOwn: boolean): [string, unknown][] =>
    Object.entries(half).filter(([name, value]) => value && OWN_TO_HALF.test(name) === isOwn)
  const component = HALVES.map((code, at) => {
    const half = halves[at]
    if (half && (isVoid(status) || !isVoid(half['status'])))
      return Object.fromEntries(members(half, true))
    const dataAbsentReason = standardConcept('data-absent-reason', half ? 'error' : 'unknown')
    return { code: { coding: [loinc(code)] }, dataAbsentReason }
  })
  const notes = sent.map((each) => each['note']).filter(Array.isArray)
  return {
    ...Object.fromEntries(sent.toReversed().flatMap((half) => members(half, false))),
    ...(notes.length > 0 && { note: notes.flat() }),
    status,
    code: { coding: [loinc(PRESSURE_PANEL)], text: 'Blood pressure' },
    component,
  }
}

/** The components of a pressure that one OBX gives as `120/80`, or as `^120^/^80`. */
export function halvesIn(obx: Segment, unit: Unit): Element[] | undefined {
  const [, ...numbers] = /^\^?(\d{1,3})[ ^]?\/[ ^]?(\d{1,3})$/.exec(obx.raw(5)) ?? []
  if (numbers.length === 0) return undefined
  obx.skip(5)
  return numbers.map((number, at) => ({
    code: { coding: [loinc(HALVES[at]!)] },
    valueQuantity: quantity(number, unit),
  }))
}
