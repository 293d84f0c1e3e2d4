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

/** A parent's appointment ends before the child comes of age. */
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
  /** Staff can end only such an appointment. */
  readonly byStaff: boolean
  readonly grounds: CheckedGrounds | undefined
  /** The end of the delay, once all officers have approved. */
  readonly readyMs: number | undefined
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
