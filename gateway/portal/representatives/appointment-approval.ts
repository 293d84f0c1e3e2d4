/**
 * The request to appoint a representative. It reaches the ledger only when staff have typed the code
 * on that person's phone, so somebody who only holds the link cannot even alarm the patient.
 */
import { nominateRepresentative } from '../../../client/actions/family/staff-appointments.ts'
import type { AppointmentTerms } from '../../../client/portal/representatives.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { HandoverFreeze } from '../../core/handover-freeze.ts'
import { badRequest } from '../../core/refusal.ts'
import type { ApprovalKind, NewRequest } from '../approvals/approval-kind.ts'
import { AppointmentLog } from './appointment-log.ts'
import { checkCandidate, isStaffNamed } from './grounds.ts'
import { explainCall, readAppointment } from './ledger.ts'
import { endReplaced } from './replaced.ts'

export const appointmentTerms = ({ terms }: NewRequest): AppointmentTerms =>
  terms as AppointmentTerms

export const appointmentApproval: ApprovalKind = {
  isPetitionFor: (request, { appointment }) =>
    appointment !== null && toHex(appointment.representative) === appointmentTerms(request).account,

  async requireImpartial(context, { name }, staff) {
    if (await isStaffNamed(context, staff, [name]))
      throw badRequest('you cannot approve your own appointment, so ask a colleague')
  },

  async begin(context, request) {
    const { patient, name, keys } = request
    const terms = appointmentTerms(request)
    if (terms.grounds === undefined) throw badRequest('first record the proof that you have seen')
    if ((await readAppointment(context, patient, terms.account)) !== undefined)
      throw badRequest('this account has been appointed before, so make a new invitation')
    const grounds = await checkCandidate(context, patient, {
      ...terms,
      name,
      grounds: terms.grounds,
    })
    // Log it before the ledger call, so that no appointment escapes the age limits.
    const entry = { patient, name, keys, terms: { ...terms, grounds } }
    await context.service(HandoverFreeze).guard(() => context.service(AppointmentLog).add(entry))
    await nominateRepresentative(context.institution.client, {
      subject: fromHex(patient),
      representative: fromHex(terms.account),
      level: grounds.level,
      invitedBy: fromHex(grounds.invitedBy.account),
    }).catch(explainCall)
  },

  finish: (context, request) =>
    endReplaced(context, request.patient, {
      name: request.name,
      birthDate: appointmentTerms(request).birthDate,
    }),
}
