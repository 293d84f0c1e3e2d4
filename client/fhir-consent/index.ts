/** FHIR R4 Consent to and from the terms of the ledger. Pure and synchronous. */
export type { ActorReference, ActorRole } from './actors.ts'
export { actorReferences, compileFhirConsent } from './compile.ts'
export type { CompiledConsent, ConsentCompileOptions, ConsentWarning } from './compile.ts'
export { exportFhirConsent } from './export.ts'
export type { ExportedConsent, ConsentExportOptions } from './export.ts'
export type { FhirConsent, FhirProvision } from './resource.ts'
export { CONSENT_URIS } from './vocabulary.ts'
