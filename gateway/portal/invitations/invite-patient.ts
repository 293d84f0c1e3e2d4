/** The invitation with which a patient claims her account. */
import { Type } from 'typebox'
import type { Invitee } from '../../../client/portal/invitations.ts'
import { fromHex } from '../../../primitives/bytes.ts'
import { CLOSED, hex32 } from '../../core/schemas.ts'
import { RECORDS_OFFICE } from '../../core/staff-methods.ts'
import { dateField, textField, type InvitationKind } from './invitation-kind.ts'
import { claimPatient, patientAccount } from './invitations-accounts.ts'

export const patientInvitation: InvitationKind<Extract<Invitee, { kind: 'patient' }>> = {
  method: 'invitePatient',
  schema: Type.Object(
    {
      kind: Type.Literal('patient'),
      name: textField,
      birthDate: dateField,
      identifier: Type.Optional(Type.Object({ system: textField, value: textField }, CLOSED)),
      account: Type.Optional(hex32),
    },
    CLOSED,
  ),
  inviters: RECORDS_OFFICE,
  prepare: patientAccount,
  personKey: (_, patient) => patient!,
  redeem: ({ institution }, { patient, keys }) =>
    claimPatient(institution, fromHex(patient!), keys),
}
