/** Joins the ledger's appointments with the names and proofs that the gateway keeps. */
import { getFamily } from '../../../client/actions/family/get-family.ts'
import type {
  ListedRepresentative,
  OwnAppointment,
} from '../../../client/portal/representatives.ts'
import { keyChanges } from '../../../contracts/guardians/tables.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import type { GatewayContext } from '../../core/context.ts'
import { closedAmong } from '../../core/contract-calls.ts'
import { Approvals } from '../approvals/approvals.ts'
import { HelperNames } from '../family/names.ts'
import { findAgeLimits, findNoticedEndMs } from './age-watch.ts'
import { appointmentTerms } from './appointment-approval.ts'
import { AppointmentLog, type LoggedAppointment } from './appointment-log.ts'
import { EndNotices } from './end-notices.ts'
import { findEndApproval } from './ending.ts'
import { readAppointment, readLedger } from './ledger.ts'

/** Lists a patient's requested, acting and former representatives, in that order. */
export async function listForPatient(
  context: GatewayContext,
  patient: string,
  { isForStaff = false, withEndApprovals = false } = {},
): Promise<ListedRepresentative[]> {
  if ((await closedAmong(context, [patient])).size > 0) return []
  const loggedAppointments = await context.service(AppointmentLog).ofPatient(patient)
  const names = await context.service(HelperNames).of(patient)
  const family = await getFamily(context.institution.client, { subject: fromHex(patient) })
  /**
   * The fields that all states share. The log's name comes first, and only staff see a birth date.
   */
  const describePerson = (account: string): Omit<ListedRepresentative, 'state' | 'level'> => {
    const entry = loggedAppointments.find(({ terms }) => terms.account === account)
    return {
      account,
      name: entry?.name ?? names[account],
      grounds: entry?.terms.grounds,
      ...(isForStaff && entry && { birthDate: entry.terms.birthDate }),
      byStaff: true,
      readyMs: undefined,
    }
  }
  const items: ListedRepresentative[] = []
  for (const { open, appointment, readyMs } of family.petitions) {
    if (!open || appointment === null) continue
    const { representative, level } = appointment
    items.push({
      ...describePerson(toHex(representative)),
      state: 'asked',
      level,
      readyMs: readyMs ?? undefined,
    })
  }
  for (const { account: representative, level, byStaff, successor } of family.representatives) {
    const account = toHex(representative)
    const entry = loggedAppointments.find(({ terms }) => terms.account === account)
    const endsMs = entry && byStaff ? await findNoticedEndMs(context, entry) : undefined
    const parties = { subject: family.subject, representative }
    const endApproval = withEndApprovals ? await findEndApproval(context, parties) : undefined
    items.push({
      ...describePerson(account),
      state: 'acting',
      level,
      // A contact who has taken over may have had an appointment by staff before.
      byStaff: byStaff && !successor,
      ...(endsMs !== undefined && { endsMs }),
      ...(endApproval && { endApproval }),
    })
  }
  for (const { terms } of loggedAppointments) {
    const { account } = terms
    if (items.some((each) => each.account === account)) continue
    const former = await readAppointment(context, patient, account)
    if (former === undefined) continue
    items.push({
      ...describePerson(account),
      state: 'ended',
      level: former.level,
      byStaff: former.byStaff,
    })
  }
  return items
}

/** Tells a representative where the request or appointment of `account` stands. */
export async function describeOwn(
  context: GatewayContext,
  account: string,
): Promise<OwnAppointment | null> {
  const entry = (await context.service(AppointmentLog).all()).find(
    ({ terms }) => terms.account === account,
  )
  if (entry !== undefined) {
    const appointed = await describeAppointed(context, entry)
    if (appointed !== undefined) return appointed
  }
  const approvals = context.service(Approvals)
  const [request] = await approvals.where(
    (each) => each.kind === 'representative' && appointmentTerms(each).account === account,
  )
  if (request === undefined) return null
  const { state, approvals: approvers, needed, readyMs } = await approvals.progress(request)
  return {
    patientName: appointmentTerms(request).patient.name,
    state,
    approved: approvers.length,
    changedMs: request.ended?.atMs ?? Date.now(),
    ...(needed !== undefined && { needed }),
    ...(readyMs !== undefined && { readyMs }),
  }
}

/**
 * Tells whether an appointment holds, or why it has ended. Undefined if the appointment has not
 * taken effect, or the patient is erased.
 */
async function describeAppointed(
  context: GatewayContext,
  entry: LoggedAppointment,
): Promise<OwnAppointment | undefined> {
  const { patient, terms } = entry
  const appointmentRow = await readAppointment(context, patient, terms.account)
  if (appointmentRow === undefined || (await closedAmong(context, [patient])).size > 0)
    return undefined
  const patientName = terms.patient.name
  if (appointmentRow.isActing) {
    const isLowered = appointmentRow.byStaff && appointmentRow.level !== terms.grounds.level
    const endsMs = appointmentRow.byStaff ? await findNoticedEndMs(context, entry) : undefined
    return {
      patientName,
      state: 'completed',
      ...(isLowered && { isLowered, changedMs: Number(appointmentRow.sinceMs) }),
      ...(endsMs !== undefined && { endsMs }),
    }
  }
  // It has ended: by a handover of the account, by the patient's age, or for another reason.
  const keyChange = await readLedger(context, ({ reader }) =>
    reader.get(keyChanges, fromHex(patient)),
  )
  if (
    keyChange?.cause === 'handover' &&
    keyChange.representatives.map(toHex).includes(terms.account)
  )
    return { patientName, state: 'takenOver', changedMs: Number(keyChange.timeMs) }
  const limits = await findAgeLimits(context, patient, terms, entry.schedule)
  const endMs = await context.service(EndNotices).findEndMs(entry, limits.endMs)
  return Date.now() >= endMs
    ? { patientName, state: 'grownUp', changedMs: endMs }
    : { patientName, state: 'ended' }
}
