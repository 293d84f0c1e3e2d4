/** The entry `stele/portal`: the API that an institution serves beside its portal. */
export { callPortal, callPortalSigned, type PortalAddress } from './call.ts'
export type { PortalInstitution, PortalSettings, SamplePerson } from './settings.ts'
export { provenStanding, type Standing } from './standing.ts'
export type { Role } from '../../primitives/calls/attributes.ts'
export { errorCode } from '../../primitives/error.ts'
