/** Decides whether a FHIR update by id corrects the name or birth date of its account. */
import type {
  IdentityField,
  PatientIdentity,
} from '../../custodian-api/patients/patient-identity.ts'
import type { Institution } from '../core/institution.ts'
import { isUnclaimed } from '../enrolment/unclaimed.ts'

/** The contradictions that the correction overrides. Undefined if the update is no correction. */
export async function correctedFields(
  { client, door: custodian }: Pick<Institution, 'client' | 'door'>,
  account: Uint8Array,
  claim: PatientIdentity,
  isByAccountId: boolean,
): Promise<readonly IdentityField[] | undefined> {
  const { differing, agreeing, owners } = await custodian.claimIdentity(account, claim, 'check')
  if (owners.length > 0 || differing.includes('identifier') || differing.includes('id'))
    return undefined
  if (differing.length === 0) {
    const [name] = (await custodian.identity(account)).names
    return (claim.names[0] ?? name) === name ? undefined : differing
  }
  if (differing.length === 1) return differing
  // A sender may have reused its own id, and must not hand a wallet's account to another person.
  const isNamed = isByAccountId || agreeing.includes('identifier')
  return isNamed && (await isUnclaimed(client, account)) ? differing : undefined
}
