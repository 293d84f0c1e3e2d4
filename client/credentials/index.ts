/** The core's part of `stele/credentials`: anonymous requests, and their opening. */
export { anonymousClient, type AnonymousOptions, type AnonymousRequest } from './anonymous.ts'
export { renewCredentials, type Credentials } from './credentials.ts'
export * from './opening.ts'
