/** The entry `stele/credentials`: anonymous requests, and their opening (docs/clinicians/credentials.md). */
export * from '../../add-ons/studies/client/anonymous.ts'
export { anonymousClient, type AnonymousOptions, type AnonymousRequest } from './anonymous.ts'
export { renewCredentials, type Credentials } from './credentials.ts'
export * from './opening.ts'
