/** Maps OBX segments, with the NTE segments after them, to Observations and documents. */
import { emergencyKindOf } from '../../clinical/emergency-kind.ts'
import { textAt } from '../../clinical/json.ts'
import { ANTIMICROBIAL } from '../../clinical/microbiology.ts'
import { subIdExtension } from '../../clinical/sub-id.ts'
import { ucumCode } from '../../clinical/units/spellings.ts'
import { isUcum } from '../../clinical/units/ucum-syntax.ts'
import type { Hints } from '../conversion.ts'
import { OWN_DOCUMENT } from '../fhir/links.ts'
import { SECTION_URI } from '../updates/elements.ts'
import { eventTimeElements } from '../updates/event-time.ts'
import { CLINICAL_NOTE } from '../us-core.ts'
import {
  buildPressurePanel,
  jointStatus,
  loinc,
  pairPressures,
  parsePressureComponents,
  PRESSURE_PANEL,
  pressureKind,
} from './blood-pressure.ts'
import { classifyResult, type ResultClass, type Service } from './categories.ts'
import type { Chart, Reference } from './chart.ts'
import { concept, conceptKey, standardConcept, UNKNOWN } from './codes.ts'
import { clinician, entityIdentifier, readUnit, type Identifier, type Unit } from './datatypes.ts'
import { withStandardType } from './document-types.ts'
import { mapAttachments } from './files.ts'
import { sharedSubId } from './groups.ts'
import { clearedPaths, table, type Element } from './json.ts'
import { cutBefore, named, type Segment, type Value } from './message.ts'
import { referenceRange, textOf, mapValues, valueType } from './observation-value.ts'
import { firstObx, joinedText, resultsIn, type ResultLines } from './texts.ts'

/** What the order or the immunization above some OBX segments says about them. */
export interface OrderContext {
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

/** From OBX-11 to the status in FHIR. */
const resultStatus = table({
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
/** The name of a result that identifies an organism, and is neither its count nor a comment. */
const ORGANISM_NAME = /^(?!.*(?:count|comment)).*(?:\borg\b|organism|isolate|identified)/i
const FLAGS = new Set(
  'L H LL HH LU HU < > N A AA U D B W S R I POS NEG IND DET ND RR WR NR'.split(' '),
)
/** An NTE after one of these is about that segment. Any other, such as a Z segment, separates nothing. */
const TAKES_NOTES = /PID|PV1|ORC|OB[RX]|SPM|SAC|RX[AEO]|AL1|IAM|DG1|PR[1B]|GOL|PTH|RGS|AI[GLPS]/
/** Each line of a text and each piece of a file may repeat these. */
const REPEATED_FIELDS = [3, 6, 7, 8, 17, 20]

/** A result, and what is known of it before its resource is made. */
interface SentResult extends ResultLines, ResultClass {
  /** The first of its lines. */
  readonly obx: Segment
  /** Set if it is one component of a blood pressure. */
  readonly pressure: 'systolic' | 'diastolic' | undefined
  /** The part of a narrative report that it is, such as `IMP`, or ''. */
  readonly section: string
  /** Its FHIR status. */
  readonly status: string
  /** OBX-11 is `U`, which makes a stored result final without sending its value again. */
  readonly isStatusOnly: boolean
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

/** Parses OBX-1. One that is 0 or no number counts as absent. */
const parseSetId = (text: string): number | undefined => Number.parseInt(text) || undefined

const isFile = (obx: Segment): boolean => /^(?:ED|RP)$/.test(valueType(obx))

/**
 * Adds an Observation for each result among the segments, and a DocumentReference for each file.
 */
export function addObservations(
  chart: Chart,
  segments: readonly Segment[],
  context: OrderContext,
): Observed {
  const { readings, attachments } = readResults(chart, segments, context)
  const partners = pairPressures(readings)
  const results: Reference[] = []
  const files: Element[] = []
  // The organism to which a susceptibility belongs, unless it names one.
  let organism: Segment | undefined
  let followsOrganism = false
  for (const reading of readings) {
    const { obx, pressure } = reading
    if (isFile(obx)) {
      files.push(...addFile(chart, reading, attachments.get(obx) ?? []))
      continue
    }
    // A pair of pressures is added once, with its systolic one.
    if (pressure === 'diastolic' && partners.has(reading)) continue
    results.push(addResult(chart, reading, partners.get(reading), context, organism))
    if (isSusceptibility(obx)) followsOrganism = false
    else if (ORGANISM_NAME.test(obx.raw(3))) {
      // After two organisms in a row, nothing tells whose a susceptibility is.
      organism = followsOrganism ? undefined : obx
      followsOrganism = true
    }
  }
  const isPartial = readings.every(({ obx, text }) => isFile(obx) || text === 'addendum')
  return { results, files, isPartial }
}

/**
 * Groups the OBX segments into results. The lines of a text and the pieces of a file each make one.
 */
function readResults(
  chart: Chart,
  segments: readonly Segment[],
  context: OrderContext,
): { readings: SentResult[]; attachments: Map<Segment, Element[]> } {
  const obxSegments = named(segments, 'OBX')
  const keepsSetIds = skipsSetIds(obxSegments)
  const attachments = mapAttachments(chart, obxSegments)
  // A file's attachment is listed under its first OBX, so one with data and no entry continues it.
  const isLaterPiece = (obx: Segment): boolean =>
    isFile(obx) && !attachments.has(obx) && obx.all(5).length > 0
  const continuesFile = (next: ResultLines, last: ResultLines | undefined): boolean =>
    last !== undefined && isFile(firstObx(last.lines)) && isLaterPiece(firstObx(next.lines))
  const [, ...groups] = cutBefore(
    resultsIn(segments, context.service),
    (next, last) => !continuesFile(next, last),
  )
  const readings = groups.map((group) => {
    const joined = { ...group[0], lines: group.flatMap(({ lines }) => lines) }
    return readResult(chart, joined, context, keepsSetIds)
  })
  return { readings, attachments }
}

/**
 * Whether some OBX-1 is higher than its segment's position. The sender has then left out earlier
 * results without renumbering, so the update rules can identify a result by its set id.
 */
function skipsSetIds(segments: readonly Segment[]): boolean {
  return segments.some((obx, index) => {
    const position = index + 1
    return Number(obx.get(1)) > position
  })
}

/** Finds the NTE segments about the `main` segment with which the group begins. */
function notesOf(group: readonly Segment[], main: string): Segment[] {
  const [aboutMain] = cutBefore(group, ({ name }) => name !== main && TAKES_NOTES.test(name))
  return named(aboutMain, 'NTE')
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

/** Reads what kind of result some lines make, its status, and what identifies it. */
function readResult(
  chart: Chart,
  result: ResultLines,
  context: OrderContext,
  keepsSetIds: boolean,
): SentResult {
  const { lines, text, grouping } = result
  const obx = firstObx(lines)
  const name = obx.first(3)
  for (const [line] of lines.slice(1))
    for (const field of REPEATED_FIELDS)
      if (line.raw(field) === obx.raw(field)) line.markRead(field)
  const section = text === 'addendum' ? 'ADT' : sectionIn(name)
  const sectionSuffix = section === '' ? '' : `&${section}`
  const isStatusOnly = obx.get(11).toUpperCase() === 'U'
  const resultClass = classifyResult(obx, context.service)
  // A line without a known status in OBX-11 has that of its order.
  const statuses = lines.map(
    ([line]) => chart.lookUp(line, 11, resultStatus) ?? context.status ?? 'unknown',
  )
  const hasOneValue = lines.length === 1 && !obx.raw(5).includes('~') && !isFile(obx)
  const isProse = /^(?:TX|FT)$/.test(valueType(obx)) || text !== undefined
  return {
    ...result,
    ...resultClass,
    obx,
    pressure: hasOneValue ? pressureKind(resultClass.vitalCode) : undefined,
    section,
    status: jointStatus(statuses),
    isStatusOnly,
    key: [scopeKey(chart, obx, context), conceptKey(name), obx.get(4)],
    hints: {
      recorded: context.recorded,
      subId: [context.subId, obx.get(4), sectionSuffix].join(''),
      isProse: isProse ? true : undefined,
      text,
      grouping,
      setId: parseSetId(obx.get(1).slice(0, 9)),
      keepsSetIds,
      isChange: isStatusOnly,
      isPartial: isStatusOnly || text === 'addendum',
    },
  }
}

/** Names what a result belongs to: its order, or else its time, or else its message. */
function scopeKey(chart: Chart, obx: Segment, context: OrderContext): string {
  if (context.key !== undefined) return context.key
  return obx.get(14) || chart.digest
}

/**
 * Reads the section from a suffix of OBX-3, such as `IMP` in `71020&IMP`, or gives ''. After a code
 * only HL7's own suffixes count, because `U&E` is one code. Without a code, any suffix does.
 */
function sectionIn(name: Value): string {
  const hasCode = name(1) !== ''
  const suffix = name(1, 2)
  if (hasCode && sectionName(suffix) === undefined) return ''
  return suffix.toUpperCase()
}

/** Adds a file as a DocumentReference. Returns the attachment by which its report cites it. */
function addFile(chart: Chart, reading: SentResult, attachments: readonly Element[]): Element[] {
  const { obx, lines, status, key, hints } = reading
  const isError = status === 'entered-in-error'
  const type = withStandardType(concept(obx.first(3)))
  if (attachments.length === 0 && !isError) return []
  const document = {
    status: isError ? status : 'current',
    docStatus: documentStatus(status),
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
  if (isError) return []
  // The report repeats no title, because a consent or an erasure may close the file alone.
  return [{ extension: [OWN_DOCUMENT], contentType: attachments[0]!['contentType'], url }]
}

/**
 * Adds one Observation. `partner` is the diastolic pressure of a systolic one. `organism` is the
 * last one before it.
 */
function addResult(
  chart: Chart,
  reading: SentResult,
  partner: SentResult | undefined,
  context: OrderContext,
  organism: Segment | undefined,
): Reference {
  const { obx, pressure, key, hints } = reading
  const { display, ...source } = describeParent(obx, context, organism)
  const mapped = { ...mapObservation(chart, reading, context), derivedFrom: [{ display }] }
  const mappedPartner = partner && mapObservation(chart, partner, context)
  let observation: Element = mapped
  if (pressure === 'systolic') observation = buildPressurePanel(mapped, mappedPartner)
  if (pressure === 'diastolic') observation = buildPressurePanel(mappedPartner, mapped)
  // A `""` in OBX-5 deletes the value, unless only the status changes or it is one line of several.
  const mayClearValue = !reading.isStatusOnly && reading.lines.length === 1
  const value = mayClearValue ? obx.cleared(5) : undefined
  const cleared = clearedPaths({ ...observation, value, unit: obx.cleared(6) })
  // What the sender did not state must not replace a stored value.
  const defaults = ['derivedFrom']
  if (!chart.times.dateTime(obx, 14)) defaults.push('effectiveDateTime')
  if (!context.service?.isStated && !reading.vitalCode) defaults.push('category')
  if (!context.specimen?.['reference']) defaults.push('specimen')
  const dated = { ...observation, ...inferTime(chart, reading, context, observation) }
  return chart.add('Observation', key, dated, [], { ...hints, cleared, defaults, ...source })
}

/**
 * Dates an observation without a time by its message's event. A laboratory result, a report's
 * finding, a pregnancy or a code status may be much older, and must not pass for the newest one.
 */
function inferTime(
  { recorded, times, segments }: Chart,
  { obx, category }: SentResult,
  context: OrderContext,
  observation: Element,
): Element | undefined {
  if (obx.get(14) || context.effective) return undefined
  if (category !== 'vital-signs') {
    if (context.service || category === 'laboratory') return undefined
    if (emergencyKindOf({ ...observation, resourceType: 'Observation' })) return undefined
  }
  // The report's time comes first, then the event's (EVN), and last the message's (MSH-7).
  const time = context.recorded ?? recorded ?? times.dateTime(segments[0]!, 7)
  return time === undefined ? undefined : eventTimeElements(time)
}

function mapObservation(chart: Chart, reading: SentResult, context: OrderContext): Element {
  const { times, subject, encounter } = chart
  const { obx, lines, status, category } = reading
  const group = lines.flat()
  const code = mapCode(reading)
  const unit = resultUnit(reading)
  const values = mapResultValues(chart, reading, unit)
  const text = notesAfter(group, 'OBX')
  // Of several lines, the first with an abnormal flag gives the interpretation.
  const abnormalLine = lines.find(([line]) => !/^N?$/.test(line.raw(8)))
  const flaggedObx = abnormalLine ? abnormalLine[0] : obx
  const subId = sharedSubId(lines.map(([line]) => line))
  return {
    extension: subId ? [subIdExtension(subId)] : undefined,
    identifier: [entityIdentifier(obx.first(21), chart.facility, 'observation')],
    partOf: [context.partOf],
    status,
    category: [standardConcept('observation-category', category) ?? UNKNOWN],
    code,
    subject,
    encounter,
    effectiveDateTime: times.dateTime(obx, 14) ?? context.effective,
    issued: times.instant(obx, 19),
    performer: obx.cleared(16) ?? [
      ...obx.all(16).map(clinician),
      { display: obx.first(23).whole(1) },
    ],
    ...(values.length === 1 && values[0]),
    dataAbsentReason:
      values.length === 0 ? standardConcept('data-absent-reason', 'unknown') : undefined,
    interpretation: obx.cleared(8) ?? flaggedObx.all(8).map(interpretation),
    note: text ? [{ text }] : notesCleared(group, 'OBX'),
    bodySite: obx.cleared(20) ?? concept(obx.first(20)),
    method: obx.cleared(17) ?? concept(obx.first(17)),
    specimen: context.specimen,
    referenceRange: obx.cleared(7) ?? [referenceRange(obx, unit)],
    component: values.length > 1 ? values.map((value) => ({ code, ...value })) : [],
  }
}

function mapResultValues(
  chart: Chart,
  { obx, lines, vitalCode }: SentResult,
  unit: Unit,
): Element[] {
  const components = vitalCode === PRESSURE_PANEL ? parsePressureComponents(obx, unit) : undefined
  if (components) return components
  return lines.length > 1 ? [{ valueString: joinedText(lines) }] : mapValues(chart, obx, unit)
}

/**
 * Reads OBX-6 and finds its UCUM code. Where the name or the code is not what the sender's own code
 * gives, the unit also keeps that as `sent`, by which later messages recognize the value.
 */
function resultUnit({ obx, test }: SentResult): Unit {
  const given = readUnit(obx.first(6))
  const unit = withUcumCode(given, test)
  const sent = given.sent && withUcumCode(given.sent, test)
  // Elsewhere an ounce may be a fluid ounce, so only that of a weight gets a code.
  const isWeight = test?.category === 'vital-signs' || /weight|\bwt\b|\bmass\b/i.test(obx.raw(3))
  const isOunce = /^(?:ozs?\.?|ounces?)$/i.test(unit.name)
  if (!unit.code && isWeight && isOunce)
    return { name: unit.name, code: '[oz_av]', sent: sent ?? unit }
  if (sent === undefined) return unit
  const isAsSent = sent.name === unit.name && sent.code === unit.code
  return isAsSent ? unit : { ...unit, sent }
}

/**
 * Finds a unit's UCUM code, unless it has a valid one. A sender may call a unit UCUM that is none,
 * such as `beats/min`.
 */
function withUcumCode({ name, code }: Unit, test: ResultClass['test']): Unit {
  if (name === '') return { name, code }
  // Only a code that merely repeats the name is checked. Any other is kept.
  if (code && (code !== name || isUcum(code))) return { name, code }
  return { name, code: ucumCode(name, test) }
}

/**
 * Maps OBX-3, and adds a coding for a section or the LOINC code of a vital sign. The sender's codes
 * come first, because the update rules know a result by its first one.
 */
function mapCode({ obx, section, vitalCode }: SentResult): Element {
  const name = obx.first(3)
  const sent = concept(name, '', { hasSuffix: sectionIn(name) !== '' })
  const coding = (sent?.['coding'] ?? []) as Element[]
  if (section) {
    const text = [...new Set([sent?.['text'], sectionName(section) ?? section])].filter(Boolean)
    return { coding: [...coding, { system: SECTION_URI, code: section }], text: text.join(': ') }
  }
  // Without any code the rules know a result by its text, so LOINC must not become its first code.
  if (!vitalCode || coding.length === 0) return sent ?? UNKNOWN
  const hasVitalCode = coding.some(({ code }) => code === vitalCode)
  return hasVitalCode ? sent! : { ...sent, coding: [...coding, loinc(vitalCode)] }
}

const RESISTANCE_TEST =
  /\b(?:antibiotic|antimicrobial|antifungal|ESBL|mec[AC]|van[AB])\b|lactamase/i
const SUSCEPTIBILITY = /^(?:[SIR]|SDD|NS|susceptible|sensitive|intermediate|resistant)$/i

/** Whether the flag, the value or the name of a result shows that it is a susceptibility. */
const isSusceptibility = (obx: Segment): boolean =>
  [obx.get(8), obx.raw(5).split('^', 1)[0]!].some((each) => SUSCEPTIBILITY.test(each)) ||
  /suscept|\bMIC\b/i.test(obx.raw(3))

/** Whether a line of a culture is about a drug or a resistance, although it has no verdict. */
const isDrugTest = (obx: Segment): boolean =>
  (ANTIMICROBIAL.test(obx.raw(3)) || RESISTANCE_TEST.test(obx.raw(3))) &&
  !ORGANISM_NAME.test(obx.raw(3)) &&
  !/level|trough|peak|serum|cult|screen/i.test(obx.raw(3))

/**
 * Describes the result that this one follows from. A susceptibility names its organism in OBR-26,
 * or shares its OBX-4, or else follows it.
 */
function describeParent(
  obx: Segment,
  { parent, parentOrder: identifier, isChild, service }: OrderContext,
  organism: Segment | undefined,
): Pick<Hints, 'source'> & { display?: string } {
  const isInReport = parent !== undefined
  if (!isInReport) return {}
  const namesParent = [1, 2, 3].some((component) => parent(component) !== '')
  if (namesParent)
    return {
      display: parentInWords(parent),
      source: { identifier, code: parent(1), subId: parent(2), name: parentValue(parent) },
    }
  const isInCulture = organism !== undefined || isChild || service?.isCulture
  if (!isSusceptibility(obx) && !(isInCulture && isDrugTest(obx))) return {}
  const subId = obx.get(4).split('.')[0]
  const label = isSusceptibility(obx) && { display: `Result group ${subId}` }
  if (subId) return { ...label, source: { identifier, code: '', subId } }
  // With no organism before it, the rules look for the only one of the order. A placer's number may
  // stand for many specimens, so without OBR-29 only a filler's leads beyond the report.
  const isOneSpecimen = isChild || textAt(identifier, 'type.coding.code') === 'FILL'
  if (!organism) return { source: { identifier: isOneSpecimen ? identifier : undefined, code: '' } }
  const setId = parseSetId(organism.get(1))
  return { source: { identifier, code: organism.get(3), subId: organism.get(4), setId } }
}

/** Reads the parent's value (OBR-26.3), or gives ''. */
function parentValue(parent: Value): string {
  // The value is either `code&text`, or a text that may itself have an ` & `.
  const isTextWithAmpersand = parent(3) !== parent(3, 1)
  if (isTextWithAmpersand) return parent(3)
  return parent(3, 2) || parent(3)
}

/** Puts OBR-26 into words: the parent's value, or else its name and its OBX-4. */
function parentInWords(parent: Value): string {
  const value = parentValue(parent)
  if (value !== '') return value
  const name = parent(1, 2) || parent(1) || 'Isolate'
  return `${name} ${parent(2)}`.trim()
}

/** Maps a flag of OBX-8, into FHIR's code system if it is one of HL7's. */
function interpretation(flag: Value): Element | undefined {
  const sent = concept(flag, 'HL70078')
  const isStandard = FLAGS.has(flag.whole(1)) && /^(?:HL70078)?$/.test(flag(3))
  if (!isStandard) return sent
  return { ...standardConcept('v3-ObservationInterpretation', flag(1)), text: sent?.['text'] }
}
