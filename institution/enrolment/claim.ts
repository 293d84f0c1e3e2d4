/** Reads who a converted message or document says that its patient is. */
import { fold } from '../../clinical/names.ts'
import {
  identifierKey,
  identifying,
  toIdentity,
  withNotes,
} from '../../custodian-api/patients/patient-identity.ts'
import type { Identifier, PatientIdentity } from '../../custodian-api/patients/patient-identity.ts'
import {
  isAmong,
  mainNumber,
  recordNumbers,
} from '../../custodian-api/patients/patient-matching.ts'
import type { Conversion, VisitMove } from '../../interop/conversion.ts'
import { asList, valuesAt } from '../../interop/fhir/json.ts'
import { parseOnce } from '../../interop/fhir/parse-once.ts'
import { fhirRoles } from '../../interop/fhir/patient-numbers.ts'
import { personOf } from '../../interop/fhir/person.ts'
import { identifiersOf } from '../../interop/fhir/search.ts'
import { sha256Hex } from '../../primitives/hash.ts'
import { IMPORTER } from '../charts/record-lookup.ts'

type Resource = Record<string, unknown>

const patientIn = (bundle: unknown): Resource =>
  (valuesAt(bundle, 'entry.resource') as Resource[]).find(
    (each) => each['resourceType'] === 'Patient',
  ) ?? {}

/** The conversion's first Patient, or an empty object if it has none. */
export const patientOf = ({ bundle }: Pick<Conversion, 'bundle'>): Readonly<Resource> =>
  patientIn(parseOnce(bundle))

/** Parses a fresh copy of the conversion's resources. */
export const resourcesOf = ({ bundle }: Pick<Conversion, 'bundle'>): Resource[] =>
  valuesAt(JSON.parse(new TextDecoder().decode(bundle)), 'entry.resource') as Resource[]

/**
 * Builds the claim: the identity that a message states for its patient. Its `notes.decided` has one
 * digest, under which a decision of staff about these details is remembered.
 */
export function claimOf({ bundle, patient: statedPatient, sender }: Conversion): PatientIdentity {
  const patient = patientOf({ bundle })
  const person = personOf(patient)
  const { identifiers, roles } = statedPatient?.numbers ?? {
    identifiers: person.identifiers,
    roles: fhirRoles(patient['identifier'], sender.recordNumbers),
  }
  // A patient without an identifier that names its system is known by the Patient's id instead.
  const isNumbered = identifiers.some(({ system }) => system !== '')
  const claim = toIdentity({
    ...person,
    identifiers,
    names: person.names.map(({ text }) => text),
    sourceIds: isNumbered ? [] : [{ source: IMPORTER.value, id: String(patient['id'] ?? '') }],
    notes: roles,
  })
  // The digest covers her identifying numbers. If she has no main number, it covers all her ids and
  // the visit instead.
  const numbers = mainNumber(claim)
    ? identifying(claim).map(identifierKey).sort()
    : [claim.identifiers, claim.sourceIds, statedPatient?.visit]
  const details = JSON.stringify([numbers, fold(claim.names[0] ?? ''), claim.birthDates])
  return withNotes(claim, { decided: [sha256Hex(Buffer.from(details))] })
}

/** The other side of each merge, unmerge or change of number. */
export const readOtherPatients = ({ patient }: Conversion): PatientIdentity[] =>
  (patient?.others ?? [])
    .map(({ identifiers, roles }) => toIdentity({ identifiers, notes: roles }))
    .filter(mainNumber)

/** The patient from whom a visit is moved. */
export const readMoveSource = ({ from, name }: VisitMove): PatientIdentity =>
  toIdentity({ identifiers: from.identifiers, notes: from.roles, names: [name] })

/**
 * Collects the record numbers of all patients that a message concerns. Messages that share one must
 * be applied in order.
 */
export function recordNumbersOf(conversion: Conversion): PatientIdentity {
  const claim = claimOf(conversion)
  const sources = (conversion.moves ?? []).map(readMoveSource)
  const identifiers = [claim, ...readOtherPatients(conversion), ...sources].flatMap((each) =>
    [mainNumber(each) ?? [], recordNumbers(each)].flat(),
  )
  // A message without any such number is matched by its source id and the digest of its details.
  const byDetails = [...claim.sourceIds, { source: 'details', id: claim.notes!.decided[0]! }]
  return toIdentity({ identifiers, sourceIds: identifiers.length > 0 ? [] : byDetails })
}

const { rawJSON } = JSON as JSON & { rawJSON(text: string): object }
/** A JSON reviver that keeps each number as it was written, such as 1.50. */
const keepDigits = (_key: string, value: unknown, context?: { source: string }): unknown =>
  typeof value === 'number' ? rawJSON(context!.source) : value

/**
 * Returns the conversion with a Patient that `change` has edited. It gets a copy, and the original
 * message stays as it is.
 */
export function withPatient(
  conversion: Conversion,
  change: (patient: Resource) => void,
): Conversion {
  const bundle: unknown = JSON.parse(new TextDecoder().decode(conversion.bundle), keepDigits)
  change(patientIn(bundle))
  return { ...conversion, bundle: Buffer.from(JSON.stringify(bundle)) }
}

/** Takes numbers out of the conversion's Patient. */
export function withoutNumbers(conversion: Conversion, numbers: readonly Identifier[]): Conversion {
  if (numbers.length === 0) return conversion
  const isToRemove = isAmong(numbers)
  return withPatient(conversion, (patient) => {
    for (const field of ['identifier', 'link']) {
      const rest = asList(patient[field]).filter(
        (each) => !identifiersOf([each, ...valuesAt(each, 'other.identifier')]).some(isToRemove),
      )
      patient[field] = rest.length > 0 ? rest : undefined
    }
  })
}
