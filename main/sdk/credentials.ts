/** The entry `stele/credentials`: anonymous requests, and their opening (docs/clinicians/credentials.md). */
export * from '../../client/credentials/index.ts'
export * from '../../add-ons/studies/client/anonymous.ts'
