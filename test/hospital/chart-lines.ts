// Puts a chart's FHIR resources into the words of the model's truth, and compares the two.
import { hash } from 'node:crypto'
import { findingLines, isFinding, isMarked } from './finding-lines.ts'
import { AUTHORITIES, codeOf } from './model/hl7.ts'
import { STUDY } from './model/radiology.ts'
import { NOTHING, OR } from './model/truth.ts'

const time = (text) => text && new Date(text).toISOString()
const code = (concept) => concept?.coding?.[0].code
const amount = (quantity) => [quantity?.value, quantity?.unit ?? quantity?.code]
const valueOf = (result) => result.valueQuantity?.value ?? result.valueString
const isWithdrawn = ({ status }) => ['cancelled', 'entered-in-error'].includes(status)
const state = (resource, ...rest) =>
  isWithdrawn(resource) ? ['withdrawn'] : [resource.status, ...rest]
const numberOf = ({ identifier }, prefix) =>
  identifier
    ?.find(({ value, use }) => value.toUpperCase().startsWith(prefix) && use !== 'old')
    ?.value.toUpperCase()
const doubtOf = (record) => (isMarked(record) ? 'in doubt' : [])
const current = (list = []) =>
  list.filter(({ use, period, status }) => use !== 'old' && status !== 'completed' && !period?.end)
const nameOf = (concept) => concept.text ?? concept.coding[0].display
const testOf = ({ code: concept }) =>
  concept.coding?.[0].system === 'http://loinc.org' ? code(concept) : nameOf(concept)
const idIn = (reference = '') => reference.split(/[:/]/).at(-1)
const contentOf = ({ content }) => Buffer.from(content[0].attachment.data ?? '', 'base64')
const isOriginal = ({ type }) => type?.coding?.[0].system === 'urn:stele:hl7v2:message-type'

/** Nothing for what the truth leaves open, such as how a monitor's readings are grouped. */
const WORDS = {
  Encounter(visit, byId) {
    if (isFirstPartOfStay(visit, byId)) return []
    const { period, location = [] } = visit
    const places = location.length > 1 ? current(location) : location
    const beds = places.map((each) => each.location.display)
    return [
      'visit',
      numberOf(visit, 'VISIT'),
      state(visit, beds, time(period?.start), time(period?.end) ?? 'open'),
    ]
  },
  Observation(result, byId) {
    if (result.status === 'entered-in-error' && !citerOf(result, byId)) return []
    const ranges = result.referenceRange?.map(({ low, high }) => `${low?.value}-${high?.value}`)
    const notes = result.note?.map(({ text }) => text)
    const found = state(result, result.valueString, amount(result.valueQuantity), ranges, notes)
    return ['result', testOf(result), time(result.effectiveDateTime), found]
  },
  DiagnosticReport(report, byId) {
    if (numberOf(report, 'BED')) return []
    if (numberOf(report, 'RAD')) {
      const status = report.status.replace(/final|corrected|amended|appended/, 'signed')
      return ['study', numberOf(report, 'RAD'), status]
    }
    const results = (report.result ?? []).map(
      ({ reference }) => byId.get(idIn(reference)) ?? { valueString: 'dangling' },
    )
    const values = results.filter((each) => !isWithdrawn(each)).map(valueOf)
    return ['report', numberOf(report, 'LAB'), state(report), `[${values.sort()}]`]
  },
  ServiceRequest: (order) => [
    'order',
    numberOf(order, 'ORD'),
    code(order.code),
    order.status,
    doubtOf(order),
  ],
  Condition(each) {
    const verdict = code(each.verificationStatus)
    if (code(each.category?.[0]) !== 'problem-list-item')
      return ['diagnosis', code(each.code), verdict]
    const status = verdict === 'entered-in-error' ? 'withdrawn' : code(each.clinicalStatus)
    return ['problem', code(each.code), nameOf(each.code), status]
  },
  Procedure: (each) => ['procedure', code(each.code), state(each)],
  Appointment: (each) => ['appointment', numberOf(each, 'APPT'), each.status, time(each.start)],
  AllergyIntolerance(allergy) {
    if (code(allergy.clinicalStatus) !== 'active') return []
    const signs = allergy.reaction?.flatMap(({ manifestation }) => manifestation)
    const severities = allergy.reaction?.map(({ severity }) => severity)
    return ['allergy', code(allergy.code), signs?.map(({ text }) => text).sort(), severities]
  },
  MedicationRequest(order) {
    const doses = order.dosageInstruction?.map((each) => amount(each.doseAndRate?.[0].doseQuantity))
    return [
      'medicine',
      numberOf(order, 'RX'),
      code(order.medicationCodeableConcept),
      order.status,
      doses,
    ]
  },
  MedicationAdministration(dose) {
    const at = time(dose.effectiveDateTime ?? dose.effectivePeriod?.start)
    return [
      'dose',
      code(dose.medicationCodeableConcept),
      at,
      dose.status,
      amount(dose.dosage?.dose),
    ]
  },
  MedicationDispense: (supply) => [
    'dispense',
    code(supply.medicationCodeableConcept),
    time(supply.whenHandedOver),
    supply.status,
    amount(supply.quantity),
  ],
  Specimen: () => [],
  // Resuscitation status and isolation are compared in the summary.
  Consent: () => [],
  Flag: () => [],
  DocumentReference(file, byId) {
    if (isOriginal(file) || file.status !== 'current') return []
    if (code(file.type) === 'DS') return ['note', String(contentOf(file)).trim()]
    return ['file of', studyOf(file, byId), hash('sha256', contentOf(file))]
  },
}

/** The emergency visit that became a stay may keep a record of its own, which must have ended. */
function isFirstPartOfStay({ class: kind, status, period }, byId) {
  const isStay = (each) => each.class?.code === 'IMP' && each.period?.start === period?.start
  return kind?.code === 'EMER' && status === 'finished' && byId.values().some(isStay)
}

/** The report that cites this result or file. */
function citerOf({ id }, byId) {
  const cites = ({ result = [], presentedForm = [] }) =>
    [...result, ...presentedForm].some(({ reference, url }) => idIn(reference ?? url) === id)
  return byId.values().find(cites)
}

const studyOf = (part, byId) => numberOf(citerOf(part, byId) ?? {}, 'RAD') ?? 'no study'

/** A body must be one record. An addendum may be in that record, or in one of its own. */
function textLines(text, byId) {
  if (isWithdrawn(text)) return []
  const parts = (text.valueString ?? '').replaceAll(/\s+/g, ' ').split(/ (?=ADDENDUM:)/)
  return parts.map(
    (part) => `text ${time(text.effectiveDateTime)} of ${studyOf(text, byId)} ${part}`,
  )
}

function patientLines(patient) {
  if (patient.link?.some(({ type }) => type === 'replaced-by')) return []
  const details = {
    name: current(patient.name).map(({ family, given }) => `${family}^${given}`),
    born: [patient.birthDate],
    sex: [patient.gender?.[0].toUpperCase()],
    street: current(patient.address).map(({ line }) => line),
    phone: current(patient.telecom).map(({ value }) => value),
    kin: current(patient.contact).map(({ name }) => name?.family),
    died: [time(patient.deceasedDateTime) ?? patient.deceasedBoolean],
    number: (patient.identifier ?? [])
      .map(({ value }) => value)
      .filter((value) => value.split('-')[0] in AUTHORITIES),
  }
  return Object.entries(details).flatMap(([key, values]) =>
    values.filter(Boolean).map((value) => `${key} ${value}`),
  )
}

export function linesOf(resources) {
  const byId = new Map(resources.map((each) => [each.id, each]))
  const lines = resources
    .filter((each) => !isFinding(each))
    .flatMap((resource) => {
      const type = resource.resourceType
      if (type === 'Patient') return patientLines(resource)
      if (type === 'Observation' && code(resource.code) === codeOf(STUDY))
        return textLines(resource, byId)
      const words = WORDS[type]?.(resource, byId) ?? [type]
      return (
        words
          .flat(3)
          .filter((word) => word !== undefined)
          .join(' ') || []
      )
    })
  return [...lines, ...findingLines(resources)]
}

/** The control ids of the messages that the chart keeps as originals. */
export const originalsOf = (resources) =>
  resources.filter(isOriginal).map((original) => String(contentOf(original)).split('|')[9])

/** Counts lines, so that a duplicate is a difference too. */
export function differences(truth, found) {
  const extra = [...found]
  const missing = []
  // A line that allows several answers takes only what the stricter ones have left.
  const isOptional = (line) => line.endsWith(OR + NOTHING)
  const byFreedom = (a, b) =>
    isOptional(a) - isOptional(b) || a.split(OR).length - b.split(OR).length
  for (const line of [...truth].sort(byFreedom)) {
    const answer = line.split(OR).find((each) => each === NOTHING || extra.includes(each))
    if (answer === undefined) missing.push(line)
    else if (answer !== NOTHING) extra.splice(extra.indexOf(answer), 1)
  }
  return [...missing.map((line) => `missing: ${line}`), ...extra.map((line) => `untrue:  ${line}`)]
}
