/** Finds a patient of the clinician's own hospital in an outage, when the network cannot be searched. */
import { bytesOf } from '../hex.ts'
import type { Client } from '../create-client.ts'
import { callPortalSigned, type PortalAddress } from '../gateway/call.ts'
import type { NamedPerson } from '../search/types.ts'

/** An identifier is `system|value`, or the hospital's own number without a system. */
export type SoughtPatient = { readonly identifier: string } | { readonly person: NamedPerson }

/**
 * Returns the accounts that an emergency lookup would find at this hospital. They may be those of
 * namesakes. It needs a clinician who could break the glass. Throws `OUTAGE_READ_REFUSED` unless
 * the hospital reads in an outage now.
 */
export async function findPatientInOutage(
  client: Client,
  at: PortalAddress,
  sought: SoughtPatient,
): Promise<Uint8Array[]> {
  type Answer = { readonly accounts: readonly string[] }
  const { accounts } = await callPortalSigned<Answer>(client, at, 'findPatientInOutage', sought)
  return accounts.map((account) => bytesOf('accounts', account, 32))
}
