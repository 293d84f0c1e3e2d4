/** The invitation with which a patient claims her account, or her parent asks to act for her. */
import { Type } from 'typebox'
import type { Invitee } from '../../../client/portal/invitations.ts'
import { fromHex } from '../../../primitives/bytes.ts'
import { Refusal } from '../../core/refusal.ts'
import { CLOSED, hex32, dateField, textField } from '../../core/schemas.ts'
import { RECORDS_OFFICE } from '../../core/staff-methods.ts'
import type { InvitationKind } from './invitation-kind.ts'
import { claimPatient, findOrEnrolInvitedPatient } from './invitations-accounts.ts'
import { requestAppointment, requireTakeoverApproval } from '../representatives/requests.ts'
import { isRefused, requireUnrefused } from '../representatives/grounds.ts'

export const patientFields = {
  name: textField,
  birthDate: dateField,
  identifier: Type.Optional(Type.Object({ system: textField, value: textField }, CLOSED)),
  account: Type.Optional(hex32),
}

export const patientInvitation: InvitationKind<Extract<Invitee, { kind: 'patient' }>> = {
  method: 'invitePatient',
  schema: Type.Object({ kind: Type.Literal('patient'), ...patientFields }, CLOSED),
  inviters: RECORDS_OFFICE,
  async prepare(context, invitee, signer) {
    const account = await findOrEnrolInvitedPatient(context, invitee)
    await requireUnrefused(context, account, signer.account)
    return account
  },
  personKey: (_, patient) => patient!,
  async redeem(context, { invitee, patient, author, keys, representative }) {
    if (author && (await isRefused(context, fromHex(patient!), fromHex(author.account))))
      throw new Refusal(404, 'INVITATION_UNKNOWN', 'its author may no longer invite this patient')
    if (representative !== undefined)
      return requestAppointment(context, patient!, keys, { ...representative, patient: invitee })
    await requireTakeoverApproval(context, patient!, keys, {
      ...invitee,
      invitedBy: author?.account,
    })
    return claimPatient(context.institution, fromHex(patient!), keys)
  },
}
