// Puts a chart's FHIR resources into the words of the model's truth, and compares the two.
import { AUTHORITIES } from './model/hl7.ts'

const time = (text) => text && new Date(text).toISOString()
const code = (concept) => concept?.coding?.[0].code
const amount = (quantity) => [quantity?.value, quantity?.unit ?? quantity?.code]
const valueOf = (result) => result.valueQuantity?.value ?? result.valueString
const isWithdrawn = ({ status }) => ['cancelled', 'entered-in-error'].includes(status)
const state = (resource, ...rest) =>
  isWithdrawn(resource) ? ['withdrawn'] : [resource.status, ...rest]
const numberOf = ({ identifier }, prefix) =>
  identifier?.find(({ value }) => value.startsWith(prefix))?.value
const current = (list = []) =>
  list.filter(({ use, period, status }) => use !== 'old' && status !== 'completed' && !period?.end)

/** Nothing for what the truth leaves open, such as how a monitor's readings are grouped. */
const WORDS = {
  Encounter(visit) {
    const { period, location = [] } = visit
    const places = location.length > 1 ? current(location) : location
    const beds = places.map((each) => each.location.display)
    return [
      'visit',
      numberOf(visit, 'VISIT'),
      state(visit, beds, time(period?.start), time(period?.end) ?? 'open'),
    ]
  },
  Observation(result) {
    const ranges = result.referenceRange?.map(({ low, high }) => `${low?.value}-${high?.value}`)
    const found = state(result, result.valueString, amount(result.valueQuantity), ranges)
    return ['result', code(result.code), time(result.effectiveDateTime), found]
  },
  DiagnosticReport(report, byReference) {
    if (numberOf(report, 'BED')) return []
    const results = (report.result ?? []).map(
      ({ reference }) => byReference.get(reference) ?? { valueString: 'dangling' },
    )
    const values = results.filter((each) => !isWithdrawn(each)).map(valueOf)
    return ['report', numberOf(report, 'LAB'), state(report), `[${values.sort()}]`]
  },
  ServiceRequest: (order) => ['order', numberOf(order, 'ORD'), code(order.code), order.status],
  Condition: (each) => ['diagnosis', code(each.code), code(each.verificationStatus)],
  AllergyIntolerance(allergy) {
    if (code(allergy.clinicalStatus) !== 'active') return []
    const signs = allergy.reaction?.flatMap(({ manifestation }) => manifestation)
    return ['allergy', code(allergy.code), signs?.map(({ text }) => text)]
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
  Specimen: () => [],
  DocumentReference: () => [],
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
  const byReference = new Map(resources.map((each) => [`${each.resourceType}/${each.id}`, each]))
  return resources.flatMap((resource) => {
    const type = resource.resourceType
    if (type === 'Patient') return patientLines(resource)
    const words = WORDS[type]?.(resource, byReference) ?? [type]
    return (
      words
        .flat(3)
        .filter((word) => word !== undefined)
        .join(' ') || []
    )
  })
}

/** The control ids of the messages that the chart keeps as originals. */
export const originalsOf = (resources) =>
  resources
    .filter(({ resourceType }) => resourceType === 'DocumentReference')
    .map(({ content }) => String(Buffer.from(content[0].attachment.data, 'base64')).split('|')[9])

/** Counts lines, so that a duplicate is a difference too. */
export function differences(truth, found) {
  const extra = [...found]
  const missing = []
  for (const line of truth) {
    if (extra.includes(line)) extra.splice(extra.indexOf(line), 1)
    else missing.push(line)
  }
  return [...missing.map((line) => `missing: ${line}`), ...extra.map((line) => `untrue:  ${line}`)]
}
