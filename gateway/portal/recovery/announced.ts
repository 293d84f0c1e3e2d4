/** Keeps a patient from getting two e-mails about one account recovery. */
import { getFamily } from '../../../client/actions/family/get-family.ts'
import type { Notice } from '../../../client/notices/notice.ts'
import { equalBytes, toHex } from '../../../primitives/bytes.ts'
import { errorCode } from '../../../primitives/error.ts'
import type { GatewayContext } from '../../core/context.ts'
import { Approvals } from '../approvals/approvals.ts'
import { recoveryApproval } from './recovery-approval.ts'

/**
 * Whether a ledger notice is about a recovery that the portal announced when it was requested. Only
 * an open request with the petition's keys counts. In doubt, the patient is warned again.
 */
export async function isAnnouncedRecovery(
  context: GatewayContext,
  { kind, event, subject }: Notice,
): Promise<boolean> {
  if (kind !== 'guardians.approved' || event.aim !== 'recovery') return false
  const { institution, logger, signal } = context
  try {
    const requests = await context
      .service(Approvals)
      .where((each) => each.kind === 'recovery' && each.patient === toHex(subject) && !each.ended)
    if (requests.length === 0) return false
    const { petitions } = await getFamily(institution.client, { subject, signal })
    const petition = petitions.find(({ id }) => equalBytes(id, event.petition))
    return requests.some((each) => petition && recoveryApproval.isPetitionFor(each, petition))
  } catch (error) {
    logger.warn({ code: errorCode(error) }, 'a recovery could not be read, and may be mailed twice')
    return false
  }
}
