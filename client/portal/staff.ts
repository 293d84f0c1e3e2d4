/** Lists and certifies an institution's own staff through its gateway, as an administrator. */
import type { Client } from '../create-client.ts'
import { callPortalSigned, type PortalAddress } from '../gateway/call.ts'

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
}

/** Everybody. The gateway proves each entry, so use `searchStaff` at a large institution. */
export async function listStaff(client: Client, at: PortalAddress): Promise<StaffMember[]> {
  return (await callPortalSigned<{ staff: StaffMember[] }>(client, at, 'listStaff', {})).staff
}

export interface StaffPage {
  /** The first 100 matches, by name. */
  readonly staff: readonly StaffMember[]
  readonly total: number
}

/** The people whose name contains `search`, ignoring case. */
export function searchStaff(client: Client, at: PortalAddress, search: string): Promise<StaffPage> {
  return callPortalSigned<StaffPage>(client, at, 'listStaff', { search })
}

/** Null withdraws the attribute. Returns once the change is final. */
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
