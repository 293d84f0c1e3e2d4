/** Maps an ADT message: the visit, with its allergies, diagnoses, procedures and observations. */
import type { ConvertOptions, Hints } from '../conversion.ts'
import { PRINCIPAL_CATEGORY } from '../updates/principal-diagnosis.ts'
import { deriveVisit } from '../updates/visits.ts'
import { addAlerts } from './alerts.ts'
import { addAllergies } from './allergies.ts'
import { patientIdentifiers, type Chart, type Reference } from './chart.ts'
import { concept, conceptKey, describedConcept, standardConcept, TERMINOLOGY } from './codes.ts'
import { RESTRICTED } from './confidentiality.ts'
import {
  clinician,
  entityIdentifier,
  identifier,
  identifierKey,
  numberedClinician,
  placeName,
  type Identifier,
} from './datatypes.ts'
import { CLEARED, clearedPaths, table, type Element } from './json.ts'
import { named, type Segment } from './message.ts'
import { addObservations } from './observations.ts'
import { procedureStatus } from './procedure-status.ts'

const visitClass = table({ IMP: 'I B', AMB: 'O R', EMER: 'E', PRENC: 'P' })
const UNKNOWN_CLASS = { system: `${TERMINOLOGY}/v3-NullFlavor`, code: 'UNK' }
/** What each event says has happened to the visit. Its status follows from these facts. */
const FACTS = Object.entries<Record<string, boolean>>({
  'A01 A04': { begun: true, cancelled: false, deleted: false },
  'A02 A12': { begun: true },
  'A06 A07': { begun: true, succeeded: false },
  A03: { ended: true },
  'A05 A14': { planned: true, calledOff: false },
  A11: { cancelled: true },
  A13: { begun: true, ended: false },
  'A21 A53': { away: true },
  'A22 A52': { begun: true, away: false },
  A23: { deleted: true },
  'A27 A38': { calledOff: true },
})
/**
 * The events in which EVN-6 tells when the patient moved. In other events, EVN-6 may repeat the
 * time of the event that they update or cancel.
 */
const MOVEMENTS = /^A(?:0[1-467]|2[12])$/
/** The events whose PV1-45 holds a discharge that is undone or only planned. */
const NOT_DISCHARGED = /^A(?:05|13|14|16|25)$/
const CLASS_CHANGES = /^A0[67]$/
const verification = table({ provisional: 'A W', confirmed: 'F' })
const PARTICIPANTS = [
  { field: 7, role: 'ATND' },
  { field: 8, role: 'REF' },
  { field: 9, role: 'CON' },
  { field: 17, role: 'ADM' },
] as const

/**
 * Whether the message moves data from another patient. To chart its visit would leave that with
 * both.
 */
export function isMove(chart: Chart): boolean {
  // A43 to A45 always move data. The next events do so only if their MRG names another patient.
  if (/^A4[345]$/.test(chart.event)) return true
  if (!/^A(?:35|4[129]|5[01])$/.test(chart.event)) return false
  const patientKeys = new Set(patientIdentifiers(chart.pid, [3, 2, 4], chart).map(identifierKey))
  return named(chart.segments, 'MRG').some((mrg) => {
    const [number] = patientIdentifiers(mrg, [1, 4, 2], chart)
    return number !== undefined && !patientKeys.has(identifierKey(number))
  })
}

/** Adds the visit, the allergies, diagnoses, procedures, observations and alerts to the chart. */
export function mapAdmission(chart: Chart, { withoutNewTypes = false }: ConvertOptions): void {
  const { segments } = chart
  const [pv1] = named(segments, 'PV1')
  const visitKey = identifyVisit(chart, pv1)
  if (pv1 && describesVisit(chart, pv1)) chart.encounter = addVisit(chart, pv1, visitKey)
  if (pv1 && CLASS_CHANGES.test(chart.event)) endFormerVisit(chart, pv1)
  addAllergies(chart, 'statement')
  const diagnoses = named(segments, 'DG1')
  const namesPrincipal = diagnoses.some(isPrincipal)
  for (const dg1 of diagnoses) addDiagnosis(chart, dg1, visitKey, namesPrincipal)
  for (const pr1 of named(segments, 'PR1')) addProcedure(chart, pr1, visitKey)
  addObservations(chart, segments, {})
  chart.setAlerts(addAlerts(chart, visitKey, withoutNewTypes))
}

/** Returns a visit's key: its number, or else its start (PV1-44), or else the message's hash. */
function identifyVisit(chart: Chart, pv1: Segment | undefined): string {
  const numberKey = identifierKey(visitNumber(chart))
  if (numberKey !== undefined) return numberKey
  const start = pv1?.get(44)
  return start || chart.digest
}

/** PV1-19, or else the account number. */
export function visitNumber({ segments, pid, facility }: Chart): Identifier | undefined {
  const [pv1] = named(segments, 'PV1')
  if (pv1 === undefined) return undefined
  return identifier(pv1.first(19), facility, 'VN') ?? identifier(pid.first(18), facility, 'AN')
}

const factsOfEvent = (event: string): Record<string, boolean> | undefined =>
  FACTS.find(([events]) => events.split(' ').includes(event))?.[1]

/**
 * Whether PV1 describes a real visit. A message about the person must have a PV1, and fills it with
 * class N or with a class alone.
 */
function describesVisit(chart: Chart, pv1: Segment): boolean {
  const [, patientClass, ...details] = Array.from(pv1.values(), (one) => one.text())
  if (pv1.get(2) === 'N') return false
  if (details.some(Boolean)) return true
  if (!patientClass) return false
  // A class alone is a visit only if the event is about one, or the patient has an account number.
  return factsOfEvent(chart.event) !== undefined || visitNumber(chart) !== undefined
}

/**
 * Reads the visit's former number from MRG-5, or from MRG-3 where the account number stands for the
 * visit. MRG often omits the authority, so that of the current number is then used.
 */
function formerNumber(chart: Chart, pv1: Segment): Identifier | undefined {
  const cx = named(chart.segments, 'MRG')[0]?.first(pv1.get(19) ? 5 : 3)
  const current = visitNumber(chart)
  if (!current || !cx) return undefined
  const isAnotherNumber = cx(1) !== '' && cx(1) !== current.value
  if (!isAnotherNumber) return undefined
  const hasAuthority = cx(4, 1) !== '' || cx(4, 2) !== ''
  return hasAuthority ? identifier(cx, chart.facility, 'VN') : { ...current, value: cx(1) }
}

/**
 * Ends the visit that a change of class replaces. It stays a visit of its own, so that a discharge
 * under the old number cannot end the new one.
 */
function endFormerVisit(chart: Chart, pv1: Segment): void {
  const former = formerNumber(chart, pv1)
  if (former === undefined) return
  const visit = {
    identifier: [former],
    status: 'finished',
    class: UNKNOWN_CLASS,
    subject: chart.subject,
    period: { end: chart.recorded ?? chart.times.sent },
  }
  chart.add('Encounter', [identifierKey(former)], visit, [], {
    facts: { succeeded: true },
    defaults: ['period.end'],
    role: 'action',
    isPartial: true,
  })
}

/**
 * Reads what has happened to the visit from its times and from the event, which has the last word.
 */
function readVisitFacts(
  event: string,
  pv1: Segment,
  start: string | undefined,
  end: string | undefined,
): Record<string, boolean> {
  const facts: Record<string, boolean> = {}
  if (start) {
    // The start of a pre-admission is only a plan.
    const isPreadmission = visitClass(pv1.get(2)) === 'PRENC'
    facts[isPreadmission ? 'planned' : 'described'] = true
  }
  // An empty PV1-45 says that the visit goes on only if it is `""`, or if its sender omits nothing.
  const statesDischarge = end || pv1.cleared(45) || pv1.first(2).sender.snapshots
  if (statesDischarge) facts['ended'] = end !== undefined
  return { ...facts, ...factsOfEvent(event) }
}

function mapParticipants(pv1: Segment, facility: string): Element[] {
  return PARTICIPANTS.flatMap(({ field, role }) => {
    const type = [standardConcept('v3-ParticipationType', role)]
    const clinicians = pv1.all(field).flatMap((xcn) => numberedClinician(xcn, facility) ?? [])
    return clinicians.map((individual) => ({ type, individual }))
  })
}

/** Adds the Encounter that PV1 and PV2 describe. */
function addVisit(chart: Chart, pv1: Segment, key: string): Reference {
  const { times, segments, event, facility } = chart
  const [pv2] = named(segments, 'PV2')
  const [evn] = named(segments, 'EVN')
  const start = times.dateTime(pv1, 44)
  const end = NOT_DISCHARGED.test(event) ? undefined : times.dateTime(pv1, 45)
  const classCode = visitClass(pv1.get(2))
  const undoneDischarge = event === 'A13' ? CLEARED : undefined
  const facts = readVisitFacts(event, pv1, start, end)
  const former = event === 'A50' ? formerNumber(chart, pv1) : undefined
  const period = times.period(start, end, 'PV1-45')
  const visit = {
    identifier: [visitNumber(chart), former && { use: 'old', ...former }],
    status: deriveVisit({}, facts)['status'],
    class: classCode ? { system: `${TERMINOLOGY}/v3-ActCode`, code: classCode } : UNKNOWN_CLASS,
    type: pv1.cleared(4) ?? [concept(pv1.first(4), 'HL70007')],
    serviceType: pv1.cleared(10) ?? concept(pv1.first(10), 'HL70069'),
    subject: chart.subject,
    participant: mapParticipants(pv1, facility),
    period: {
      start: pv1.cleared(44) ?? period['start'],
      end: undoneDischarge ?? pv1.cleared(45) ?? period['end'],
    },
    reasonCode: pv2?.cleared(3) ?? pv2?.all(3).map((reason) => concept(reason)),
    hospitalization: {
      admitSource: pv1.cleared(14) ?? concept(pv1.first(14), 'HL70023'),
      dischargeDisposition: undoneDischarge ?? pv1.cleared(36) ?? concept(pv1.first(36), 'HL70112'),
    },
    location: pv1.cleared(3) ?? [{ location: { display: placeName(pv1.first(3)) } }],
  }
  const clearedParticipants = PARTICIPANTS.flatMap(({ field, role }) =>
    pv1.cleared(field) ? `participant.${role}` : [],
  )
  // A sender that admits, moves or renumbers owns the visit. Any other only describes it.
  const isOwner = factsOfEvent(event) || former || pv1.first(2).sender.registration
  // The message's digest is the key if the visit has neither a number nor a start.
  const isUnidentified = key === chart.digest
  return chart.add('Encounter', [key], visit, [], {
    facts,
    role: isOwner ? 'action' : 'statement',
    ...(isUnidentified && { name: `visit without a number at ${facility}` }),
    cleared: [...clearedPaths(visit), ...clearedParticipants],
    occurred: evn && MOVEMENTS.test(event) ? times.instant(evn, 6) : undefined,
  })
}

const isPrincipal = (dg1: Segment): boolean => Number(dg1.get(15)) === 1 && dg1.get(21) !== 'D'

/**
 * Adds a Condition. The mark of the principal one is its own category, and not a rank in the
 * Encounter, so that it is restricted and erased with the diagnosis.
 */
function addDiagnosis(chart: Chart, dg1: Segment, visitKey: string, namesPrincipal: boolean): void {
  const code = describedConcept(dg1)
  const number = entityIdentifier(dg1.first(20), chart.facility, 'diagnosis')
  if (!code && !number) {
    chart.warnings.add('a DG1 without a diagnosis was left out')
    return
  }
  const status = dg1.get(21) === 'D' ? 'entered-in-error' : verification(dg1.get(6))
  const condition = {
    identifier: [number],
    verificationStatus: standardConcept('condition-ver-status', status),
    category: [
      standardConcept('condition-category', 'encounter-diagnosis'),
      isPrincipal(dg1) ? PRINCIPAL_CATEGORY : undefined,
    ],
    code,
    subject: chart.subject,
    encounter: chart.encounter,
    onsetDateTime: dg1.cleared(5) ?? chart.times.dateTime(dg1, 5),
    recordedDate: chart.times.dateTime(dg1, 19),
    asserter: dg1.cleared(16) ?? clinician(dg1.first(16)),
  }
  // Within its visit, a diagnosis is known by its number, or else its code, or else its words.
  const key = [visitKey, dg1.get(20) || conceptKey(dg1.first(3)) || dg1.get(4)]
  const labels = /^Y/i.test(dg1.get(18)) ? [RESTRICTED] : []
  const hints = actionHints(dg1.get(21))
  // An empty DG1-15 keeps the stored priority, unless another diagnosis is now the principal one.
  const isSnapshot = dg1.first(15).sender.snapshots && !hints.isPartial
  const statesPriority = namesPrincipal || isSnapshot || dg1.get(15) !== '' || dg1.cleared(15)
  chart.add('Condition', key, condition, labels, {
    ...hints,
    ...(!statesPriority && { defaults: ['category'] }),
  })
}

function addProcedure(chart: Chart, pr1: Segment, visitKey: string): void {
  const code = describedConcept(pr1)
  const number = entityIdentifier(pr1.first(19), chart.facility, 'procedure')
  if (!code && !number) {
    chart.warnings.add('a PR1 without a procedure was left out')
    return
  }
  const key = identifyProcedure(pr1)
  const performedDateTime = chart.times.dateTime(pr1, 5)
  const { status, isDefault } = procedureStatus(chart, performedDateTime)
  const procedure = {
    identifier: [number],
    status: pr1.get(20) === 'D' ? 'entered-in-error' : status,
    code,
    subject: chart.subject,
    encounter: chart.encounter,
    performedDateTime,
    performer: [11, 12, 8]
      .flatMap((field) => pr1.all(field))
      .map((xcn) => ({ actor: clinician(xcn) })),
    reasonCode: pr1.cleared(15) ?? [concept(pr1.first(15))],
  }
  chart.add('Procedure', [visitKey, key], procedure, [], {
    ...actionHints(pr1.get(20)),
    ...(isDefault && procedure.status === status && { defaults: ['status'] }),
  })
}

/**
 * Returns a procedure's key within its visit: its number, or else its code or words and its time.
 */
function identifyProcedure(pr1: Segment): string {
  const number = pr1.get(19)
  if (number !== '') return number
  const codeOrWords = conceptKey(pr1.first(3)) || pr1.get(4)
  return `${codeOrWords} ${pr1.get(5)}`
}

/**
 * Interprets the action code of a DG1 or a PR1. Many senders mark all that they list as added, so
 * `A` proves no owner.
 */
function actionHints(code: string): Hints {
  return { isPartial: code !== '', role: /^[DU]$/.test(code) ? 'action' : 'statement' }
}
