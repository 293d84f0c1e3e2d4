/** Enrols the new patients of a request, and records each Patient's identity with the custodian. */
import { retry, waitingCustodian } from '../../../../institution/core/retry.ts'
import { withCustodian } from '../../../../institution/core/with-custodian.ts'
import { claimIdentity } from '../../../../institution/enrolment/identity-check.ts'
import { registerPatient } from '../../../../institution/identity/account.ts'
import {
  ERASED_PERSON,
  forgetTombstones,
  isErasedPerson,
} from '../../../../institution/tombstones/consult.ts'
import { valuesAt, type JsonObject } from '../../../../interop/fhir/json.ts'
import { toHex } from '../../../../primitives/bytes.ts'
import { enrolmentLocks, withLocks } from '../../../core/locks.ts'
import { Refusal } from '../../../core/refusal.ts'
import { extractIdentity, type PatientTarget, type Enrolment } from '../patients/find-patient.ts'
import type { AdmittedRequest } from '../rules/admit.ts'
import { catchRefusal, RefusedStep } from '../shared/outcome.ts'
import type { WriteTargets } from '../shared/targets.ts'
import type { Write } from '../shared/write.ts'
import type { Placement } from './placement.ts'

/** Whether a write is how staff register a person: a plain create without a time of its own. */
const isRegistration = ({ isUpdate, condition, resource }: Write): boolean =>
  !isUpdate && condition === undefined && valuesAt(resource, 'meta.lastUpdated').length === 0

/** Refuses each new Patient whose enrolment would undo her erasure, and the writes only about her. */
export async function refuseErasedPatients(
  { context, lookups, options, writes }: AdmittedRequest,
  { patients, writesInCharts }: Placement,
  newPatients: readonly Write[],
): Promise<RefusedStep | undefined> {
  // A single registration by staff may enrol an erased person again.
  if (!options.isImport && writes.length === 1 && isRegistration(newPatients[0]!)) return undefined
  const refusals = new Map<Write, Refusal>()
  for (const patient of newPatients) {
    const { account, hidesSharedAlias } = patients.get(patient)!
    const herWrites = (): Write[] =>
      writesInCharts
        .filter(({ chartAccounts }) => chartAccounts.size === 1 && chartAccounts.has(account))
        .map(({ write }) => write)
    // The round trip turns exact decimals into numbers.
    const herResources = (): JsonObject[] =>
      herWrites().map(({ resource }) => JSON.parse(JSON.stringify(resource)) as JsonObject)
    const identity = await extractIdentity(lookups, patient, hidesSharedAlias)
    if (!(await isErasedPerson(context.institution, identity, herResources))) continue
    const advice =
      'send the Patient together with such care, or alone with a later meta.lastUpdated'
    const refusal = new Refusal(410, 'GATEWAY_RECORD_CLOSED', `${ERASED_PERSON}; ${advice}`)
    for (const write of [patient, ...herWrites()]) refusals.set(write, refusal)
  }
  return RefusedStep.ifAny(refusals)
}

/** Makes an account for a Patient, unless another request has just made one. */
export async function enrol(
  { context, caller, lookups, options }: AdmittedRequest,
  write: Write,
  { hidesSharedAlias }: PatientTarget,
): Promise<Enrolment> {
  // A bulk import runs long after its admission, so the admission's height is too old to use.
  const minHeight = options.isImport ? undefined : caller.admittedAt
  const identity = await extractIdentity(lookups, write, hidesSharedAlias)
  const custodian = waitingCustodian(context.institution.custodian)
  const { account, isNew } = await withLocks(context.locks, enrolmentLocks(identity), () =>
    registerPatient(withCustodian({ ...context.institution, minHeight }, custodian), identity),
  )
  return { account: toHex(account), isNew }
}

/** Adds each Patient's details to her account, or corrects them. The custodian refuses a contradiction. */
export async function recordIdentities(
  { context, lookups }: AdmittedRequest,
  { pending, patients }: Placement,
  targets: WriteTargets,
): Promise<RefusedStep | undefined> {
  const { client, custodian } = context.institution
  const refusals = new Map<Write, Refusal>()
  for (const write of pending.filter((each) => patients.has(each))) {
    const { chart, keepsStored } = targets.get(write)![0]!
    if (keepsStored) continue
    forgetTombstones(chart.stored)
    const { corrects, hidesSharedAlias } = patients.get(write)!
    const identity = await extractIdentity(lookups, write, hidesSharedAlias)
    const claim = (): Promise<unknown> =>
      corrects
        ? custodian.claimIdentity(chart.scope.subject, identity, 'correct')
        : claimIdentity(custodian, chart.scope.subject, identity, 'add')
    const claimed = await catchRefusal(() => retry(client, claim))
    if (claimed instanceof Refusal) refusals.set(write, claimed)
  }
  return RefusedStep.ifAny(refusals)
}
