/** Makes up the resources that an application's token names, where no chart stores them. */
import { toHex } from '../../../primitives/bytes.ts'
import type { Caller } from '../../auth/caller.ts'
import type { FhirJson } from '../json.ts'

/**
 * Returns the Practitioner for the caller's own `fhirUser`, and undefined for any other id or
 * caller.
 */
export function ownPractitioner(
  { grant: { profile, scope }, client }: Caller,
  type: string,
  id: string,
): FhirJson | undefined {
  const isOwn = profile.isStandIn && type === 'Practitioner' && id === toHex(client.signer().id)
  if (!isOwn || !/(?:^| )(?:fhirUser|profile)(?: |$)/.test(scope)) return undefined
  return { resourceType: 'Practitioner', id, active: true, name: [{ text: profile.name }] }
}

/**
 * Returns a Patient with only an id, for a token's patient whose chart shows none, as after an
 * invitation. It tells the caller nothing new.
 */
export function barePatient({ grant }: Caller, type: string, id: string): FhirJson | undefined {
  const [first] = grant.charts ?? []
  const isOwn = type === 'Patient' && first !== undefined && id === toHex(first.subject)
  return isOwn ? { resourceType: 'Patient', id } : undefined
}
