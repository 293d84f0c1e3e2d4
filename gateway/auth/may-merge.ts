/** Which callers of the FHIR API and the feed may merge and unmerge patients. */
import { Clients } from '../clients/clients.ts'
import type { GatewayContext } from '../core/context.ts'
import type { Caller } from './caller.ts'

/**
 * A merge can send an unclaimed patient's new records to another's wallet, so scopes to write are
 * not enough. The caller must read every chart anyway, carry the feed, or be named as registration.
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
