/** What a request in an outage is told, and the check of its sender that needs no quorum. */
import { toHex } from '../../primitives/bytes.ts'
import { errorCode } from '../../primitives/error.ts'
import { unavailable } from './availability.ts'
import type { GatewayContext, OpenOutage } from './context.ts'
import { NETWORK_DOWN, type Refusal } from './refusal.ts'

/** The warning that every answer of an outage carries. It is plain ASCII, and fits a header. */
export const outageWarning = ({ sinceMs }: OpenOutage): string =>
  `the network is down, so this answer may be out of date since ${new Date(sinceMs).toISOString()}, and other hospitals' records are missing`

/** The 503 for what cannot be answered although own charts can be read. */
export const notInOutage = (reason: string): Refusal => unavailable(`${NETWORK_DOWN} (${reason})`)

/** The 503 for what is at another hospital, unknown or withheld. These must look alike. */
export const notKeptHere = (): Refusal =>
  notInOutage("this is not among this hospital's own records that the client can read now")

/** Throws a 503 in the context of an outage. `what` is the subject of "needs the network". */
export function requireNetworkFor({ outage }: GatewayContext, what: string): void {
  if (outage !== undefined) throw notInOutage(`${what} needs the network`)
}

/** Whether the own node knows of the account's suspension. No proof shows one that is not final. */
export async function isSuspendedAtOwnNode(
  { institution: { client }, signal }: GatewayContext,
  account: Uint8Array,
): Promise<boolean> {
  try {
    const found = await client.callSigned(
      'identity_account',
      { account: toHex(account) },
      { signal },
    )
    return found.suspended
  } catch (error) {
    if (errorCode(error) === 'RPC_NOT_FOUND') return false
    throw error
  }
}
