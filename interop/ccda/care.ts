/** Maps procedures, encounters, planned care, goals and devices. */
import {
  concept,
  conceptOrText,
  concepts,
  identifiers,
  isEmpty,
  consumeValues,
  type Concept,
} from './datatypes.ts'
import { intentOf } from './medications.ts'
import { UNKNOWN } from './missing-data.ts'
import { mapValue } from './observations.ts'
import type { Fields } from './output.ts'
import { addPerformers, addPractitioner } from './parties.ts'
import { isCarePlaceholder } from './placeholders.ts'
import {
  isEvent,
  isNegated,
  isNullified,
  consumeNotes,
  resource,
  statementsIn,
  statusIn,
  statusOf,
  type Scope,
} from './scope.ts'
import { HL7 } from './systems.ts'
import { TEMPLATE } from './templates.ts'
import { authoredAt, mapPeriod, timeChoice, type Period } from './time.ts'
import { all, attribute, first, textOf, type Element } from './xml.ts'

const PAUSED = { held: 'on-hold', suspended: 'on-hold' }
const PROCEDURE_STATUSES = {
  ...PAUSED,
  completed: 'completed',
  active: 'in-progress',
  aborted: 'stopped',
  cancelled: 'not-done',
  new: 'preparation',
}
const SHARED_STATUSES = { ...PAUSED, active: 'active', completed: 'completed' }
const REQUEST_STATUSES = {
  ...SHARED_STATUSES,
  aborted: 'revoked',
  cancelled: 'revoked',
  new: 'draft',
}
const GOAL_STATUSES = {
  ...SHARED_STATUSES,
  aborted: 'cancelled',
  cancelled: 'cancelled',
  new: 'proposed',
}
const ENCOUNTER_STATUSES = {
  completed: 'finished',
  active: 'in-progress',
  aborted: 'cancelled',
  cancelled: 'cancelled',
}
const ENCOUNTER_CLASS = /^(?:AMB|EMER|FLD|HH|IMP|ACUTE|NONAC|OBSENC|PRENC|SS|VR)$/
/** The FDA's root for unique device identifiers. */
const UDI = '2.16.840.1.113883.3.3719'
const MEDICAL_EQUIPMENT = '46264-8'
/** The name of a procedure that takes a device out, and puts none in. */
const REMOVAL = /^(?:remov|explant)(?!.*(?:replac|insert))/i

function readCode(scope: Scope, element: Element): Concept | undefined {
  return conceptOrText(scope, first(element, 'code'), first(element, 'text'))
}

/** Decides a procedure's status. A negated one was not done, unless it was withdrawn as an error. */
function procedureStatus(scope: Scope, element: Element): string {
  if (isNegated(element) && !isNullified(scope, element)) return 'not-done'
  return statusIn(scope, element, PROCEDURE_STATUSES) ?? 'unknown'
}

export function procedure(scope: Scope, element: Element): Fields | undefined {
  const code = readCode(scope, element)
  if (code === undefined || isCarePlaceholder(code)) return undefined
  return resource(scope, 'Procedure', {
    identifier: identifiers(element),
    status: procedureStatus(scope, element),
    code,
    subject: scope.patient,
    ...timeChoice(scope, 'performed', first(element, 'effectiveTime')),
    performer: addPerformers(scope, element).map((actor) => ({ actor })),
    reasonCode: consumeValues(scope, element, TEMPLATE.indication),
    bodySite: concepts(scope, element, 'targetSiteCode'),
    outcome: concept(scope, first(element, 'value')),
    note: consumeNotes(scope, element),
    usedCode: concepts(scope, element, 'participant/participantRole/playingDevice/code'),
  })
}

export function serviceRequest(scope: Scope, element: Element): Fields | undefined {
  const code = readCode(scope, element)
  if (code === undefined) return undefined
  return resource(scope, 'ServiceRequest', {
    identifier: identifiers(element),
    status: statusIn(scope, element, REQUEST_STATUSES) ?? 'unknown',
    intent: intentOf(element),
    doNotPerform: isNegated(element) || undefined,
    code,
    subject: scope.patient,
    ...timeChoice(scope, 'occurrence', first(element, 'effectiveTime')),
    authoredOn: authoredAt(scope, element),
    performer: addPerformers(scope, element),
    reasonCode: consumeValues(scope, element, TEMPLATE.indication),
    bodySite: concepts(scope, element, 'targetSiteCode'),
    note: consumeNotes(scope, element),
  })
}

/**
 * Decides a visit's status. If it states none, it is finished once it has an end. For an Encounter
 * Activity, unlike the header's visit, a start is enough.
 */
function encounterStatus(scope: Scope, element: Element, period: Period): string {
  if (isNegated(element)) return 'cancelled'
  const statedStatus = statusIn(scope, element, isEvent(element) ? ENCOUNTER_STATUSES : {})
  if (statedStatus !== undefined) return statedStatus
  if (period.end !== undefined) return 'finished'
  const isActivity = element.name === 'encounter'
  return isActivity && period.start ? 'finished' : 'unknown'
}

/** Maps an Encounter Activity, or the header's `encompassingEncounter`, to an Encounter. */
export function encounter(scope: Scope, element: Element): Fields | undefined {
  const type = readCode(scope, element)
  const period = mapPeriod(scope, first(element, 'effectiveTime'))
  if (isEmpty([type, period, identifiers(element)])) return undefined
  const isBare = isEmpty(period) && statementsIn(element).length === 0
  if (isBare && isCarePlaceholder(type)) return undefined
  const classCoding = type?.coding?.find(
    ({ system, code }) => system === `${HL7}v3-ActCode` && ENCOUNTER_CLASS.test(code),
  )
  const participantRoles = ['performer', 'responsibleParty', 'encounterParticipant'].flatMap(
    (role) => all(element, `${role}/assignedEntity`),
  )
  const locationNames = [
    ...all(element, 'location/healthCareFacility/location/name'),
    ...all(element, 'participant')
      .filter(({ attributes }) => attributes['typeCode'] === 'LOC')
      .flatMap((each) => all(each, 'participantRole/playingEntity/name')),
  ]
  const disposition =
    first(element, 'dischargeDispositionCode') ?? first(element, 'sdtc:dischargeDispositionCode')
  return resource(scope, 'Encounter', {
    identifier: identifiers(element),
    status: encounterStatus(scope, element, period),
    class: classCoding ?? { system: `${HL7}v3-NullFlavor`, code: 'UNK' },
    type: [type],
    subject: scope.patient,
    participant: participantRoles.map((role) => ({ individual: addPractitioner(scope, role) })),
    period,
    reasonCode: consumeValues(scope, element, TEMPLATE.indication),
    hospitalization: { dischargeDisposition: concept(scope, disposition) },
    location: locationNames.map((name) => ({ location: { display: textOf(name) } })),
  })
}

/** Turns a goal's `value[x]` into the `detail[x]` of its target. A time or an empty value gives none. */
function targetDetail(value: Fields): Fields | undefined {
  const entry = Object.entries(value).find(
    ([name, each]) => !/DateTime|Period/.test(name) && !isEmpty(each),
  )
  if (entry === undefined) return undefined
  const [name, detail] = entry
  return { [name.replace('value', 'detail')]: detail }
}

/** Describes a goal by its text, or else by what it measures, or else by its value. */
function describeGoal(
  text: string | undefined,
  measure: Concept | undefined,
  value: Fields,
): unknown {
  const wording = text ?? value['valueString']
  if (wording) return { ...measure, text: wording }
  if (measure !== undefined) return measure
  return value['valueCodeableConcept'] ?? UNKNOWN
}

/** Maps a goal. A negated one is left out, as is a placeholder without a target. */
export function goal(scope: Scope, element: Element): Fields | undefined {
  if (isNegated(element)) return undefined
  const measure = concept(scope, first(element, 'code'))
  const text = scope.narrative.text(first(element, 'text'))
  const value = mapValue(scope, first(element, 'value'))
  const { start, end } = mapPeriod(scope, first(element, 'effectiveTime'))
  const detail = targetDetail(value)
  const description = describeGoal(text, measure, value)
  const hasTarget = measure !== undefined && detail !== undefined
  if (detail === undefined && isCarePlaceholder(description as Concept)) return undefined
  return resource(scope, 'Goal', {
    identifier: identifiers(element),
    lifecycleStatus: statusIn(scope, element, GOAL_STATUSES) ?? 'active',
    description,
    subject: scope.patient,
    startDate: start?.slice(0, 10),
    target: [{ ...(hasTarget && { measure, ...detail }), dueDate: end?.slice(0, 10) }],
    note: consumeNotes(scope, element),
  })
}

const devicesIn = (statement: Element): Element[] =>
  all(statement, 'participant/participantRole').filter((each) => first(each, 'playingDevice'))

/** Maps a Non-Medicinal Supply Activity to a Device. */
export function device(scope: Scope, supply: Element): Fields | undefined {
  const [role] = devicesIn(supply)
  return role === undefined || isNegated(supply) ? undefined : buildDevice(scope, supply, role)
}

/**
 * Maps the devices of a procedure. The Medical Equipment section lists an implant as the procedure
 * that put it in, or took it out.
 */
export function mapImplants(scope: Scope, element: Element): Fields[] {
  const status = statusOf(element)
  const isDone = status === undefined || status === 'completed' || status === 'active'
  if (scope.section !== MEDICAL_EQUIPMENT || !isDone) return []
  const isRemoval = REMOVAL.test(readCode(scope, element)?.text ?? '')
  return devicesIn(element)
    .map((role) => buildDevice(scope, element, role))
    .filter(({ type, udiCarrier }) => !isEmpty([type, udiCarrier]))
    .map((each) => ({ ...each, status: isRemoval ? 'inactive' : 'active' }))
}

function buildDevice(scope: Scope, statement: Element, role: Element): Fields {
  const udi = all(role, 'id').find(({ attributes }) => attributes['root'] === UDI)
  return resource(scope, 'Device', {
    identifier: identifiers(role),
    udiCarrier: [{ carrierHRF: udi?.attributes['extension'] }],
    status: statusIn(scope, statement, {}),
    manufacturer: textOf(first(role, 'scopingEntity/desc')),
    modelNumber:
      textOf(first(role, 'playingDevice/manufacturerModelName')) ??
      attribute(role, 'playingDevice/manufacturerModelName', 'displayName'),
    type: concept(scope, first(role, 'playingDevice/code')),
    patient: scope.patient,
  })
}
