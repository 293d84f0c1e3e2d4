/** Who may be given a patient's tag key. Nodes and custodians apply the same rule. */
import { equalBytes } from '../../primitives/bytes.ts'
import type { TagKeyRequest } from '../../privacy/tag-key-delivery.ts'
import { custodianMember } from '../charts/read.ts'
import { accounts } from '../identity/accounts.ts'
import type { Reader } from '../runtime/table.ts'
import { oversees } from './oversight.ts'

/**
 * The member whose custodian may answer the request. Undefined unless the recipient is the patient
 * or a representative whom no refusal names, is not suspended, and has the seal key now.
 */
export function tagKeyGiver(
  reader: Reader,
  { subject, recipient, sealKey }: TagKeyRequest,
  timeMs: bigint,
): number | undefined {
  const patient = reader.get(accounts, subject)
  const asker = reader.get(accounts, recipient)
  if (patient?.kind !== 'patient' || asker === undefined || asker.suspended) return undefined
  if (!asker.sealKeys.some(({ key }) => equalBytes(key, sealKey))) return undefined
  const isEntitled = equalBytes(subject, recipient) || oversees(reader, subject, recipient, timeMs)
  return isEntitled ? custodianMember(reader, patient.member) : undefined
}
