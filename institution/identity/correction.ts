/** Decides whether a FHIR update by id corrects the name or birth date of its account. */
import type {
  IdentityField,
  PatientIdentity,
} from '../../custodian-api/patients/patient-identity.ts'
import type { Institution } from '../core/institution.ts'
import { isUnclaimed } from '../enrolment/unclaimed.ts'

/**
 * Returns the fields in which a correction overrides the account's details. Undefined if the update
 * is no correction. `claim` is the identity that the update states.
 *
 * - Another account's identifier, or a differing identifier or id, is never a correction.
 * - Another name that contradicts nothing is a correction that overrides no field.
 * - One differing field is a correction.
 * - Several are one only if the patient has not claimed the account, and the update names it by its
 *   account id or by an agreeing identifier.
 */
export async function correctedFields(
  { client, custodian }: Pick<Institution, 'client' | 'custodian'>,
  account: Uint8Array,
  claim: PatientIdentity,
  isByAccountId: boolean,
): Promise<readonly IdentityField[] | undefined> {
  const { differing, agreeing, owners } = await custodian.claimIdentity(account, claim, 'check')
  if (owners.length > 0 || differing.includes('identifier') || differing.includes('id'))
    return undefined
  if (differing.length === 0) {
    const [name] = (await custodian.identity(account)).names
    const keepsName = claim.names[0] === undefined || claim.names[0] === name
    return keepsName ? undefined : differing
  }
  if (differing.length === 1) return differing
  // A sender may have reused its own id, and must not hand a wallet's account to another person.
  const isNamed = isByAccountId || agreeing.includes('identifier')
  return isNamed && (await isUnclaimed(client, account)) ? differing : undefined
}
