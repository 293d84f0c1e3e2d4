/**
 * Decides which account each patient of an import goes to, and checks that it is theirs.
 *
 * The result for one patient is a route: her account and its tag key. A shared resource, such as a
 * Medication, belongs to no patient and is copied into each chart that cites it.
 */
import { toIdentity } from '../../custodian-api/patients/patient-identity.ts'
import type { PatientIdentity, SourceId } from '../../custodian-api/patients/patient-identity.ts'
import type { ClaimResult } from '../../custodian-api/patients/identity-claims.ts'
import { namesOf, PATIENT_LABEL, referenceNames } from '../../interop/fhir/citations.ts'
import { isDrugCodeName } from '../../interop/fhir/drug-codes.ts'
import type { JsonObject } from '../../interop/fhir/json.ts'
import type { ImportPlan, PlannedPatient, PlannedResource } from '../../interop/fhir/import/plan.ts'
import { DIRECTORY_TYPES } from '../../interop/fhir/sensitivity.ts'
import { packLevel } from '../../interop/fhir/import/spread.ts'
import { toHex } from '../../primitives/bytes.ts'
import { SteleError } from '../../primitives/error.ts'
import { isForInstitutionChart } from '../writes/institution-chart.ts'
import { claimIdentity, requirePatient, requireTagKey } from '../enrolment/identity-check.ts'
import type { Institution } from '../core/institution.ts'
import { hasRecords } from '../charts/record-lookup.ts'
import { atLeast } from '../charts/tagged-chart.ts'
import { retry } from '../core/retry.ts'
import { parseResource } from '../tombstones/fingerprints.ts'
import { findOrEnrol, withoutAccountId, type FileEnrolment, type NoAccount } from './account.ts'

type Parts = Pick<Institution, 'client' | 'custodian' | 'member'>

export interface RoutingOptions extends Pick<FileEnrolment, 'receivedMs'> {
  /** The account for everything. Without it, each patient's account is found by identifier. */
  readonly subject?: Uint8Array | undefined
  /** Accept a patient who contradicts the account. It counts only together with `subject`. */
  readonly samePerson?: boolean | undefined
  /** Names the system that the files come from. Each system has its own resource ids. */
  readonly source: { readonly system: string; readonly value: string }
}

/** Runs `enrol` while no other task of this process enrols the same person. */
export type EnrolmentLock = <T>(identity: PatientIdentity, enrol: () => Promise<T>) => Promise<T>

/** For an import that enrols its unknown patients. */
interface Enrolment {
  readonly plan: Pick<ImportPlan, 'resourcesOf'>
  readonly lock?: EnrolmentLock
  readonly onEnrolled: () => void
}

export interface Route {
  readonly subject: Uint8Array
  readonly tagKey: Uint8Array
  /** Undefined if the input names nobody. */
  readonly patient: PlannedPatient | undefined
}

export interface UnroutedPatient {
  readonly patient: PlannedPatient
  /** The accounts that the identifiers lead to: none, or several. */
  readonly accounts: readonly Uint8Array[]
}

export interface Routing {
  readonly routes: readonly Route[]
  readonly unrouted: readonly (UnroutedPatient & NoAccount)[]
  readonly warnings: readonly string[]
}

/** Finds each patient's account. The custodian remembers nothing. */
export async function findRoutes(
  parts: Parts,
  plan: Pick<ImportPlan, 'patients' | 'requireOnePatient'>,
  { subject: namedAccount, source }: RoutingOptions,
): Promise<Omit<Routing, 'warnings'>> {
  const { client, custodian } = parts
  const routes: Route[] = []
  const unrouted: (UnroutedPatient & NoAccount)[] = []
  const addRoute = async (subject: Uint8Array, patient?: PlannedPatient): Promise<void> => {
    routes.push({ subject, patient, tagKey: await requireTagKey(custodian, subject) })
  }
  if (namedAccount !== undefined) {
    requirePatient(client, namedAccount)
    await addRoute(namedAccount, plan.requireOnePatient())
  } else if (plan.patients.length === 0) {
    const message = 'the input names no patient; give the account with --subject'
    throw new SteleError({ code: 'PATIENT_NO_ACCOUNT', message })
  } else {
    for (const patient of plan.patients) {
      const found = await findOrEnrol(parts, identityOf(patient, source.value), { enrols: false })
      if ('reason' in found) unrouted.push({ patient, ...found })
      else await addRoute(found.account, patient)
    }
  }
  return { routes, unrouted }
}

/**
 * Finds each patient's account and, with `enrolment`, enrols the unknown ones. When this returns,
 * the custodian has accepted and remembered every routed patient. Throws `FHIR_SEVERAL_PATIENTS`,
 * `PATIENT_MISMATCH` or `USAGE_SUBJECT`.
 */
export async function routePatients(
  parts: Parts,
  plan: Pick<ImportPlan, 'patients' | 'requireOnePatient'>,
  options: RoutingOptions,
  enrolment?: Enrolment,
): Promise<Routing> {
  const { client, custodian } = parts
  const { subject: namedAccount, samePerson, source, receivedMs } = options
  // A refused export teaches no account anything and enrols nobody, so all are checked first.
  const existing = await findRoutes(parts, plan, options)
  const warnings: string[] = []
  // `confirm` accepts the details even if they contradict the account, and `add` refuses them then.
  const mode = namedAccount !== undefined && samePerson === true ? 'confirm' : 'add'
  /** Has the custodian accept a patient's details for her account, and adds to `warnings`. */
  const rememberPatient = async (subject: Uint8Array, patient: PlannedPatient): Promise<void> => {
    const identity = withoutAccountId(identityOf(patient, source.value), subject)
    const result = await retry(client, () => claimIdentity(custodian, subject, identity, mode))
    const isFirst = !result.wasKnown && !(await hasRecords(client, subject))
    const warning = warningFor(result, isFirst)
    if (warning !== undefined) warnings.push(`account ${toHex(subject)}: ${warning}`)
  }
  for (const { subject, patient } of existing.routes)
    if (patient) await rememberPatient(subject, patient)
  if (enrolment === undefined) return { ...existing, warnings }

  const routes = [...existing.routes]
  const unrouted: (UnroutedPatient & NoAccount)[] = []
  const { lock = (_identity, enrol) => enrol() } = enrolment
  for (const { patient } of existing.unrouted) {
    const identity = identityOf(patient, source.value)
    const resources = (): JsonObject[] => enrolment.plan.resourcesOf(patient).map(parseResource)
    const found = await lock(identity, () =>
      findOrEnrol(parts, identity, { enrols: true, from: 'file', resources, receivedMs }),
    )
    if ('reason' in found) unrouted.push({ patient, ...found })
    else {
      if (found.isNew) enrolment.onEnrolled()
      else await rememberPatient(found.account, patient)
      routes.push({
        subject: found.account,
        patient,
        tagKey: await requireTagKey(custodian, found.account),
      })
    }
  }
  return { routes, unrouted, warnings }
}

/**
 * Returns a function that lists what a route stores. With one patient, that is everything. With
 * several, it is the patient's resources and the shared ones that they cite, such as a Medication.
 * With `hasInstitutionChart`, these include a practitioner or the like whose level keeps it out of it.
 */
export function resourceSelector(
  plan: ImportPlan,
  hasInstitutionChart: boolean,
): (route: Route) => PlannedResource[] {
  if (!plan.isOfSeveral) return () => withPatientLabel(plan.allResources())
  /** Lists the names under which a patient's resource takes this shared one into her chart. */
  const namesFor = (resource: PlannedResource): readonly string[] => {
    const { resourceType, reference, id, bytes, citedAs } = resource
    const isKeptOutOfInstitutionChart =
      hasInstitutionChart && DIRECTORY_TYPES.has(resourceType) && !isForInstitutionChart(resource)
    // A bare code brings no copy of a Medication, because no link would erase it with its record.
    if (!isKeptOutOfInstitutionChart) return citedAs.filter((name) => !isDrugCodeName(name))
    const json = JSON.parse(new TextDecoder().decode(bytes)) as JsonObject
    const key = id === undefined ? reference : `${resourceType}/${id}`
    return [
      ...citedAs,
      ...namesOf({ resourceType, resource: json, reference, id, key }),
      ...referenceNames(reference),
    ]
  }
  const names = plan
    .shared()
    .flatMap((resource) => namesFor(resource).map((name) => ({ name, resource })))
  const shared = Map.groupBy(names, ({ name }) => name)
  return ({ patient }) => {
    const selected = new Set(plan.resourcesOf(patient!))
    // The iteration also visits what it adds, so it follows chains of citations.
    for (const { cites } of selected) {
      for (const name of cites) shared.get(name)?.forEach(({ resource }) => selected.add(resource))
    }
    return withPatientLabel([...selected])
  }
}

/**
 * Raises a chart's shared resources to the level of its Patient's security label. A chart's copy of
 * a Medication or the like tells what its patient takes, so it follows her label, as it does in a
 * bundle. It also cites the label, which may come in an earlier or later import.
 */
function withPatientLabel(chart: readonly PlannedResource[]): PlannedResource[] {
  const floor = chart
    .flatMap(({ leaves }) => leaves.filter(({ name }) => name === PATIENT_LABEL))
    .reduce((level, label) => level | packLevel(label), 0)
  return chart.map((each) => {
    const followsPatient = each.owner === 'nobody' && !DIRECTORY_TYPES.has(each.resourceType)
    if (!followsPatient) return each
    return atLeast({ ...each, cites: [...each.cites, PATIENT_LABEL] }, floor)
  })
}

/** Converts a patient of the input into the identity that the custodian compares. */
export function identityOf(patient: PlannedPatient, source: string): PatientIdentity {
  const { identifiers, names, birthDates, deceased } = patient
  const inSource = (ids: readonly string[]): SourceId[] => ids.map((id) => ({ source, id }))
  const sourceIds = inSource(patient.sourceIds)
  const linkedIds = inSource(patient.linkedIds)
  const notes = patient.hasResource ? (patient.roles ?? {}) : undefined
  return toIdentity({ identifiers, names, birthDates, sourceIds, linkedIds, deceased, notes })
}

/** Says what the operator should know about a patient's details that the custodian has accepted. */
function warningFor(result: ClaimResult, isFirstImport: boolean): string | undefined {
  const { differing, agreeing, owners, namesakes, wasKnown } = result
  if (differing.length > 0)
    return `accepted as the same person despite another ${differing.join(', ')}`
  if (owners.length > 0)
    return `accepted, although the patient also has account ${toHex(owners[0]!)}`
  if (namesakes.length > 0) {
    return `the input gives only a Patient id, which this source also uses for account ${toHex(namesakes[0]!)}`
  }
  if (isFirstImport || agreeing.length > 0) return undefined
  return wasKnown
    ? 'the input has nothing that could be compared with the details of this patient'
    : 'it has records but no patient details, so it now takes those of this import unchecked'
}
