/** Lists what accounts do to patients under each patient's custodian, for its alerts. */
import { encodeActivity } from '../../primitives/rows/access-alerts.ts'
import type { Activity } from '../../primitives/rows/access-alerts.ts'
import { equalBytes, u32Bytes } from '../../primitives/bytes.ts'
import { custodianMember } from '../charts/read.ts'
import { accounts } from '../identity/accounts.ts'
import type { IndexRow } from '../runtime/contract.ts'
import type { Reader } from '../runtime/table.ts'

/** None for a patient's own requests, or if the subject is not a patient. */
export function activityRows(activity: Activity, reader: Reader): IndexRow[] {
  if (equalBytes(activity.requester, activity.subject)) return []
  const subject = reader.get(accounts, activity.subject)
  if (subject?.kind !== 'patient') return []
  const owner = u32Bytes(custodianMember(reader, subject.member))
  return [{ index: 'activityByCustodian', owner, value: encodeActivity(activity) }]
}
