/** The entry `stele/consent`: what only a consent editor needs, so that other apps stay smaller. */
import '../../primitives/platform/require-node.ts'

export * from '../fhir-consent/index.ts'
export { amendTerms, type Amendment } from './amend.ts'
export { consentAsFhir, keepDocument } from './documents.ts'
export { doubtAboutPatient, earlierVersion } from './import-checks.ts'
export { describeConsent } from './sentences.ts'
