/** Classifies a resource by what an emergency team needs from it: code status, implant, and so on. */
import { isDeviceData } from './facts.ts'
import { objectOf, textAt, textsAt, valuesAt, type Json } from './json.ts'
import { isFromPatientsApplication } from './origin.ts'
import { ALERT, ALLERGY, DIRECTIVE, DUE_DATE, FULL_CODE } from './terminology/conditions.ts'
import { GRAVE_ILLNESS, HISTORY, IN_PREGNANCY, LIMITED_CODE } from './terminology/conditions.ts'
import { MENTION, PREGNANCY_END, PREGNANCY_STATUS } from './terminology/conditions.ts'
import { PREGNANT, RESUSCITATION, TRANSFUSION } from './terminology/conditions.ts'
import { EQUIPMENT, IMPLANT, NOT_IMPLANTED, OPERATED } from './terminology/procedures.ts'
import { OPERATION, SINGLE_IMPLANTS } from './terminology/procedures.ts'
import { isAbout, extractTerms, type Terms, type Topic } from './terminology/topics.ts'

export type EmergencyKind =
  | 'code-status'
  | 'alert'
  | 'implant'
  | 'pregnancy'
  | 'allergy'
  | 'vaccination'
  | 'operation'
  | 'past-illness'

/** HL7's codes for the scope and the categories of a Consent that is an advance directive. */
const DIRECTIVE_CODE = /^(?:adr|acd|dnr|polst|hcd)$/i

const isAboutAny = (terms: Terms, ...topics: Topic[]): boolean =>
  topics.some((topic) => isAbout(topic, terms))
const isCodeStatus = (terms: Terms): boolean =>
  isAboutAny(terms, DIRECTIVE, LIMITED_CODE, FULL_CODE)

/** Whether the codes and words of a record (`terms`) name a device that is implanted. */
export const isImplant = (terms: Terms): boolean =>
  isAboutAny(terms, IMPLANT, ...SINGLE_IMPLANTS) && !isAbout(NOT_IMPLANTED, terms)
/** Whether they name a device that is known not to be an implant. */
export const isEquipment = (terms: Terms): boolean =>
  !isImplant(terms) && isAboutAny(terms, EQUIPMENT, NOT_IMPLANTED)
/** Collects the codes and words that name the device of a Device or a DeviceUseStatement. */
export const deviceTerms = (json: Json): Terms =>
  extractTerms(json['type'], textsAt(json, 'deviceName.name'), textAt(json, 'device.display'))

/** Whether a Procedure is surgery, or another record states a history of surgery. */
export function isOperation(json: Json): boolean {
  const terms = extractTerms(json['code'], json['category'])
  if (json['resourceType'] === 'Procedure') return isAbout(OPERATION, terms)
  return isAbout(OPERATED, terms) || (isAbout(HISTORY, terms) && isAbout(OPERATION, terms))
}

function conditionKind(json: Json): EmergencyKind | undefined {
  const terms = extractTerms(json['code'])
  if (isAboutAny(terms, LIMITED_CODE, FULL_CODE)) return 'code-status'
  if (isAbout(MENTION, terms)) return undefined
  if (isAbout(ALLERGY, terms)) return 'allergy'
  if (isAbout(ALERT, terms)) return 'alert'
  if (isImplant(terms)) return 'implant'
  if (isAboutAny(terms, PREGNANT, IN_PREGNANCY, PREGNANCY_END)) return 'pregnancy'
  if (isOperation(json)) return 'operation'
  return isAbout(GRAVE_ILLNESS, terms) ? 'past-illness' : undefined
}

function procedureKind(json: Json): EmergencyKind | undefined {
  const terms = extractTerms(json['code'])
  if (isAbout(MENTION, terms)) return undefined
  const actions = textsAt(json, 'focalDevice.action.coding.code')
  if (isImplant(terms) || actions.some((code) => /^(?:im|ex)planted$/.test(code))) return 'implant'
  if (isAbout(PREGNANCY_END, terms)) return 'pregnancy'
  return isOperation(json) ? 'operation' : undefined
}

function observationKind(json: Json): EmergencyKind | undefined {
  // Most records of a large chart are measurements, which are in none of these lists.
  if ('valueQuantity' in json) return undefined
  // Laboratories write DNR for "did not report", so only a coded answer counts by itself.
  const answer = extractTerms(json['valueCodeableConcept']).filter(({ field }) => field !== 'names')
  const terms = [...extractTerms(json['code']), ...answer]
  if (isCodeStatus(terms)) return 'code-status'
  return isAboutAny(terms, PREGNANCY_STATUS, DUE_DATE, PREGNANT) ? 'pregnancy' : undefined
}

/** Whether a Consent is an advance directive, or refuses resuscitation or a transfusion. */
function isDirective(consent: Json): boolean {
  const concepts = ['scope', 'category', 'provision.code'].flatMap((at) => valuesAt(consent, at))
  const terms = extractTerms(concepts, consent['policyRule'])
  const codes = textsAt(concepts, 'coding.code')
  const isRefusal =
    textAt(consent, 'provision.type') === 'deny' && isAboutAny(terms, RESUSCITATION, TRANSFUSION)
  // A consent to share records may name the directives among them, so only the code `dnr` counts.
  if (codes.includes('patient-privacy') || codes.includes('research')) return codes.includes('dnr')
  return codes.some((code) => DIRECTIVE_CODE.test(code)) || isCodeStatus(terms) || isRefusal
}

/** What a care plan decides about resuscitation, each in the shape of an activity's detail. */
export function plannedDirectives(plan: Json): Json[] {
  if (plan['resourceType'] !== 'CarePlan') return []
  const sentences = ['title', 'description'].flatMap((key) => textAt(plan, key).split(/\. |\n/))
  const planConcepts = [...valuesAt(plan, 'category'), ...sentences.map((text) => ({ text }))]
  const details = [
    ...planConcepts.map((code): Json => ({ code })),
    ...valuesAt(plan, 'activity.detail').map(objectOf),
  ]
  return details
    .filter((each) => !/cancelled|stopped|error/.test(textAt(each, 'status')))
    .map(({ description, code = { text: description }, doNotPerform }) => ({ code, doNotPerform }))
    .filter(decidesResuscitation)
}

/** Whether a care plan's activity refuses resuscitation or states a code status, beyond a mention. */
function decidesResuscitation({ code, doNotPerform }: Json): boolean {
  const terms = extractTerms(code)
  const isRefusal = doNotPerform === true && isAbout(RESUSCITATION, terms)
  const isDecision = isRefusal || isAboutAny(terms, LIMITED_CODE, FULL_CODE)
  return isDecision && !isAbout(MENTION, terms)
}

/** Whether a ServiceRequest forbids resuscitation, or orders a code status. */
function isCodeStatusOrder(request: Json): boolean {
  const terms = extractTerms(request['code'], request['category'])
  if (request['doNotPerform'] === true && isAbout(RESUSCITATION, terms)) return true
  return isCodeStatus(terms) && !isAbout(MENTION, terms)
}

/** A patient's device may have only a trade name, so it counts unless it is known to be equipment. */
function mayBeImplant(device: Json): boolean {
  const terms = deviceTerms(device)
  if (isImplant(terms)) return true
  const namesPatient = 'patient' in device || 'subject' in device
  return namesPatient && !isEquipment(terms)
}

/**
 * Returns the emergency list that a resource belongs to, if any. The status plays no part, because
 * a record that ends something must be seen with it: a delivery is of the kind `pregnancy`.
 * `allergy` is an allergy that was recorded as a Condition.
 */
export function emergencyKindOf(json: Json): EmergencyKind | undefined {
  if (isDeviceData({ json }) || isFromPatientsApplication(json)) return undefined
  switch (json['resourceType']) {
    case 'Condition':
      return conditionKind(json)
    case 'Procedure':
      return procedureKind(json)
    case 'Observation':
      return observationKind(json)
    case 'Immunization':
      return 'vaccination'
    case 'Flag':
      return isCodeStatus(extractTerms(json['code'], json['category'])) ? 'code-status' : 'alert'
    case 'CarePlan':
      return plannedDirectives(json).length > 0 ? 'code-status' : undefined
    case 'Consent':
      return isDirective(json) ? 'code-status' : undefined
    case 'ServiceRequest':
      return isCodeStatusOrder(json) ? 'code-status' : undefined
    case 'Device':
    case 'DeviceUseStatement':
      return mayBeImplant(json) ? 'implant' : undefined
    default:
      return undefined
  }
}
