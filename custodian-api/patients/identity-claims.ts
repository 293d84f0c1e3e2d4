/** How a caller searches for patients or claims an identity, and what it is told. */
import { array, boolean, fixedBytes, oneOf, struct, text } from '../../primitives/codec.ts'
import type { Infer } from '../../primitives/codec.ts'
import { IDENTITY_FIELDS, IDENTITY_LIMITS } from './patient-identity.ts'
import { HOLDERS_MAX } from './patient-keys.ts'

export const accountList = array(fixedBytes(32), { max: HOLDERS_MAX })

export const searchText = text({ max: IDENTITY_LIMITS.charactersMax })
export const patientMatches = array(
  struct({ account: fixedBytes(32), name: searchText, birthDate: searchText }),
  { max: HOLDERS_MAX },
)
export type PatientMatches = Infer<typeof patientMatches>

/**
 * - `check`: compare only.
 * - `add`: remember the claim unless it contradicts.
 * - `confirm`: remember it even if it contradicts.
 * - `replace`: forget the account's identity and remember the claim, unless it is another account's.
 * - `alive`: as `add`, and take back that the patient is dead.
 * - `correct`: as `confirm`, and its name and birth date become the current ones.
 */
export const claimMode = oneOf('check', 'add', 'confirm', 'replace', 'alive', 'correct')
export type ClaimMode = Infer<typeof claimMode>

const fields = array(oneOf(...IDENTITY_FIELDS), { max: IDENTITY_FIELDS.length })

export const claimResult = struct({
  /** False if the custodian knew nothing about the account's owner. */
  wasKnown: boolean,
  /** Fields that contradict what the custodian knew about the account. */
  differing: fields,
  /** Fields that agree with it. With none in either list, there was nothing to compare. */
  agreeing: fields,
  /** Other accounts that the claim identifies. Each is a contradiction. */
  owners: accountList,
  /** One of `owners` is recorded as dead. */
  isOwnerDead: boolean,
  /** Other accounts that a source knows by the same resource id, which may be a coincidence. */
  namesakes: accountList,
})
export type ClaimResult = Infer<typeof claimResult>

export function isContradiction({ differing, owners }: ClaimResult): boolean {
  return differing.length > 0 || owners.length > 0
}
