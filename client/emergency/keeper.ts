/** Finds the institution that keeps the chart which an emergency opened. */
import { provenAccount, provenCustodian, signedOf } from '../charts/sources.ts'
import type { Client, SignedOptions } from '../create-client.ts'
import type { ListedEmergency } from './history.ts'

/** Returns the member that keeps the patient's chart now. Only its officers can read her trail. */
export async function getEmergencyKeeper(
  client: Client,
  { subject }: Pick<ListedEmergency, 'subject'>,
  options: SignedOptions = {},
): Promise<number> {
  const signed = signedOf(options)
  const { member } = await provenAccount(client, subject, signed)
  return provenCustodian(client, member, signed)
}
