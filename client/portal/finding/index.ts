/** Finds the patients whose charts a clinician may read, from what she types into one box. */
export { findReadablePatients, type ReadablePatients } from './find-readable.ts'
export type { PatientHit } from './hits.ts'
export {
  isLikelyNumber,
  parsePatientQuery,
  type PatientQuery,
  type PatientQueryFault,
} from './query.ts'
export { FINDING_LIMITS } from './terms.ts'
