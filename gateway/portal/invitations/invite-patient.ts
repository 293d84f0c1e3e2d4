/** The invitation with which a patient claims her account, or her parent asks to act for her. */
import { Type } from 'typebox'
import type { Invitee } from '../../../client/portal/invitations.ts'
import { fromHex } from '../../../primitives/bytes.ts'
import { CLOSED, hex32, dateField, textField } from '../../core/schemas.ts'
import { RECORDS_OFFICE } from '../../core/staff-methods.ts'
import type { InvitationKind } from './invitation-kind.ts'
import { claimPatient, patientAccount } from './invitations-accounts.ts'
import { requestAppointment, requireTakeoverApproval } from '../representatives/requests.ts'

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
  prepare: (context, invitee) => patientAccount(context, invitee),
  personKey: (_, patient) => patient!,
  async redeem(context, { invitee, patient, author, keys, representative }) {
    if (representative !== undefined)
      return requestAppointment(context, patient!, keys, { ...representative, patient: invitee })
    await requireTakeoverApproval(context, patient!, keys, {
      ...invitee,
      invitedBy: author?.account,
    })
    return claimPatient(context.institution, fromHex(patient!), keys)
  },
}
