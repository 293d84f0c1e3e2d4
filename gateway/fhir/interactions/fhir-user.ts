/** What an application's `fhirUser` names, where no chart stores it. */
import { toHex } from '../../../primitives/bytes.ts'
import type { Caller } from '../../auth/caller.ts'
import type { FhirJson } from '../json.ts'

/** Undefined for any other resource or caller. */
export function ownPractitioner(
  { grant: { profile, scope }, client }: Caller,
  type: string,
  id: string,
): FhirJson | undefined {
  const isOwn = profile.isStandIn && type === 'Practitioner' && id === toHex(client.signer().id)
  if (!isOwn || !/(?:^| )(?:fhirUser|profile)(?: |$)/.test(scope)) return undefined
  return { resourceType: 'Practitioner', id, active: true, name: [{ text: profile.name }] }
}

/** For a token's patient whose chart shows no Patient, as after an invitation. It tells nothing new. */
export function barePatient({ grant }: Caller, type: string, id: string): FhirJson | undefined {
  const [home] = grant.charts ?? []
  const isOwn = type === 'Patient' && home !== undefined && id === toHex(home.subject)
  return isOwn ? { resourceType: 'Patient', id } : undefined
}
