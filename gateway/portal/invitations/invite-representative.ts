/**
 * The invitation of a parent or legal representative. Redeeming it only makes a request.
 *
 * The ward is the patient who is to be represented. The grounds are the relationship, its proof,
 * and the highest confidentiality that the representative may read.
 */
import { Type } from 'typebox'
import { mergedAccounts } from '../../../client/actions/merges.ts'
import type { Invitee } from '../../../client/portal/invitations.ts'
import { isUnclaimed } from '../../../institution/enrolment/unclaimed.ts'
import { toHex } from '../../../primitives/bytes.ts'
import type { GatewayContext } from '../../core/context.ts'
import { findOwnPatients } from '../../core/own-patients.ts'
import { badRequest } from '../../core/refusal.ts'
import { CLOSED, dateField, textField } from '../../core/schemas.ts'
import { RECORDS_OFFICE } from '../../core/staff-methods.ts'
import { findAgeLimits } from '../representatives/age-watch.ts'
import {
  attributeGrounds,
  checkCandidate,
  groundsFields,
  requirePerson,
} from '../representatives/grounds.ts'
import { mayBeSamePerson } from '../representatives/refused-people.ts'
import { requestAppointment } from '../representatives/requests.ts'
import type { InvitationKind } from './invitation-kind.ts'
import { findOrEnrolInvitedPatient } from './invitations-accounts.ts'
import { patientFields } from './invite-patient.ts'
import { FAMILY_PROTOCOL } from '../../../primitives/protocol.ts'
import { ruleBroken } from '../representatives/ledger.ts'

type Representative = Extract<Invitee, { kind: 'representative' }>

export const representativeInvitation: InvitationKind<Representative> = {
  method: 'representative_invite',
  schema: Type.Object(
    {
      kind: Type.Literal('representative'),
      name: textField,
      birthDate: dateField,
      patient: Type.Object(patientFields, CLOSED),
      ...groundsFields,
    },
    CLOSED,
  ),
  inviters: RECORDS_OFFICE,
  async prepare(context, invitee, signer) {
    requirePerson(signer)
    const { protocol = 1 } = await context.institution.client.call('node_info', {})
    if (protocol < FAMILY_PROTOCOL) throw ruleBroken('UPGRADE_VOTE_MISSING')
    const { name, birthDate } = invitee.patient
    if (mayBeSamePerson({ names: [name], birthDates: [birthDate] }, invitee))
      throw badRequest(
        "give the representative's own name and date of birth, and not the patient's",
      )
    const account = await findWard(context, invitee.patient)
    const grounds = await attributeGrounds(context, invitee, toHex(signer.account))
    await checkCandidate(context, toHex(account), { ...invitee, grounds })
    return account
  },
  personKey: ({ name }, patient) => `${patient} ${name.toLowerCase()}`,
  async redeem(context, { invitee, patient, author, keys }) {
    const { name, birthDate, patient: ward } = invitee
    const typedGrounds = await attributeGrounds(context, invitee, author!.account)
    const { lowerAtMs } = await findAgeLimits(context, patient!, {
      patient: ward,
      grounds: typedGrounds,
    })
    // A child may have reached the age limit since the invitation, which lowers the level to
    // normal.
    const grounds = { ...typedGrounds, level: Date.now() < lowerAtMs ? typedGrounds.level : 'N' }
    return requestAppointment(context, patient!, keys, { name, birthDate, patient: ward, grounds })
  },
}

/** Finds or enrols the patient. Of merged accounts, it picks one at which she can veto. */
async function findWard(
  context: GatewayContext,
  ward: Representative['patient'],
): Promise<Uint8Array> {
  const { institution } = context
  if (ward.account === undefined && ward.identifier === undefined) {
    // The second parent's invitation would otherwise give a newborn a second chart.
    const namesakes = await findOwnPatients(institution, ward.name)
    const isOnFile = namesakes.some(({ name, birthDate }) =>
      mayBeSamePerson({ names: [name], birthDates: [birthDate] }, ward),
    )
    if (isOnFile)
      throw badRequest(
        'a patient with this name and date of birth is on file; find that patient first, or give a record number',
      )
  }
  // The executor of an estate is appointed in the same way, so the patient may be dead.
  const account = await findOrEnrolInvitedPatient(context, ward, { mayBeDead: true })
  const { accounts, survivor } = await mergedAccounts(institution.client, account)
  for (const id of accounts) if (!(await isUnclaimed(institution.client, id))) return id
  return survivor
}
