/** Maps an ADT message: the visit, with its allergies, diagnoses, procedures and observations. */
import type { Chart } from './chart.ts'
import { concept, conceptKey, standardConcept, TERMINOLOGY, UNKNOWN } from './codes.ts'
import { RESTRICTED } from './confidentiality.ts'
import { clinician, identifier, identifierKey, type Identifier } from './datatypes.ts'
import { table, type Element } from './json.ts'
import { named, type Segment } from './message.ts'
import { addObservations } from './observations.ts'

const visitClass = table({ IMP: 'I B', AMB: 'O R', EMER: 'E', PRENC: 'P' })
const statusByEvent = table({
  'in-progress': 'A01 A02 A04 A06 A07 A12 A13 A22',
  finished: 'A03',
  planned: 'A05 A14',
  cancelled: 'A11 A27 A38',
  onleave: 'A21',
  'entered-in-error': 'A23',
})
const allergyCategory = table({ medication: 'DA', food: 'FA', environment: 'EA AA PA LA' })
const severity = table({ severe: 'SV', moderate: 'MO', mild: 'MI' })
const verification = table({ provisional: 'A W', confirmed: 'F' })
const PARTICIPANTS = [
  [7, 'ATND'],
  [8, 'REF'],
  [9, 'CON'],
  [17, 'ADM'],
] as const

export function mapAdmission(chart: Chart): void {
  const { segments } = chart
  const [pv1] = named(segments, 'PV1')
  const visitKey = identifierKey(visitNumber(chart)) ?? (pv1?.get(44) || chart.digest)
  // Class N stands for "no visit" in messages about the person.
  if (
    pv1 !== undefined &&
    pv1.get(2) !== 'N' &&
    Array.from(pv1.values(), (one) => one.text())
      .slice(1)
      .some(Boolean)
  ) {
    chart.encounter = chart.add('Encounter', [visitKey], encounter(chart, pv1))
  }
  for (const al1 of named(segments, 'AL1')) addAllergy(chart, al1)
  for (const dg1 of named(segments, 'DG1')) addDiagnosis(chart, dg1, visitKey)
  for (const pr1 of named(segments, 'PR1')) addProcedure(chart, pr1, visitKey)
  addObservations(chart, segments, {})
}

/** PV1-19, or else the account number. */
export function visitNumber({ segments, pid, facility }: Chart): Identifier | undefined {
  const [pv1] = named(segments, 'PV1')
  return (
    pv1 && (identifier(pv1.first(19), facility, 'VN') ?? identifier(pid.first(18), facility, 'AN'))
  )
}

function encounter(chart: Chart, pv1: Segment): Element {
  const { times, segments, event } = chart
  const [pv2] = named(segments, 'PV2')
  const [start, end] = [times.dateTime(pv1, 44), times.dateTime(pv1, 45)]
  const code = visitClass(pv1.get(2))
  const status = statusByEvent(event) ?? (start && (code === 'PRENC' ? 'planned' : 'in-progress'))
  const isOver = end !== undefined && event !== 'A13' && (status ?? 'in-progress') === 'in-progress'
  const place = pv1.first(3)
  return {
    identifier: [visitNumber(chart)],
    status: isOver ? 'finished' : (status ?? 'unknown'),
    class: { system: `${TERMINOLOGY}/v3-${code ? 'ActCode' : 'NullFlavor'}`, code: code ?? 'UNK' },
    type: [concept(pv1.first(4), 'HL70007')],
    serviceType: concept(pv1.first(10), 'HL70069'),
    subject: chart.subject,
    participant: PARTICIPANTS.flatMap(([field, role]) =>
      pv1
        .all(field)
        .map(clinician)
        .map(
          (individual) =>
            individual && { type: [standardConcept('v3-ParticipationType', role)], individual },
        ),
    ),
    period: times.period(start, end, 'PV1-45'),
    reasonCode: pv2?.all(3).map((reason) => concept(reason)),
    hospitalization: {
      admitSource: concept(pv1.first(14), 'HL70023'),
      dischargeDisposition: concept(pv1.first(36), 'HL70112'),
    },
    location: [
      {
        location: {
          display: [4, 1, 2, 3]
            .map((at) => place(at))
            .filter(Boolean)
            .join(', '),
        },
      },
    ],
  }
}

function addAllergy(chart: Chart, al1: Segment): void {
  const code = concept(al1.first(3))
  if (code === undefined) return void chart.warnings.add('an AL1 without an allergen was left out')
  const manifestation = al1
    .all(5)
    .map((reaction) => ({ text: reaction(2) || reaction(1) || 'unknown' }))
  const level = severity(al1.get(4))
  const hasReaction = manifestation.length > 0 || level !== undefined
  chart.add('AllergyIntolerance', [conceptKey(al1.first(3))], {
    clinicalStatus: standardConcept('allergyintolerance-clinical', 'active'),
    category: [allergyCategory(al1.get(2))],
    code,
    patient: chart.subject,
    onsetDateTime: chart.times.dateTime(al1, 6),
    reaction: hasReaction
      ? [{ manifestation: manifestation.length > 0 ? manifestation : [UNKNOWN], severity: level }]
      : [],
  })
}

function addDiagnosis(chart: Chart, dg1: Segment, visitKey: string): void {
  const code = describedConcept(dg1)
  if (code === undefined) return void chart.warnings.add('a DG1 without a diagnosis was left out')
  const status = dg1.get(21) === 'D' ? 'entered-in-error' : verification(dg1.get(6))
  const condition = {
    verificationStatus: standardConcept('condition-ver-status', status),
    category: [standardConcept('condition-category', 'encounter-diagnosis')],
    code,
    subject: chart.subject,
    encounter: chart.encounter,
    onsetDateTime: chart.times.dateTime(dg1, 5),
    recordedDate: chart.times.dateTime(dg1, 19),
    asserter: clinician(dg1.first(16)),
  }
  const key = [visitKey, dg1.get(20) || conceptKey(dg1.first(3)) || dg1.get(4)]
  chart.add('Condition', key, condition, /^Y/i.test(dg1.get(18)) ? [RESTRICTED] : [])
}

function addProcedure(chart: Chart, pr1: Segment, visitKey: string): void {
  const code = describedConcept(pr1)
  if (code === undefined) return void chart.warnings.add('a PR1 without a procedure was left out')
  const key = pr1.get(19) || `${conceptKey(pr1.first(3)) || pr1.get(4)} ${pr1.get(5)}`
  const performedDateTime = chart.times.dateTime(pr1, 5)
  const status = performedDateTime === undefined ? 'unknown' : 'completed'
  chart.add('Procedure', [visitKey, key], {
    status: pr1.get(20) === 'D' ? 'entered-in-error' : status,
    code,
    subject: chart.subject,
    encounter: chart.encounter,
    performedDateTime,
    performer: [11, 12, 8]
      .flatMap((field) => pr1.all(field))
      .map((xcn) => ({ actor: clinician(xcn) })),
    reasonCode: [concept(pr1.first(15))],
  })
}

/** DG1 and PR1 have a coding method, a code and a description in fields 2 to 4. */
function describedConcept(segment: Segment): Element | undefined {
  const [code, text] = [concept(segment.first(3), segment.get(2)), segment.first(4).text()]
  return text === '' ? code : { ...code, text }
}
