/** Lists the kinds of invitation. */
import type { Invitee } from '../../../client/portal/invitations.ts'
import type { InvitationKind } from './invitation-kind.ts'
import { recoveryInvitation } from './invite-again.ts'
import { patientInvitation } from './invite-patient.ts'
import { staffInvitation } from './invite-staff.ts'
import { representativeInvitation } from './invite-representative.ts'

export const INVITATION_KINDS: Readonly<Record<Invitee['kind'], InvitationKind>> = {
  patient: patientInvitation,
  recovery: recoveryInvitation,
  representative: representativeInvitation,
  staff: staffInvitation,
}
