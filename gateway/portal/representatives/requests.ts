/** Turns redeemed invitations into requests for approval. Each function is safe to repeat. */
import { getFamily } from '../../../client/actions/family/get-family.ts'
import { mergedAccounts } from '../../../client/actions/merges.ts'
import type { PublicKeys } from '../../../client/family/fingerprint.ts'
import { hexKeys, isOpenRequest } from '../../../client/portal/approvals.ts'
import type {
  AppointmentTerms,
  NamedPerson,
  TakeoverTerms,
} from '../../../client/portal/representatives.ts'
import { stepCounts } from '../../../contracts/consent/paper/tables.ts'
import { familyOf } from '../../../contracts/guardians/read.ts'
import { enrolActing } from '../../../institution/enrolment/acting.ts'
import { isUnclaimed } from '../../../institution/enrolment/unclaimed.ts'
import { readShownIdentity } from '../../../institution/identity/name-in-use.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { DAY_MS } from '../../../primitives/time.ts'
import type { GatewayContext } from '../../core/context.ts'
import { Refusal } from '../../core/refusal.ts'
import { Approvals } from '../approvals/approvals.ts'
import { AppointmentLog } from './appointment-log.ts'
import { readLedger } from './ledger.ts'

/**
 * No request stays open this long, even with its approvals, the longest delay and its completion.
 */
const OPEN_MS_MAX = 180 * DAY_MS

/**
 * Reads the patient's name and birth date from the custodian. Approvers must see whose account it
 * is, whatever name the inviter has typed.
 */
async function nameOnFile(
  { institution }: GatewayContext,
  patient: string,
  typed: NamedPerson,
): Promise<NamedPerson> {
  const { custodian } = institution
  const { names, birthDates } = await readShownIdentity(custodian, fromHex(patient))
  return { name: names[0] ?? typed.name, birthDate: birthDates[0] ?? typed.birthDate }
}

/**
 * Enrols the representative's keys as an account without a chart, opens the request for approval,
 * and returns the account. It can do nothing until it is approved.
 */
export async function requestAppointment(
  context: GatewayContext,
  patient: string,
  keys: PublicKeys,
  { name, ...requestedTerms }: NamedPerson & Omit<AppointmentTerms, 'account'>,
): Promise<Uint8Array> {
  const account = await enrolActing(context.institution, keys)
  const terms: AppointmentTerms = {
    ...requestedTerms,
    account: toHex(account),
    patient: await nameOnFile(context, patient, requestedTerms.patient),
  }
  await context
    .service(Approvals)
    .add({ kind: 'representative', patient, name, keys: hexKeys(keys), terms })
  return account
}

/** Brings back the requests that are open on the ledger, but that restored data has lost. */
export async function resumeRequests(context: GatewayContext): Promise<void> {
  const { institution, signal } = context
  const approvals = context.service(Approvals)
  const stored = await approvals.where(({ kind }) => kind === 'representative')
  const storedKeys = new Set(stored.map(({ keys }) => keys.signKey))
  for (const entry of await context.service(AppointmentLog).all()) {
    const { patient, keys, terms } = entry
    const isTooOldToBeOpen = terms.grounds.invitedMs + OPEN_MS_MAX < Date.now()
    if (storedKeys.has(keys.signKey) || isTooOldToBeOpen) continue
    const { petitions } = await getFamily(institution.client, { subject: fromHex(patient), signal })
    const isOpen = petitions.some(
      ({ open, appointment }) =>
        open && appointment !== null && toHex(appointment.representative) === terms.account,
    )
    if (isOpen) await approvals.add({ kind: 'representative', ...entry })
  }
}

/**
 * Lists the patient's representatives. Former ones count too, or one clerk could end an appointment
 * and then invite anyone to take the account over.
 */
export async function findRepresentatives(
  context: GatewayContext,
  patient: string,
): Promise<Uint8Array[]> {
  const { accounts } = await mergedAccounts(context.institution.client, fromHex(patient))
  const log = context.service(AppointmentLog)
  const loggedAppointments = await Promise.all(
    accounts.map((account) => log.ofPatient(toHex(account))),
  )
  const currentRepresentatives = await readLedger(context, ({ reader }) =>
    accounts.flatMap((account) => familyOf(reader, account).representatives),
  )
  return [
    ...loggedAppointments.flat().map(({ terms }) => fromHex(terms.account)),
    ...currentRepresentatives.map(({ account }) => account),
  ]
}

async function hasChoicesOnPaper(context: GatewayContext, patient: string): Promise<boolean> {
  const { accounts } = await mergedAccounts(context.institution.client, fromHex(patient))
  return readLedger(context, ({ reader }) =>
    accounts.some((account) => reader.get(stepCounts, account) !== undefined),
  )
}

/**
 * Throws `INVITATION_WAITING` while these keys need an officer's approval to claim the account.
 * They need it if the account is unclaimed, and has had a representative or has choices on paper.
 */
export async function requireTakeoverApproval(
  context: GatewayContext,
  patient: string,
  keys: PublicKeys,
  invited: NamedPerson & TakeoverTerms,
): Promise<void> {
  const wasRepresented = (await findRepresentatives(context, patient)).length > 0
  if (!wasRepresented && !(await hasChoicesOnPaper(context, patient))) return
  if (!(await isUnclaimed(context.institution.client, fromHex(patient)))) return
  const approvals = context.service(Approvals)
  const { name, birthDate } = await nameOnFile(context, patient, invited)
  const terms: TakeoverTerms = { birthDate, invitedBy: invited.invitedBy }
  const id = await approvals.add({ kind: 'takeover', patient, name, keys: hexKeys(keys), terms })
  const [request] = await approvals.where((each) => each.id === id)
  // The request is not listed if the patient has been erased.
  const progress = request === undefined ? undefined : await approvals.progress(request)
  if (progress?.state === 'completed') return
  if (progress !== undefined && isOpenRequest(progress))
    throw new Refusal(
      409,
      'INVITATION_WAITING',
      'an officer has yet to confirm the code of these keys',
    )
  throw new Refusal(404, 'INVITATION_UNKNOWN', 'the request was declined, or has expired')
}
