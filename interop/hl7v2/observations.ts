/** Maps OBX segments, with the NTE segments after them, to Observations and documents. */
import type { Hints } from '../conversion.ts'
import { SECTION_URI } from '../updates/elements.ts'
import type { Chart, Reference } from './chart.ts'
import {
  concept,
  conceptKey,
  clinicalSystem,
  LOINC,
  mappedCodings,
  standardConcept,
  UNKNOWN,
} from './codes.ts'
import { clinician, entityIdentifier, type Identifier } from './datatypes.ts'
import { clearedPaths, table, type Element } from './json.ts'
import { cutBefore, named, type Segment, type Value } from './message.ts'
import {
  attachmentsOf,
  referenceRange,
  TEXT_TYPES,
  textOf,
  valuesOf,
  valueType,
} from './observation-value.ts'

/** What the order or the immunization above some OBX segments says about them. */
export interface Heading {
  readonly key?: string
  readonly effective?: string | undefined
  readonly status?: string | undefined
  readonly category?: string | undefined
  readonly specimen?: Reference | undefined
  readonly partOf?: Reference
  readonly recorded?: string | undefined
  /** Sets these apart from the order's other OBX segments. */
  readonly subId?: string
  /** OBR-26, and the number of the order that has that result. */
  readonly parent?: Value
  readonly parentOrder?: Identifier | undefined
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
const FLAGS = new Set(
  'L H LL HH LU HU < > N A AA U D B W S R I POS NEG IND DET ND RR WR NR'.split(' '),
)
/** FHIR requires the category vital-signs with these LOINC codes. */
const VITAL_SIGNS = new Set(
  '85353-1 9279-1 8867-4 2708-6 8310-5 8302-2 9843-4 29463-7 39156-5 85354-9 8480-6 8462-4'.split(
    ' ',
  ),
)

/** Returns the Observations. Encapsulated data becomes a DocumentReference beside them. */
export function addObservations(
  chart: Chart,
  segments: readonly Segment[],
  heading: Heading,
): Reference[] {
  let previous: Segment | undefined
  const [, ...groups] = cutBefore(segments, (segment) => {
    if (segment.name !== 'OBX') return false
    const starts = previous === undefined || !continuesText(previous, segment)
    previous = segment
    return starts
  })
  const keepsSetIds = named(segments, 'OBX').some((obx, at) => Number(obx.get(1)) > at + 1)
  return groups.flatMap((group) => addObservation(chart, group, heading, keepsSetIds))
}

function notesOf(group: readonly Segment[], main: string): Segment[] {
  const end = group.findIndex(({ name }) => ![main, 'NTE', 'PRT', 'TCD', 'SID'].includes(name))
  return named(end < 0 ? group : group.slice(0, end), 'NTE')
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

/** A long text comes as one OBX for each line. */
function continuesText(first: Segment, next: Segment): boolean {
  const isSame = (field: number): boolean => first.first(field).text() === next.first(field).text()
  return ['TX', 'FT'].includes(valueType(first)) && [2, 3, 4, 11, 14].every(isSame)
}

function addObservation(
  chart: Chart,
  group: readonly Segment[],
  heading: Heading,
  keepsSetIds: boolean,
): Reference | [] {
  const { times, subject, encounter } = chart
  const obx = group[0]!
  const name = obx.first(3)
  const type = valueType(obx)
  const section = !name(1) || sectionName(name(1, 2)) ? name(1, 2).toUpperCase() : ''
  const code = section ? sectionConcept(name, section) : (concept(name) ?? UNKNOWN)
  const key = [heading.key ?? (obx.get(14) || chart.digest), conceptKey(name), obx.get(4)]
  const state = status(obx.get(11)) ?? heading.status ?? 'unknown'
  const isStatusOnly = obx.get(11).toUpperCase() === 'U'
  const hints = {
    recorded: heading.recorded,
    subId: (heading.subId ?? '') + obx.get(4) + (section && `&${section}`),
    isProse: type === 'TX' || type === 'FT' || undefined,
    setId: Number.parseInt(obx.get(1).slice(0, 9)) || undefined,
    keepsSetIds,
    isChange: isStatusOnly,
    isPartial: isStatusOnly,
  }
  if (type === 'ED' || type === 'RP') {
    const content = attachmentsOf(chart, obx).map((attachment) => ({ attachment }))
    const isError = state === 'entered-in-error'
    if (content.length === 0 && !isError) return []
    chart.add(
      'DocumentReference',
      key,
      {
        status: isError ? state : 'current',
        docStatus: documentStatus(state),
        type: concept(name),
        subject,
        date: times.instant(obx, 14),
        description: notesAfter(group, 'OBX'),
        content: content.length > 0 ? content : [{ attachment: UNKNOWN }],
        context: { encounter: [encounter] },
      },
      [],
      hints,
    )
    return []
  }
  const lines = group.filter((segment) => segment.name === 'OBX')
  const values =
    lines.length > 1 && TEXT_TYPES.has(type)
      ? [
          {
            valueString: lines
              .map((line) => textOf(line, 5))
              .join('\n')
              .trim(),
          },
        ]
      : valuesOf(chart, obx)
  const isVital = [{ system: clinicalSystem(name(3)), code: name(1) }, ...mappedCodings(name)].some(
    (each) => each.system === LOINC && VITAL_SIGNS.has(each.code),
  )
  const time = times.dateTime(obx, 14)
  const text = notesAfter(group, 'OBX')
  const { display, ...source } = sourceOf(obx, heading)
  const observation = {
    identifier: [entityIdentifier(obx.first(21), chart.facility, 'observation')],
    partOf: [heading.partOf],
    status: state,
    category: [standardConcept('observation-category', isVital ? 'vital-signs' : heading.category)],
    code,
    subject,
    encounter,
    effectiveDateTime: time ?? heading.effective,
    issued: times.instant(obx, 19),
    performer: obx.cleared(16) ?? [...obx.all(16).map(clinician), { display: obx.get(23) }],
    ...(values.length === 1 && values[0]),
    dataAbsentReason:
      values.length === 0 ? standardConcept('data-absent-reason', 'unknown') : undefined,
    interpretation: obx.cleared(8) ?? obx.all(8).map(interpretation),
    note: text ? [{ text }] : notesCleared(group, 'OBX'),
    bodySite: obx.cleared(20) ?? concept(obx.first(20)),
    method: obx.cleared(17) ?? concept(obx.first(17)),
    specimen: heading.specimen,
    referenceRange: obx.cleared(7) ?? [referenceRange(obx)],
    derivedFrom: [{ display }],
    component: values.length > 1 ? values.map((value) => ({ code, ...value })) : [],
  }
  const value = isStatusOnly ? undefined : obx.cleared(5)
  const cleared = clearedPaths({ ...observation, value, unit: obx.cleared(6) })
  const defaults = ['derivedFrom', ...(time === undefined ? ['effectiveDateTime'] : [])]
  return chart.add('Observation', key, observation, [], { ...hints, cleared, defaults, ...source })
}

function sectionConcept(name: Value, code: string): Element {
  const { coding, text } = concept(name) ?? {}
  return {
    coding: [coding, { system: SECTION_URI, code }].flat(),
    text: [text, sectionName(code) ?? code].filter(Boolean).join(': '),
  }
}

/** A susceptibility names its organism in OBR-26, or shares its OBX-4. */
function sourceOf(
  obx: Segment,
  { parent, parentOrder: identifier }: Heading,
): Pick<Hints, 'source'> & { display?: string } {
  if (parent && (parent(1) || parent(2) || parent(3))) {
    const display =
      parent(3, 2) || parent(3) || `${parent(1, 2) || parent(1) || 'Isolate'} ${parent(2)}`.trim()
    return { display, source: { identifier, code: parent(1), subId: parent(2) } }
  }
  const subId = obx.get(4).split('.')[0]
  const isSusceptibility =
    [obx.get(8), obx.get(5)].some((each) => SUSCEPTIBILITY.test(each)) ||
    /suscept|\bMIC\b/i.test(obx.get(3, 2))
  if (!parent || !subId || !isSusceptibility) return {}
  return { display: `Result group ${subId}`, source: { identifier, code: '', subId } }
}

function interpretation(flag: Value): Element | undefined {
  const isStandard = FLAGS.has(flag(1)) && /^(?:HL70078)?$/.test(flag(3))
  if (isStandard) return standardConcept('v3-ObservationInterpretation', flag(1))
  return concept(flag, 'HL70078')
}
