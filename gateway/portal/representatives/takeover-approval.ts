/**
 * The request of a patient who joins after others have acted for her, or after she chose on paper.
 * Her keys open everything, so an officer confirms that they are on her own phone.
 */
import type { TakeoverTerms } from '../../../client/portal/representatives.ts'
import { refusalsOf } from '../../../contracts/guardians/oversight.ts'
import { SECOND_PERSON_CODES } from '../../../contracts/identity/codes.ts'
import { needsConfirmation } from '../../../contracts/identity/inviters.ts'
import { isOfficerOf } from '../../../contracts/identity/officers.ts'
import { accountsOfPerson } from '../../../contracts/identity/persons.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { badRequest } from '../../core/refusal.ts'
import type { ApprovalKind } from '../approvals/approval-kind.ts'
import { readLedger } from './ledger.ts'
import { isStaffNamed } from './grounds.ts'
import { identifyPeople } from './refused-people.ts'
import { findRepresentatives } from './requests.ts'

export const takeoverApproval: ApprovalKind = {
  announcedAs: 'handoverAsked',
  needsOnlyCode: true,
  isPetitionFor: () => false,

  async requireImpartial(context, { patient }, staff) {
    const representatives = await findRepresentatives(context, patient)
    const people = await identifyPeople(context, patient, representatives)
    const names = people.flatMap((person) => person.names)
    if (await isStaffNamed(context, staff, names))
      throw badRequest('you act or have acted for this patient, so a colleague must approve')
  },

  async begin(context, { patient, terms, confirmedBy }) {
    const { invitedBy } = terms as TakeoverTerms
    const officer = fromHex(confirmedBy!)
    // The approver must be an officer, must not be the inviter under any of her accounts, and must
    // not be refused by the patient.
    const mayConfirm = await readLedger(
      context,
      (sources) =>
        isOfficerOf(sources.reader, officer, context.institution.member, sources.timeMs) &&
        !accountsOfPerson(sources, officer).some((own) => toHex(own) === invitedBy) &&
        !refusalsOf(sources, fromHex(patient)).bars(officer),
    )
    if (!mayConfirm)
      throw badRequest(
        'another privacy officer or administrator must approve, and not the one who invited',
      )
    const inviters = invitedBy === undefined ? [] : [fromHex(invitedBy)]
    if (await readLedger(context, (sources) => needsConfirmation(sources, officer, inviters)))
      throw badRequest(SECOND_PERSON_CODES.PERSON_UNCONFIRMED)
  },
}
