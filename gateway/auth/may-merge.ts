/** Which callers of the FHIR API and the feed may merge and unmerge patients. */
import { Clients } from '../clients/clients.ts'
import type { GatewayContext } from '../core/context.ts'
import type { Caller } from './caller.ts'

/**
 * Whether the caller is a system that may update and delete Patients, and is trusted with merges:
 * it reads every chart anyway, carries the HL7 feed, or is named as a registration system.
 *
 * Scopes alone are not enough, because a merge can send the new records of a patient who has not
 * joined to another person's wallet.
 */
export function mayMerge(
  context: GatewayContext,
  { grant: { profile }, scopes }: Pick<Caller, 'grant' | 'scopes'>,
): boolean {
  if (profile.kind !== 'service') return false
  const { config, institution } = context
  const client = context.service(Clients).ofProfile(profile)
  if (!client || !scopes.allows('Patient', 'u') || !scopes.allows('Patient', 'd')) return false
  return (
    client.readBack ||
    client.id === config.mllp?.client ||
    institution.senders.some((each) => each.registration && each.client === client.id)
  )
}
