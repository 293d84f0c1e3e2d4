/** Finds the staff who let a patient take over her account, whom the ledger does not name. */
import type { TakeoverTerms } from '../../../client/portal/representatives.ts'
import type { GatewayContext } from '../../core/context.ts'
import { Approvals } from './approvals.ts'

/** The inviter and the approver of the patient's last approved request, while it is kept. */
export async function findHandoverStaff(
  context: GatewayContext,
  patient: string,
): Promise<string[]> {
  const [request] = await context
    .service(Approvals)
    .where(
      (each) =>
        each.kind === 'takeover' && each.patient === patient && each.ended?.state === 'completed',
    )
  if (request === undefined) return []
  return [(request.terms as TakeoverTerms).invitedBy, request.confirmedBy].filter(
    (account) => account !== undefined,
  )
}
