/** Lists, certifies and links an institution's own staff through its gateway, as an administrator. */
import { fromHex, toHex } from '../../primitives/bytes.ts'
import type { PersonRow } from '../../primitives/calls/persons.ts'
import type { Signer } from '../../primitives/signature.ts'
import type { Client } from '../create-client.ts'
import { callPortalSigned, type PortalAddress } from '../gateway/call.ts'
import { signLinkApproval } from '../staff/link-calls.ts'

export const STAFF_ATTRIBUTES = ['role', 'specialty', 'licence'] as const
export type StaffAttribute = (typeof STAFF_ATTRIBUTES)[number]

export interface Certified {
  /** A word of the attribute's table, such as `physician`. */
  readonly value: string
  readonly untilMs: number
}

export interface StaffMember extends Partial<Readonly<Record<StaffAttribute, Certified>>> {
  /** In hex. */
  readonly account: string
  readonly name: string
  readonly kind: string
  readonly left: boolean
  readonly suspended: boolean
  /** All accounts of this person, in hex. Patients see the name of the first that is listed. */
  readonly accounts: readonly string[]
  /** `none`: the person holds the keys. `unmatched`: a sign-in whose person may have another account. */
  readonly signIn: PersonRow['signIn']
  /** The linked accounts whose consents also hold for this one. */
  readonly usesConsentsOf: readonly string[]
  /** Set if a certification ends within 30 days, and only an administrator can renew it. */
  readonly renewByMs?: number
}

/** Everybody. The gateway proves each entry, so use `searchStaff` at a large institution. */
export async function listStaff(client: Client, at: PortalAddress): Promise<StaffMember[]> {
  return (await callPortalSigned<{ staff: StaffMember[] }>(client, at, 'listStaff', {})).staff
}

export interface StaffPage {
  /** The first 100 matches, by name, and then the accounts that are linked to them. */
  readonly staff: readonly StaffMember[]
  readonly total: number
}

/** The people whose name contains `search`, ignoring case. An empty one puts due renewals first. */
export function searchStaff(client: Client, at: PortalAddress, search: string): Promise<StaffPage> {
  return callPortalSigned<StaffPage>(client, at, 'listStaff', { search })
}

/** The listed accounts of the person who has `account`. */
export async function getStaffPerson(
  client: Client,
  at: PortalAddress,
  account: string,
): Promise<readonly StaffMember[]> {
  return (await callPortalSigned<StaffPage>(client, at, 'listStaff', { account })).staff
}

/**
 * Null withdraws the attribute. A licence changes for all of the person's accounts. Returns once the
 * change is final.
 */
export async function certifyStaff(
  client: Client,
  at: PortalAddress,
  change: {
    readonly account: string
    readonly attribute: StaffAttribute
    readonly certified: Certified | null
  },
): Promise<void> {
  await callPortalSigned(client, at, 'certifyStaff', change)
}

interface LinkChange {
  readonly account: string
  /** Only its signature is sent. */
  readonly governanceKey?: Signer | undefined
}

async function approvalOf(
  client: Client,
  call: 'link' | 'unlink',
  ids: readonly string[],
  key: Signer | undefined,
): Promise<{ readonly approval?: string }> {
  const signature = await signLinkApproval(client, call, ids.map(fromHex), key)
  return signature === null ? {} : { approval: toHex(signature) }
}

/** As `linkAccounts`. */
export async function linkStaff(
  client: Client,
  at: PortalAddress,
  { account, other, governanceKey }: LinkChange & { readonly other: string },
): Promise<void> {
  const approval = await approvalOf(client, 'link', [account, other], governanceKey)
  await callPortalSigned(client, at, 'linkStaff', { account, other, ...approval })
}

/** As `unlinkAccount`. */
export async function unlinkStaff(
  client: Client,
  at: PortalAddress,
  { account, governanceKey }: LinkChange,
): Promise<void> {
  const approval = await approvalOf(client, 'unlink', [account], governanceKey)
  await callPortalSigned(client, at, 'unlinkStaff', { account, ...approval })
}

/** As `markOnlyAccount`. */
export async function markOnlyStaffAccount(
  client: Client,
  at: PortalAddress,
  { account }: { readonly account: string },
): Promise<void> {
  await callPortalSigned(client, at, 'markOnlyStaffAccount', { account })
}

/** As `recordDeparture`. Returns the suspended accounts, in hex. */
export function recordStaffDeparture(
  client: Client,
  at: PortalAddress,
  { account }: { readonly account: string },
): Promise<{ readonly accounts: readonly string[] }> {
  return callPortalSigned(client, at, 'recordStaffDeparture', { account })
}
