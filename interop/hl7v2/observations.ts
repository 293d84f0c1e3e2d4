/** Maps OBX segments, with the NTE segments after them, to Observations and documents. */
import { emergencyKindOf } from '../../clinical/emergency-kind.ts'
import { ucumCode } from '../../clinical/units/spellings.ts'
import { isUcum } from '../../clinical/units/ucum-syntax.ts'
import type { Hints } from '../conversion.ts'
import { OWN_DOCUMENT } from '../fhir/links.ts'
import { SECTION_URI } from '../updates/elements.ts'
import { eventTimeElements } from '../updates/event-time.ts'
import { CLINICAL_NOTE } from '../us-core.ts'
import {
  HALVES,
  halvesIn,
  jointStatus,
  loinc,
  pairHalves,
  panelOf,
  PRESSURE_PANEL,
} from './blood-pressure.ts'
import { meaningOf, type Meaning, type Service } from './categories.ts'
import type { Chart, Reference } from './chart.ts'
import { concept, conceptKey, standardConcept, UNKNOWN } from './codes.ts'
import { clinician, entityIdentifier, unitOf, type Identifier, type Unit } from './datatypes.ts'
import { withStandardType } from './document-types.ts'
import { attachmentsOf } from './files.ts'
import { clearedPaths, table, type Element } from './json.ts'
import { cutBefore, named, type Segment, type Value } from './message.ts'
import { referenceRange, textOf, valuesOf, valueType } from './observation-value.ts'
import { joinedText, resultsIn, type ResultLines } from './texts.ts'

/** What the order or the immunization above some OBX segments says about them. */
export interface Heading {
  readonly key?: string
  readonly effective?: string | undefined
  readonly status?: string | undefined
  readonly service?: Service
  readonly specimen?: Element | undefined
  readonly partOf?: Reference
  readonly recorded?: string | undefined
  /** Sets these apart from the order's other OBX segments. */
  readonly subId?: string
  /** OBR-26, and the number of the order that has that result. */
  readonly parent?: Value
  readonly parentOrder?: Identifier | undefined
  /** OBR-29 names another order. */
  readonly isChild?: boolean
}

const status = table({
  final: 'F U V',
  corrected: 'C',
  amended: 'A B',
  preliminary: 'P R S',
  registered: 'I O',
  cancelled: 'X N',
  'entered-in-error': 'D W',
})
const documentStatus = table({
  preliminary: 'PRELIMINARY',
  final: 'FINAL',
  amended: 'CORRECTED AMENDED',
})
/** HL7's suffixes of OBX-3. Any other `&` after a code is one that the sender failed to escape. */
const sectionName = table({
  Addendum: 'ADT',
  Anesthesia: 'ANT',
  Device: 'DEV',
  Description: 'GDT',
  Impression: 'IMP',
  'Secondary description': 'MDT',
  Medication: 'MED',
  Recommendation: 'REC',
  "Technician's comment": 'TCM',
})
const SUSCEPTIBILITY = /^(?:[SIR]|SDD|NS|susceptible|sensitive|intermediate|resistant)$/i
const ORGANISM_NAME = /^(?!.*(?:count|comment)).*(?:\borg\b|organism|isolate|identified)/i
const FLAGS = new Set(
  'L H LL HH LU HU < > N A AA U D B W S R I POS NEG IND DET ND RR WR NR'.split(' '),
)
/** An NTE after one of these is about that segment. Any other, such as a Z segment, separates nothing. */
const TAKES_NOTES = /PID|PV1|ORC|OB[RX]|SPM|SAC|RX[AEO]|AL1|IAM|DG1|PR[1B]|GOL|PTH|RGS|AI[GLPS]/
/** Each line of a text and each piece of a file may repeat these. */
const REPEATED_FIELDS = [3, 6, 7, 8, 17, 20]

/** A result, and what is known of it before its resource is made. */
interface SentResult extends ResultLines, Meaning {
  /** The first of its lines. */
  readonly obx: Segment
  /** Its place in a blood pressure, or -1. */
  readonly half: number
  readonly section: string
  readonly state: string
  readonly key: readonly string[]
  readonly hints: Hints
}

export interface Observed {
  readonly results: readonly Reference[]
  /** Attachments that cite the DocumentReferences which encapsulated data has become. */
  readonly files: readonly Element[]
  /** There are no results, or only addenda. */
  readonly isPartial: boolean
}

const isFile = (obx: Segment): boolean => /^(?:ED|RP)$/.test(valueType(obx))

export function addObservations(
  chart: Chart,
  segments: readonly Segment[],
  heading: Heading,
): Observed {
  const all = named(segments, 'OBX')
  const keepsSetIds = all.some((obx, at) => Number(obx.get(1)) > at + 1)
  const attachments = attachmentsOf(chart, all)
  const isPiece = (obx: Segment): boolean =>
    isFile(obx) && !attachments.has(obx) && obx.all(5).length > 0
  const [, ...groups] = cutBefore(
    resultsIn(segments, heading.service),
    ({ lines }, last) => !last || !isFile(last.lines[0]![0]) || !isPiece(lines[0]![0]),
  )
  const readings = groups.map((group) =>
    readingOf(
      chart,
      { ...group[0], lines: group.flatMap(({ lines }) => lines) },
      heading,
      keepsSetIds,
    ),
  )
  const partners = pairHalves(readings)
  const results: Reference[] = []
  const files: Element[] = []
  let organism: Segment | undefined
  let isListing = false
  for (const reading of readings) {
    const { obx, half } = reading
    if (isFile(obx)) {
      files.push(...addFile(chart, reading, attachments.get(obx) ?? []))
    } else if (half !== 1 || !partners.has(reading)) {
      results.push(addResult(chart, reading, partners.get(reading), heading, organism))
      if (isSusceptibility(obx)) isListing = false
      else if (ORGANISM_NAME.test(obx.raw(3))) {
        // After two organisms in a row, nothing tells whose a susceptibility is.
        organism = isListing ? undefined : obx
        isListing = true
      }
    }
  }
  const isPartial = readings.every(({ obx, text }) => isFile(obx) || text === 'addendum')
  return { results, files, isPartial }
}

function notesOf(group: readonly Segment[], main: string): Segment[] {
  const [own] = cutBefore(group, ({ name }) => name !== main && TAKES_NOTES.test(name))
  return named(own, 'NTE')
}

/** The text of the NTE segments that directly follow a segment. */
export function notesAfter(group: readonly Segment[], main: string): string {
  return notesOf(group, main)
    .map((nte) => textOf(nte, 3))
    .join('\n')
    .trim()
}

export const notesCleared = (group: readonly Segment[], main: string): symbol | undefined =>
  notesOf(group, main)[0]?.cleared(3)

function readingOf(
  chart: Chart,
  result: ResultLines,
  heading: Heading,
  keepsSetIds: boolean,
): SentResult {
  const { lines, text } = result
  const obx = lines[0]![0]
  const name = obx.first(3)
  for (const [line] of lines.slice(1))
    for (const field of REPEATED_FIELDS) if (line.raw(field) === obx.raw(field)) line.skip(field)
  const section = text === 'addendum' ? 'ADT' : suffixOf(name)
  const isStatusOnly = obx.get(11).toUpperCase() === 'U'
  const meaning = meaningOf(obx, heading.service)
  const states = lines.map(
    ([line]) => chart.lookUp(line, 11, status) ?? heading.status ?? 'unknown',
  )
  const isSingle = lines.length === 1 && !obx.raw(5).includes('~') && !isFile(obx)
  return {
    ...result,
    ...meaning,
    obx,
    half: isSingle ? HALVES.indexOf(meaning.vitalCode ?? '') : -1,
    section,
    state: jointStatus(states),
    key: [heading.key ?? (obx.get(14) || chart.digest), conceptKey(name), obx.get(4)],
    hints: {
      recorded: heading.recorded,
      subId: (heading.subId ?? '') + obx.get(4) + (section && `&${section}`),
      isProse: /^(?:TX|FT)$/.test(valueType(obx)) || text !== undefined || undefined,
      text,
      setId: Number.parseInt(obx.get(1).slice(0, 9)) || undefined,
      keepsSetIds,
      isChange: isStatusOnly,
      isPartial: isStatusOnly || text === 'addendum',
    },
  }
}

const suffixOf = (name: Value): string =>
  !name(1) || sectionName(name(1, 2)) ? name(1, 2).toUpperCase() : ''

/** Returns what its report cites it by. */
function addFile(chart: Chart, reading: SentResult, attachments: readonly Element[]): Element[] {
  const { obx, lines, state, key, hints } = reading
  const isError = state === 'entered-in-error'
  const type = withStandardType(concept(obx.first(3)))
  if (attachments.length === 0 && !isError) return []
  const document = {
    status: isError ? state : 'current',
    docStatus: documentStatus(state),
    type,
    category: [CLINICAL_NOTE],
    subject: chart.subject,
    date: chart.times.instant(obx, 14),
    description: notesAfter(lines.flat(), 'OBX'),
    content: (attachments.length > 0 ? attachments : [UNKNOWN]).map((attachment) => ({
      attachment,
    })),
    context: { encounter: [chart.encounter] },
  }
  const { reference: url } = chart.add('DocumentReference', key, document, [], hints)
  // The report repeats no title, because a consent or an erasure may close the file alone.
  return isError
    ? []
    : [{ extension: [OWN_DOCUMENT], contentType: attachments[0]!['contentType'], url }]
}

/** `partner` is the diastolic pressure of a systolic one. `organism` is the last one before it. */
function addResult(
  chart: Chart,
  reading: SentResult,
  partner: SentResult | undefined,
  heading: Heading,
  organism: Segment | undefined,
): Reference {
  const { obx, half, key, hints } = reading
  const { display, ...source } = sourceOf(obx, heading, organism)
  const own = { ...observationOf(chart, reading, heading), derivedFrom: [{ display }] }
  const other = partner && observationOf(chart, partner, heading)
  const observation = half < 0 ? own : panelOf(half === 0 ? [own, other] : [other, own])
  const value = hints.isChange || reading.lines.length > 1 ? undefined : obx.cleared(5)
  const cleared = clearedPaths({ ...observation, value, unit: obx.cleared(6) })
  const defaults = [
    'derivedFrom',
    ...(chart.times.dateTime(obx, 14) ? [] : ['effectiveDateTime']),
    ...(heading.service?.isStated || reading.vitalCode ? [] : ['category']),
    ...(heading.specimen?.['reference'] ? [] : ['specimen']),
  ]
  const dated = { ...observation, ...inferTime(chart, reading, heading, observation) }
  return chart.add('Observation', key, dated, [], { ...hints, cleared, defaults, ...source })
}

/**
 * Dates an observation without a time by its message's event. A laboratory result, a report's
 * finding, a pregnancy or a code status may be much older, and must not pass for the newest one.
 */
function inferTime(
  { recorded, times, segments }: Chart,
  { obx, category }: SentResult,
  heading: Heading,
  observation: Element,
): Element | undefined {
  if (obx.get(14) || heading.effective) return undefined
  if (category !== 'vital-signs') {
    if (heading.service || category === 'laboratory') return undefined
    if (emergencyKindOf({ ...observation, resourceType: 'Observation' })) return undefined
  }
  const time = heading.recorded ?? recorded ?? times.dateTime(segments[0]!, 7)
  return time === undefined ? undefined : eventTimeElements(time)
}

function observationOf(chart: Chart, reading: SentResult, heading: Heading): Element {
  const { times, subject, encounter } = chart
  const { obx, lines, state, category, vitalCode } = reading
  const group = lines.flat()
  const code = codeOf(reading)
  const unit = resultUnit(reading)
  const halves = vitalCode === PRESSURE_PANEL ? halvesIn(obx, unit) : undefined
  const values =
    halves ?? (lines.length > 1 ? [{ valueString: joinedText(lines) }] : valuesOf(chart, obx, unit))
  const text = notesAfter(group, 'OBX')
  const flagged = lines.find(([line]) => !/^N?$/.test(line.raw(8)))?.[0] ?? obx
  return {
    identifier: [entityIdentifier(obx.first(21), chart.facility, 'observation')],
    partOf: [heading.partOf],
    status: state,
    category: [standardConcept('observation-category', category) ?? UNKNOWN],
    code,
    subject,
    encounter,
    effectiveDateTime: times.dateTime(obx, 14) ?? heading.effective,
    issued: times.instant(obx, 19),
    performer: obx.cleared(16) ?? [
      ...obx.all(16).map(clinician),
      { display: obx.first(23).whole(1) },
    ],
    ...(values.length === 1 && values[0]),
    dataAbsentReason:
      values.length === 0 ? standardConcept('data-absent-reason', 'unknown') : undefined,
    interpretation: obx.cleared(8) ?? flagged.all(8).map(interpretation),
    note: text ? [{ text }] : notesCleared(group, 'OBX'),
    bodySite: obx.cleared(20) ?? concept(obx.first(20)),
    method: obx.cleared(17) ?? concept(obx.first(17)),
    specimen: heading.specimen,
    referenceRange: obx.cleared(7) ?? [referenceRange(obx, unit)],
    component: values.length > 1 ? values.map((value) => ({ code, ...value })) : [],
  }
}

function resultUnit({ obx, test }: SentResult): Unit {
  const given = unitOf(obx.first(6))
  const unit = withUcumCode(given, test)
  const sent = given.sent && withUcumCode(given.sent, test)
  // Elsewhere, an ounce may be a fluid ounce.
  const isWeight = test?.category === 'vital-signs' || /weight|\bwt\b|\bmass\b/i.test(obx.raw(3))
  if (!unit.code && isWeight && /^(?:ozs?\.?|ounces?)$/i.test(unit.name))
    return { name: unit.name, code: '[oz_av]', sent: sent ?? unit }
  return sent?.name === unit.name && sent.code === unit.code ? unit : { ...unit, sent }
}

/** A sender may call a unit UCUM that is none, such as `beats/min`. */
function withUcumCode({ name, code }: Unit, test: Meaning['test']): Unit {
  if (name === '' || (code && (code !== name || isUcum(code)))) return { name, code }
  return { name, code: ucumCode(name, test) }
}

/** The sender's codes come first, because the update rules know a result by its first one. */
function codeOf({ obx, section, vitalCode }: SentResult): Element {
  const name = obx.first(3)
  const own = concept(name, '', suffixOf(name) !== '')
  const coding = (own?.['coding'] ?? []) as Element[]
  if (section) {
    const text = [...new Set([own?.['text'], sectionName(section) ?? section])].filter(Boolean)
    return { coding: [...coding, { system: SECTION_URI, code: section }], text: text.join(': ') }
  }
  if (!vitalCode || coding.length === 0 || coding.some(({ code }) => code === vitalCode))
    return own ?? UNKNOWN
  return { ...own, coding: [...coding, loinc(vitalCode)] }
}

const isSusceptibility = (obx: Segment): boolean =>
  [obx.get(8), obx.raw(5).split('^', 1)[0]!].some((each) => SUSCEPTIBILITY.test(each)) ||
  /suscept|\bMIC\b/i.test(obx.raw(3))

/** A susceptibility names its organism in OBR-26, or shares its OBX-4, or else follows it. */
function sourceOf(
  obx: Segment,
  { parent, parentOrder: identifier, isChild }: Heading,
  organism: Segment | undefined,
): Pick<Hints, 'source'> & { display?: string } {
  if (parent && (parent(1) || parent(2) || parent(3))) {
    const words = parent(3) === parent(3, 1) ? parent(3, 2) || parent(3) : parent(3)
    const display = words || `${parent(1, 2) || parent(1) || 'Isolate'} ${parent(2)}`.trim()
    return { display, source: { identifier, code: parent(1), subId: parent(2) } }
  }
  if (!parent || !isSusceptibility(obx)) return {}
  const subId = obx.get(4).split('.')[0]
  if (subId) return { display: `Result group ${subId}`, source: { identifier, code: '', subId } }
  if (!organism) return isChild ? { source: { identifier, code: '' } } : {}
  const setId = Number.parseInt(organism.get(1)) || undefined
  return { source: { identifier, code: organism.get(3), subId: organism.get(4), setId } }
}

function interpretation(flag: Value): Element | undefined {
  const sent = concept(flag, 'HL70078')
  const isStandard = FLAGS.has(flag.whole(1)) && /^(?:HL70078)?$/.test(flag(3))
  if (!isStandard) return sent
  return { ...standardConcept('v3-ObservationInterpretation', flag(1)), text: sent?.['text'] }
}
