/** What the sender of a message may do, and where a clerk may file it. */
import type { PatientIdentity } from '../../custodian-api/patients/patient-identity.ts'
import { hasSameName, isUnnamed } from '../../custodian-api/patients/patient-matching.ts'
import type { Conversion } from '../../interop/conversion.ts'
import { fromHex } from '../../primitives/bytes.ts'
import { callerOf, type Caller, type Grant } from '../auth/caller.ts'
import { Scopes } from '../auth/scopes.ts'
import { readStanding } from '../auth/standing.ts'
import { Tokens } from '../auth/tokens.ts'
import type { GatewayContext } from '../core/context.ts'
import { forbidden } from '../core/refusal.ts'

type Bundle = { readonly entry?: readonly { readonly resource: { resourceType: string } }[] }

/** The first type of resource that the scopes do not allow to create. */
export function findTypeWithoutCreateScope(
  scopes: Caller['scopes'],
  parts: readonly Conversion[],
): string | undefined {
  if (scopes.allows('*', 'c')) return undefined
  for (const { bundle } of parts) {
    const { entry = [] } = JSON.parse(new TextDecoder().decode(bundle)) as Bundle
    const barred = entry.find(({ resource }) => !scopes.allows(resource.resourceType, 'c'))
    if (barred) return barred.resource.resourceType
  }
  return undefined
}

/** Throws a 403 unless the scopes allow creating every resource of the parts. */
export function requireScopes(scopes: Caller['scopes'], parts: readonly Conversion[]): void {
  const type = findTypeWithoutCreateScope(scopes, parts)
  if (type) throw forbidden(`the token lacks the scope ${type}.c`)
}

/** The scopes that a sender had and still has. Throws if it has been shut out since. */
export async function remainingScopes(
  context: GatewayContext,
  grant: Grant,
  account: string,
): Promise<Caller['scopes']> {
  if (grant.profile.kind === 'service') {
    const renewed = context.service(Tokens).renewGrant(grant)
    if (renewed === undefined) throw forbidden('its sender is no longer in `clients`')
    return (await callerOf(context, renewed)).scopes
  }
  // Admitting a person by an old token could certify a former role again. So only read whether she
  // is suspended, and which credentials she still holds.
  const { suspended, held: credentials } = await readStanding(context, fromHex(account))
  const hasLostRole = grant.profile.role && !(credentials.role && credentials.licence)
  if (suspended || hasLostRole)
    throw forbidden('its sender is suspended, or no longer has a role and a licence')
  return new Scopes(grant.scope)
}

/**
 * Whether name and birth date agree, whatever the record numbers are. A stand-in name or a bare
 * year of birth fits too many people.
 */
export const isSamePerson = (stored: PatientIdentity, stated: PatientIdentity): boolean =>
  !isUnnamed(stated) &&
  hasSameName(stored, stated) &&
  stated.birthDates.some(
    (date) => /^\d{4}-\d\d-\d\d/.test(date) && stored.birthDates.includes(date),
  )
