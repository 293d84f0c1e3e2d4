/** Maps OBX segments, with the NTE segments after them, to Observations and documents. */
import type { Chart, Reference } from './chart.ts'
import { concept, conceptKey, clinicalSystem, LOINC, standardConcept, UNKNOWN } from './codes.ts'
import { clinician } from './datatypes.ts'
import { table, type Element } from './json.ts'
import { cutBefore, type Segment, type Value } from './message.ts'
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
  return groups.flatMap((group) => addObservation(chart, group, heading))
}

/** The text of the NTE segments that directly follow a segment. */
export function notesAfter(group: readonly Segment[], main: string): string {
  const end = group.findIndex(({ name }) => ![main, 'NTE', 'PRT'].includes(name))
  return (end < 0 ? group : group.slice(0, end))
    .flatMap((segment) => (segment.name === 'NTE' ? textOf(segment, 3) : []))
    .join('\n')
    .trim()
}

/** A long text comes as one OBX for each line. */
function continuesText(first: Segment, next: Segment): boolean {
  const isSame = (field: number): boolean => first.first(field).text() === next.first(field).text()
  return ['TX', 'FT'].includes(valueType(first)) && [2, 3, 4, 11, 14].every(isSame)
}

function addObservation(chart: Chart, group: readonly Segment[], heading: Heading): Reference | [] {
  const { times, subject, encounter } = chart
  const obx = group[0]!
  const [name, type] = [obx.first(3), valueType(obx)]
  const code = concept(name) ?? UNKNOWN
  const key = [heading.key ?? (obx.get(14) || chart.digest), conceptKey(name), obx.get(4)]
  const state = status(obx.get(11)) ?? heading.status ?? 'unknown'
  if (type === 'ED' || type === 'RP') {
    const content = attachmentsOf(chart, obx).map((attachment) => ({ attachment }))
    const isError = state === 'entered-in-error'
    if (content.length === 0 && !isError) return []
    chart.add('DocumentReference', key, {
      status: isError ? state : 'current',
      type: concept(name),
      subject,
      date: times.instant(obx, 14),
      description: notesAfter(group, 'OBX'),
      content: content.length > 0 ? content : [{ attachment: UNKNOWN }],
      context: { encounter: [encounter] },
    })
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
  const isVital = clinicalSystem(name(3)) === LOINC && VITAL_SIGNS.has(name(1))
  return chart.add('Observation', key, {
    partOf: [heading.partOf],
    status: state,
    category: [standardConcept('observation-category', isVital ? 'vital-signs' : heading.category)],
    code,
    subject,
    encounter,
    effectiveDateTime: times.dateTime(obx, 14) ?? heading.effective,
    issued: times.instant(obx, 19),
    performer: [...obx.all(16).map(clinician), { display: obx.get(23) }],
    ...(values.length === 1 && values[0]),
    dataAbsentReason:
      values.length === 0 ? standardConcept('data-absent-reason', 'unknown') : undefined,
    interpretation: obx.all(8).map(interpretation),
    note: [{ text: notesAfter(group, 'OBX') }],
    bodySite: concept(obx.first(20)),
    method: concept(obx.first(17)),
    specimen: heading.specimen,
    referenceRange: [referenceRange(obx)],
    component: values.length > 1 ? values.map((value) => ({ code, ...value })) : [],
  })
}

function interpretation(flag: Value): Element | undefined {
  const isStandard = FLAGS.has(flag(1)) && /^(?:HL70078)?$/.test(flag(3))
  if (isStandard) return standardConcept('v3-ObservationInterpretation', flag(1))
  return concept(flag, 'HL70078')
}
