/** What a clinician's request for access holds, who may send one, and its limits. */
import type { Role } from '../../primitives/calls/attributes.ts'
import type { SharingPurpose } from './sharing/choices.ts'

export const ACCESS_REQUEST_LIMITS = {
  identifierMax: 256,
  messageMax: 300,
  daysMax: 365,
  keptDays: 30,
  /** After a patient declines, the same clinician's requests are dropped for so long. */
  quietDays: 7,
  /** From one clinician to one hospital, in a UTC day. */
  perClinicianMax: 50,
  openPerPatientMax: 20,
} as const

const ASKING_ROLES: readonly (Role | undefined)[] = [
  'physician',
  'nurse',
  'pharmacist',
  'therapist',
  'midwife',
  'dentist',
  'paramedic',
]

export const mayAskForAccess = (who: { kind: string; role: Role | undefined }): boolean =>
  who.kind === 'clinician' && ASKING_ROLES.includes(who.role)

export interface AccessRequestTerms {
  /** Without a system, the value may be of any system that the hospital knows. */
  readonly identifier: { readonly value: string; readonly system?: string }
  readonly purpose: SharingPurpose
  readonly days: number
  readonly message: string
}

/** A request as the clinician signed it. `auth` is the signature's header. */
export interface SignedAccessRequest {
  readonly id: string
  readonly terms: AccessRequestTerms
  readonly auth: string
}
