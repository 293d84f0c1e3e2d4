/** Lists the kinds of request that wait for approval. */
import { recoveryApproval } from '../recovery/recovery-approval.ts'
import type { ApprovalKind, StoredRequest } from './approval-kind.ts'
import { appointmentApproval } from '../representatives/appointment-approval.ts'
import { takeoverApproval } from '../representatives/takeover-approval.ts'

export const APPROVAL_KINDS: Readonly<Record<StoredRequest['kind'], ApprovalKind>> = {
  recovery: recoveryApproval,
  representative: appointmentApproval,
  takeover: takeoverApproval,
}
