/** Parents and legal representatives whom an institution's staff appoint. Accounts are in hex. */
import type { AppointmentLevel } from '../../primitives/calls/guardians.ts'
import type { Client } from '../create-client.ts'
import { callPortalSigned, type PortalAddress } from '../gateway/call.ts'
import type { ApprovalProgress } from './approvals.ts'

export const ADULT_AGE = 18

/** The start of that birthday in UTC. A date without a month or day counts from its first day. */
export function birthdayMs(birthDate: string, age: number): number {
  const [year, month = 1, day = 1] = birthDate.slice(0, 10).split('-').map(Number)
  return Date.UTC(year! + age, month - 1, day)
}

export const isYoungerThan = (age: number, birthDate: string): boolean =>
  Date.now() < birthdayMs(birthDate, age)

/** From this birthday on, staff can make the appointment for a patient's adulthood. */
export const ADULTHOOD_PLANNING_AGE = ADULT_AGE - 1

/** An appointment for a minor ends before she comes of age, whatever the relationship. */
export type Relationship = 'parent' | 'legal'

export interface NamedPerson {
  readonly name: string
  /** `YYYY-MM-DD`. */
  readonly birthDate: string
}

/** What staff record. Only the level reaches the ledger. */
export interface Grounds {
  readonly relationship: Relationship
  /** The documents that they saw, in their own words. */
  readonly proof: string
  readonly level: AppointmentLevel
  /**
   * The patient is 17, and will be unable to decide as an adult. The appointment of her legal
   * representative then has the level N, and goes on after she turns 18.
   */
  readonly forAdulthood?: boolean
}

export interface CheckedGrounds extends Grounds {
  readonly invitedBy: { readonly account: string; readonly name: string }
  readonly invitedMs: number
}

/** The `terms` of a request of the kind `representative`. */
export interface AppointmentTerms {
  /** The representative's account and birth date. */
  readonly account: string
  readonly birthDate: string
  readonly patient: NamedPerson
  /** Missing while staff have yet to check a person who came with the patient's own invitation. */
  readonly grounds?: CheckedGrounds
}

/** The `terms` of a request of the kind `takeover`. */
export interface TakeoverTerms {
  readonly birthDate: string
  readonly invitedBy: string | undefined
}

export interface ListedRepresentative {
  readonly account: string
  readonly name: string | undefined
  /** Only staff get it. */
  readonly birthDate?: string
  readonly state: 'asked' | 'acting' | 'ended'
  /** The level in force, which may be lower than that of `grounds`. */
  readonly level: AppointmentLevel
  /** One member of staff can end such an appointment. Any other needs two officers. */
  readonly byStaff: boolean
  readonly grounds: CheckedGrounds | undefined
  /** The end of the delay, once all officers have approved. */
  readonly readyMs: number | undefined
  /** When it ends, once its holder has been given notice. */
  readonly endsMs?: number
  /** The first officer's approval to end it, while a second is missing. Only staff get it. */
  readonly endApproval?: {
    readonly officer: { readonly account: string; readonly name: string }
    readonly voidsConsents: boolean
  }
}

export interface OwnAppointment extends Partial<Pick<ApprovalProgress, 'needed' | 'readyMs'>> {
  readonly patientName: string
  /** `completed` while it is in force. The last three say why it has ended since. */
  readonly state: ApprovalProgress['state'] | 'takenOver' | 'grownUp' | 'ended'
  readonly approved?: number
  /** The level has fallen to N because of the child's age. */
  readonly isLowered?: boolean
  /** When it ended or fell, if that is known. */
  readonly changedMs?: number | undefined
  /** When it ends, once the hospital has given notice of that. */
  readonly endsMs?: number
}

/** An appointment that ends after a notice, or whose age limits stayed at a departed member or are lost. */
export type AppointmentToReview = {
  readonly patient: string
  readonly patientName: string | undefined
  /** The patient's. */
  readonly birthDate: string | undefined
  /** The representative's. */
  readonly account: string
  readonly level: AppointmentLevel
} & (
  | { readonly kind: 'noticed'; readonly name: string; readonly endsMs: number }
  | { readonly kind: 'inherited'; readonly from: string }
  | { readonly kind: 'lost' }
)

export interface AppointmentsToReview {
  readonly items: readonly AppointmentToReview[]
  /** Set if more follow. Pass it as `after`. */
  readonly next?: string
}

/** The patient, officers and clerks get all of them, and a contact only the open requests. */
export async function listRepresentatives(
  client: Client,
  at: PortalAddress,
  patient: string,
): Promise<ListedRepresentative[]> {
  type Answer = { items: ListedRepresentative[] }
  return (await callPortalSigned<Answer>(client, at, 'representative_list', { patient })).items
}

/** For officers and clerks. An appointment leaves the list when it ends. */
export const listAppointmentsToReview = (
  client: Client,
  at: PortalAddress,
  params: { readonly after?: string } = {},
): Promise<AppointmentsToReview> => callPortalSigned(client, at, 'representative_review', params)

/** For officers: the people whom the patient's refusals name. Null stands for an unknown name. */
export async function listRefusedNames(
  client: Client,
  at: PortalAddress,
  patient: string,
): Promise<(string | null)[]> {
  type Answer = { names: (string | null)[] }
  return (await callPortalSigned<Answer>(client, at, 'representative_refused', { patient })).names
}

/** Null unless the signing account was made by an invitation of staff. */
export async function getOwnAppointment(
  client: Client,
  at: PortalAddress,
): Promise<OwnAppointment | null> {
  type Answer = { appointment: OwnAppointment | null }
  return (await callPortalSigned<Answer>(client, at, 'representative_own', {})).appointment
}

/** Adds the grounds to the request `id`, which has none. The caller then counts as its inviter. */
export async function recordGrounds(
  client: Client,
  at: PortalAddress,
  params: Grounds & { readonly id: string },
): Promise<void> {
  await callPortalSigned(client, at, 'representative_check', params)
}

/** For officers and clerks. With `voidsConsents`, the representative's sharings end too. */
export async function endRepresentative(
  client: Client,
  at: PortalAddress,
  params: { readonly patient: string; readonly account: string; readonly voidsConsents: boolean },
): Promise<void> {
  await callPortalSigned(client, at, 'representative_end', params)
}

/** For officers: attests death or incapacity, so that the patient's contacts can take over. */
export async function setAttestation(
  client: Client,
  at: PortalAddress,
  params: { readonly patient: string; readonly attested: boolean },
): Promise<void> {
  await callPortalSigned(client, at, 'representative_attest', params)
}
