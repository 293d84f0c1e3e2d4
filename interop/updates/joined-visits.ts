/**
 * Tells whether the Encounters of C-CDA documents are one visit, and joins them.
 *
 * A document may name a visit in its header, in its list of encounters and inside its entries. Each
 * of these is a mention. A joined Encounter is its main mention, completed from the others. An
 * extension says what was added, since release 0.5.0 stored the main mention alone (ADR 0173).
 */
import { listOf, objectOf, textAt, valuesAt } from '../../clinical/json.ts'
import { isEqual, msOf, numbersOf, timeOf } from './elements.ts'
import type { Resource } from './view.ts'

const JOINED_URI = 'urn:stele:ccda:before-joining'
const MENTION_URI = 'urn:stele:ccda:mention'
const LISTS = ['identifier', 'type', 'participant', 'reasonCode', 'location', 'diagnosis']
const VALUES = ['status', 'class', 'period', 'hospitalization']

const dayOf = (time: string): string => time.slice(0, 10)
const endOf = (visit: Resource): string => textAt(visit, 'period.end')
const isVoid = (visit: Resource): boolean =>
  /^(?:cancelled|entered-in-error)$/.test(textAt(visit, 'status'))

/** Whether both state one start. A date alone agrees with every time of its day. */
export function startTogether(a: Resource, b: Resource): boolean {
  const one = timeOf(a)
  const other = timeOf(b)
  if (one === '' || other === '') return false
  if (one.includes('T') && other.includes('T')) return msOf(one) === msOf(other)
  return dayOf(one) === dayOf(other)
}

/** Whether both have a type in one code system, and share no code. */
function haveOtherTypes(a: Resource, b: Resource): boolean {
  const others = valuesAt(b, 'type.coding')
  const shareA = (...names: string[]): boolean =>
    valuesAt(a, 'type.coding').some((one) =>
      others.some((other) => names.every((name) => textAt(one, name) === textAt(other, name))),
    )
  return shareA('system') && !shareA('system', 'code')
}

const startsDuring = (visit: Resource, stay: Resource): boolean =>
  dayOf(timeOf(stay)) <= dayOf(timeOf(visit)) &&
  dayOf(timeOf(visit)) <= dayOf(endOf(stay) || timeOf(stay))

/**
 * Whether two mentions can be of one visit. Some vendors give one id to different visits, so their
 * times and types must agree too. Two entries of one list (`areListed`) need the same start.
 */
export function mayBeOneVisit(a: Resource, b: Resource, { areListed = false } = {}): boolean {
  const numbers = numbersOf(b)
  if (!numbersOf(a).some((each) => numbers.includes(each)) || isVoid(a) !== isVoid(b)) return false
  const starts = [timeOf(a), timeOf(b)]
  // One visit may be listed once for each of its billing codes.
  if (startTogether(a, b) && starts.every((each) => each.includes('T'))) return true
  if (haveOtherTypes(a, b)) return false
  if (starts.includes('') || startTogether(a, b)) return true
  return !areListed && (startsDuring(a, b) || startsDuring(b, a))
}

/** Takes the start of the earlier day, and the first end that is not before it. */
function joinPeriods(visit: Resource, mention: Resource): unknown {
  const own = timeOf(visit)
  const other = timeOf(mention)
  const start = own === '' || (other !== '' && dayOf(other) < dayOf(own)) ? other : own
  const isInOrder = (end: string): boolean => !(Date.parse(end) < Date.parse(start))
  const end = [endOf(visit), endOf(mention)].find((each) => each !== '' && isInOrder(each))
  if (start === own && (end === undefined || end === endOf(visit))) return visit['period']
  return { ...(start && { start }), ...(end && { end }) }
}

/** Returns the elements of a visit that a further mention completes. */
function additionsFrom(visit: Resource, mention: Resource): Resource {
  const lists = LISTS.map((name) => {
    const own = listOf(visit[name])
    const added = listOf(mention[name]).filter((each) => !own.some((one) => isEqual(one, each)))
    return [name, added.length > 0 ? [...own, ...added] : undefined]
  })
  const isUnknown = visit['status'] === 'unknown'
  const values = {
    status: isUnknown ? mention['status'] : undefined,
    class: textAt(visit, 'class.code') === 'UNK' ? mention['class'] : undefined,
    period: joinPeriods(visit, mention),
    hospitalization: visit['hospitalization'] ?? mention['hospitalization'],
  }
  const elements = [...lists, ...Object.entries(values)] as [string, unknown][]
  return Object.fromEntries(
    elements.filter(([name, value]) => value !== undefined && !isEqual(value, visit[name])),
  )
}

/** Completes the main mention from the others. It takes the labels of each that adds something. */
export function joinMentions(main: Resource, others: readonly Resource[]): Resource {
  let visit = main
  for (const mention of others) {
    const additions = additionsFrom(visit, mention)
    if (Object.keys(additions).length === 0) continue
    const labels = valuesAt([visit, mention], 'meta.security')
    const security = [...new Map(labels.map((each) => [JSON.stringify(each), each])).values()]
    visit = { ...visit, ...additions, ...(security.length > 0 && { meta: { security } }) }
  }
  if (visit === main) return main
  // A list only grows, so its former length is enough.
  const before = [...LISTS, ...VALUES]
    .filter((name) => visit[name] !== main[name])
    .map((name) => {
      const value = main[name] ?? null
      return [name, Array.isArray(value) ? value.length : value]
    })
  const valueString = JSON.stringify(Object.fromEntries(before))
  return { ...visit, extension: [{ url: JOINED_URI, valueString }] }
}

/** Returns the elements in which a joined Encounter differs from its main mention. */
export function withoutOtherMentions(visit: Resource): Resource {
  const mark = valuesAt(visit, 'extension').find((each) => textAt(each, 'url') === JOINED_URI)
  if (mark === undefined) return {}
  const before = parseMark(textAt(mark, 'valueString'))
  const elements = [...LISTS, ...VALUES]
    .filter((name) => name in before)
    .map((name) => {
      const value = before[name] ?? undefined
      return [name, typeof value === 'number' ? listOf(visit[name]).slice(0, value) : value]
    })
  return { ...Object.fromEntries(elements), extension: undefined }
}

/** A FHIR client can write the extension too, so one that is not JSON counts as empty. */
function parseMark(text: string): Resource {
  try {
    return objectOf(JSON.parse(text))
  } catch (error) {
    if (error instanceof SyntaxError) return {}
    throw error
  }
}

/** Makes the reference by which an original lists a mention that was joined into another. */
export const citeJoined = (reference: string, mention: string): Resource => ({
  reference,
  extension: [{ url: MENTION_URI, valueUri: mention }],
})

/** Returns the `context` of an original with the references that it had before the joining. */
export function withMentionsCited({ context }: Resource): Resource {
  const asMentioned = (cited: unknown): unknown =>
    textAt(cited, 'extension.url') === MENTION_URI
      ? { reference: textAt(cited, 'extension.valueUri') }
      : cited
  const elements = Object.entries(objectOf(context)).map(([name, value]) => [
    name,
    Array.isArray(value) ? value.map(asMentioned) : value,
  ])
  return elements.length > 0 ? { context: Object.fromEntries(elements) } : {}
}

/** The element by which a C-CDA entry of each type refers to its visit. */
export const VISIT_ELEMENTS: Readonly<Record<string, string>> = {
  Condition: 'encounter',
  DiagnosticReport: 'encounter',
  Immunization: 'encounter',
  MedicationAdministration: 'context',
  MedicationRequest: 'encounter',
  MedicationStatement: 'context',
  Observation: 'encounter',
  Procedure: 'encounter',
  ServiceRequest: 'encounter',
}

/** For each of those types, the reduction that takes the reference out. */
export const WITHOUT_VISIT = Object.fromEntries(
  Object.entries(VISIT_ELEMENTS).map(([type, name]) => [
    type,
    (): Resource => ({ [name]: undefined }),
  ]),
)
