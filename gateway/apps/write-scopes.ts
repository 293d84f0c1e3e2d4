/** The most that a patient or a clinician can let an application write. */
import { PATIENT_TYPES } from '../../clinical/origin.ts'
import { ApplicationScopes, READ_ONLY_SCOPE, resourceScopes } from '../auth/scopes.ts'
import type { GatewayConfig } from '../config/config.ts'

/**
 * The types that a clinician's application may write. Each is about one patient. Encounters, files
 * and drugs are left out, because other records depend on them.
 */
const CLINICIAN_TYPES: readonly string[] = [
  ...PATIENT_TYPES,
  ...`AllergyIntolerance CarePlan ClinicalImpression Communication Condition DiagnosticReport
  FamilyMemberHistory Flag Goal Immunization MedicationAdministration MedicationRequest
  MedicationStatement Procedure RiskAssessment ServiceRequest Task`.split(/\s+/),
]

const atBothLevels = (rest: readonly string[]): string =>
  rest.map((each) => `patient/${each} user/${each}`).join(' ')

/**
 * Returns the widest write scopes that this kind of person can approve. Where staff sign in to the
 * FHIR API themselves, their applications write no more than they may.
 */
export function widestWriteScopes(
  { openId }: Pick<GatewayConfig, 'openId'>,
  isPatient: boolean,
): string {
  const most = atBothLevels(
    (isPatient ? PATIENT_TYPES : CLINICIAN_TYPES).map((type) => `${type}.cud`),
  )
  if (isPatient || openId === undefined) return most
  const ofStaff = resourceScopes(openId.scopes)
    .filter(({ level, query }) => level !== 'patient' && query === '')
    .map(({ type, permissions }) => `${type}.${permissions.join('')}`)
  return new ApplicationScopes(atBothLevels(ofStaff)).narrow(most)
}

/** Returns `scope` with its reads and launch context, and only the writes that `limit` allows. */
export const withoutWritesBeyond = (limit: string, scope: string): string =>
  new ApplicationScopes(`${READ_ONLY_SCOPE} ${limit}`).narrow(scope)
