/** The methods with which staff, patients and representatives see appointments, and staff end them. */
import { Type } from 'typebox'
import { mayBeOnePerson } from '../../../contracts/identity/inviters.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import type { PortalApi } from '../../core/api.ts'
import type { GatewayContext } from '../../core/context.ts'
import { findPatientAccount } from '../../core/own-patients.ts'
import { badRequest, forbidden, notFound } from '../../core/refusal.ts'
import { addToLog } from '../../core/request-log.ts'
import { CLOSED, hex32, nothing } from '../../core/schemas.ts'
import { isPrivacyOfficer, RECORDS_OFFICE, requireSteward } from '../../core/staff-methods.ts'
import { once } from '../../rollback/once.ts'
import { Approvals } from '../approvals/approvals.ts'
import { requireOfficerOrClerk } from '../approvals/routes.ts'
import { AgeWatch } from './age-watch.ts'
import { appointmentTerms } from './appointment-approval.ts'
import { AppointmentLog } from './appointment-log.ts'
import { endForStaff } from './ending.ts'
import {
  attributeGrounds,
  checkCandidate,
  groundsFields,
  requirePerson,
  requireUnrefused,
} from './grounds.ts'
import { readLedger } from './ledger.ts'
import { LostLimits } from './lost-limits.ts'
import { findRefusedPeople } from './refused-people.ts'
import { resumeRequests } from './requests.ts'
import { AppointmentReview } from './review.ts'
import { describeOwn, listForPatient } from './views.ts'
import { attestIncapacity } from '../../../client/actions/family/guardians.ts'
import { isStandingGuardian } from '../../../contracts/guardians/read.ts'
import { hasRole, type Signer } from '../../core/signatures.ts'

const PAUSE_MS = 10_000

const aboutPatient = Type.Object({ patient: hex32 }, CLOSED)
const checkParams = Type.Object({ id: hex32, ...groundsFields }, CLOSED)
const attestParams = Type.Object({ patient: hex32, attested: Type.Boolean() }, CLOSED)
const reviewParams = Type.Object({ after: Type.Optional(Type.String({ maxLength: 256 })) }, CLOSED)
const endParams = Type.Object(
  { patient: hex32, account: hex32, voidsConsents: Type.Boolean() },
  CLOSED,
)

/** Lists a patient's representatives for herself, staff or one of her contacts. */
async function listRepresentatives(context: GatewayContext, signer: Signer, patient: string) {
  const isRecordsOffice = hasRole(signer, RECORDS_OFFICE)
  const isPatient = toHex(signer.account) === patient
  const seesAll = isPatient || isRecordsOffice || (await isPrivacyOfficer(context, signer))
  const isContact = (): Promise<boolean> =>
    readLedger(context, ({ reader }) =>
      isStandingGuardian(reader, fromHex(patient), signer.account),
    )
  if (!seesAll && !(await isContact()))
    throw forbidden('only the patient, her contacts, an officer or a clerk may do that')
  await requireOwnPatient(context, patient)
  const items = await listForPatient(context, patient, {
    isForStaff: isRecordsOffice,
    withEndApprovals: seesAll && !isPatient,
  })
  if (seesAll) return { items }
  // A contact learns only whom he can veto.
  const awaitingApproval = items.filter(({ state }) => state === 'asked')
  return { items: awaitingApproval.map((each) => ({ ...each, grounds: undefined })) }
}

async function requireOwnPatient({ institution }: GatewayContext, patient: string): Promise<void> {
  if ((await findPatientAccount(institution, patient)) === undefined)
    throw notFound('this institution has no such patient')
}

export function serveRepresentatives(api: PortalApi, context: GatewayContext): void {
  context.keepSwept(context.service(AppointmentLog).store())
  context.every('applying age limits', PAUSE_MS, () => context.service(AgeWatch).checkNext())
  context.every('lowering appointments without age limits', PAUSE_MS, () =>
    context.service(LostLimits).lowerAll(),
  )
  context.every(
    'resuming appointments',
    PAUSE_MS,
    once(() => resumeRequests(context)),
  )

  api.signed('representative_list', aboutPatient, ({ patient }, signer) =>
    listRepresentatives(context, signer, patient),
  )

  api.signed('representative_refused', aboutPatient, async ({ patient }, signer) => {
    await requireSteward(context, signer)
    // Officers may learn whom the patient has refused only while they have a request to judge.
    const openRequests = await context
      .service(Approvals)
      .where(
        (request) =>
          request.kind === 'representative' && request.patient === patient && !request.ended,
      )
    if (openRequests.length === 0) return { names: [] }
    await requireUnrefused(context, fromHex(patient), signer.account)
    // An inviter can invent a request, so his own counts only once it has a petition on the ledger,
    // which the patient can see.
    const hasRequestToJudge = await readLedger(context, (sources) =>
      openRequests.some((request) => {
        if (request.hadPetition) return true
        const inviter = appointmentTerms(request).grounds?.invitedBy.account
        return inviter !== undefined && !mayBeOnePerson(sources, signer.account, fromHex(inviter))
      }),
    )
    const refused = hasRequestToJudge ? await findRefusedPeople(context, patient) : []
    return { names: refused.map(({ names }) => names[0] ?? null) }
  })

  api.signed('representative_review', reviewParams, async ({ after }, signer) => {
    await requireOfficerOrClerk(context, signer)
    return context.service(AppointmentReview).list(after)
  })

  api.signed('representative_own', nothing, async (_, signer) => ({
    appointment: await describeOwn(context, toHex(signer.account)),
  }))

  // Records the grounds (relationship, proof and level) of a request that has none yet.
  api.signed('representative_check', checkParams, async ({ id, ...typed }, signer) => {
    await requireOfficerOrClerk(context, signer)
    requirePerson(signer)
    addToLog(signer, { request: id })
    await context.service(Approvals).changeTerms(id, async (request) => {
      const terms = appointmentTerms(request)
      if (request.kind !== 'representative' || terms.grounds !== undefined)
        throw badRequest('this request needs no further proof')
      const grounds = await attributeGrounds(context, typed, toHex(signer.account))
      const candidate = { ...terms, name: request.name, grounds }
      return { ...terms, grounds: await checkCandidate(context, request.patient, candidate) }
    })
    return {}
  })

  api.signed('representative_attest', attestParams, async ({ patient, attested }, signer) => {
    await requireSteward(context, signer)
    await requireOwnPatient(context, patient)
    await requireUnrefused(context, fromHex(patient), signer.account)
    await attestIncapacity(context.institution.client, { subject: fromHex(patient), attested })
    return {}
  })

  api.signed(
    'representative_end',
    endParams,
    async ({ patient, account, voidsConsents }, signer) => {
      await requireOfficerOrClerk(context, signer)
      await requireOwnPatient(context, patient)
      const parties = { subject: fromHex(patient), representative: fromHex(account) }
      await endForStaff(context, { ...parties, voidsConsents }, signer.account)
      return {}
    },
  )
}
