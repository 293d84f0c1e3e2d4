/** State rows that clients prove for the audit trail. A test compares them with the contracts' tables. */
import { concatBytes, u32Bytes } from '../bytes.ts'
import { ATTRIBUTES, type Attribute } from '../calls/attributes.ts'
import { CHART_LIMITS } from '../calls/charts/charts.ts'
import { array, fixedBytes, struct, u32, u64 } from '../codec.ts'

/** What `issuer` certified for an account. Every attribute has a row like `roleRow`. */
export const attributeKey = (account: Uint8Array, name: Attribute, issuer: number): Uint8Array =>
  concatBytes(
    Uint8Array.of(2, 2),
    account,
    Uint8Array.of(ATTRIBUTES.indexOf(name)),
    u32Bytes(issuer),
  )
export const roleKey = (account: Uint8Array, issuer: number): Uint8Array =>
  attributeKey(account, 'role', issuer)
export const roleRow = struct({ value: u32, until: u64 })

/** The member that took over the charts of a departed one. */
export const successorKey = (member: number): Uint8Array =>
  concatBytes(Uint8Array.of(7, 15), u32Bytes(member))
export const successorRow = u32

/** The auditors to whom the details of requests for a member's charts are sealed. */
export const auditorsKey = (member: number): Uint8Array =>
  concatBytes(Uint8Array.of(7, 16), u32Bytes(member))
export const auditorsRow = array(fixedBytes(32), { max: CHART_LIMITS.auditorsMax })
