/** Reduces FHIR resources to the few facts that a study can ask about. */
import { readCoding } from '../../interop/fhir/codings.ts'
import { asObject, asText, valuesAt, type JsonObject } from '../../interop/fhir/json.ts'
import { codingTerms } from '../../privacy/search/terms.ts'

/** The resource types that say what happened to the patient. Plans and family history do not. */
export const FACT_TYPES: ReadonlySet<string> = new Set([
  'AllergyIntolerance',
  'Condition',
  'DiagnosticReport',
  'Encounter',
  'Immunization',
  'MedicationAdministration',
  'MedicationDispense',
  'MedicationRequest',
  'MedicationStatement',
  'Observation',
  'Procedure',
])

const DID_NOT_HAPPEN = new Set([
  'entered-in-error',
  'cancelled',
  'not-done',
  'not-taken',
  'declined',
  'draft',
  'planned',
  'refuted',
])

export interface StoredResource {
  readonly json: JsonObject
  /** From the record's descriptor: its main codes, with the drug of a prescription, and its date. */
  readonly codes: readonly { readonly system: string; readonly code: string }[]
  readonly date: string | undefined
}

export interface Fact {
  /** Codes as the search index spells them, so that an ICD code also matches by its category. */
  readonly terms: ReadonlySet<string>
  /** As precise as the record has it. */
  readonly date: string | undefined
  readonly quantity?: { readonly value: number; readonly units: readonly unknown[] }
}

export interface PatientFacts {
  readonly patient: JsonObject
  readonly facts: readonly Fact[]
}

/** `resources` are oldest first. Of several Patient resources, later fields win. */
export function factsOf(resources: readonly StoredResource[]): PatientFacts {
  const patients = resources.filter(({ json }) => json['resourceType'] === 'Patient')
  const facts = resources
    .filter(({ json }) => FACT_TYPES.has(String(json['resourceType'])) && hasHappened(json))
    .flatMap(({ json, codes, date }) => [
      factOf(json, codes, date),
      ...valuesAt(json, 'component').map((part) => factOf(part, [], date)),
    ])
  return { patient: Object.assign({}, ...patients.map(({ json }) => json)), facts }
}

function hasHappened(json: JsonObject): boolean {
  const states = [json['status'], ...valuesAt(json, 'verificationStatus.coding.code')]
  return json['doNotPerform'] !== true && !states.some((each) => DID_NOT_HAPPEN.has(String(each)))
}

function factOf(part: unknown, known: StoredResource['codes'], date: string | undefined): Fact {
  // A coded result, such as a virus variant, counts as a code of its record.
  const written = ['code.coding', 'valueCodeableConcept.coding', 'reasonCode.coding']
    .flatMap((path) => valuesAt(part, path))
    .flatMap((value) => readCoding(value) ?? [])
  const terms = [...known, ...written].flatMap(({ system, code }) =>
    codingTerms('code', system, code).map(({ value }) => value),
  )
  const { value, code, unit, comparator } = asObject(asObject(part)?.['valueQuantity']) ?? {}
  const isExact = typeof value === 'number' && asText(comparator) === undefined
  return {
    terms: new Set(terms),
    date,
    ...(isExact && { quantity: { value, units: [code, unit] } }),
  }
}
