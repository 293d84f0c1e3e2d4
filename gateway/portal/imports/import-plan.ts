/** Plans the import of an uploaded file, and matches its patients to accounts. */
import { setImmediate as nextTurn } from 'node:timers/promises'
import type { PatientMatch, Upload } from '../../../client/portal/imports.ts'
import type { PatientIdentity } from '../../../custodian-api/patients/patient-identity.ts'
import { ScratchStore } from '../../../host/scratch-store.ts'
import { wouldAccept } from '../../../institution/enrolment/identity-check.ts'
import { lookUpAccount, withoutAccountId } from '../../../institution/identity/account.ts'
import { identityOf } from '../../../institution/identity/import-routing.ts'
import type { Institution } from '../../../institution/core/institution.ts'
import { IMPORTER } from '../../../institution/charts/record-lookup.ts'
import {
  planImport,
  type ImportPlan,
  type PlannedPatient,
} from '../../../interop/fhir/import/plan.ts'
import { loadValidator } from '../../../interop/validation/validate.ts'
import type { GatewayContext } from '../../core/context.ts'
import { labellerOf } from '../../core/labeller.ts'
import { forEachBounded } from '../../../primitives/bounded.ts'
import { SteleError } from '../../../primitives/error.ts'
import { Refusal } from '../../core/refusal.ts'

const CHUNK_BYTES = 64 * 1024
const PATIENTS_AT_ONCE = 8
/** The details that help to find a fault in a file. */
const LOCATION_DETAILS = ['line', 'entry', 'segment', 'path', 'rule']

/** Passes on an error that is about the caller's own file. */
export function asRefusal({ code, message, details }: SteleError): Refusal {
  const presentKeys = LOCATION_DETAILS.filter((key) =>
    ['string', 'number'].includes(typeof details[key]),
  )
  const location = presentKeys.map((key) => `${key}: ${String(details[key])}`).join(', ')
  return new Refusal(422, code, location === '' ? message : `${message} (${location})`)
}

/**
 * Plans the import of a file, and runs `task` while the plan exists. What does not fit in memory
 * goes to a temporary file, encrypted under a key that is not stored.
 */
export async function withUploadPlan<T>(
  context: GatewayContext,
  { name, bytes }: Upload,
  task: (plan: ImportPlan) => Promise<T>,
  labeller = labellerOf(context),
): Promise<T> {
  async function* open(): AsyncGenerator<Uint8Array> {
    for (let at = 0; at < bytes.length; at += CHUNK_BYTES) {
      yield bytes.subarray(at, at + CHUNK_BYTES)
      // Other requests are served in between.
      await nextTurn()
    }
  }
  const spool = new ScratchStore()
  try {
    const { senders } = context.institution
    const options = {
      labeller,
      validator: await loadValidator(),
      spool,
      senders,
    }
    const plan = await planImport([{ name, inFolder: false, open }], options).catch(
      (error: unknown) => {
        const isOfFile = error instanceof SteleError && error.code !== 'OUTPUT_UNWRITABLE'
        throw isOfFile ? asRefusal(error) : error
      },
    )
    return await task(plan)
  } finally {
    spool.close()
  }
}

export interface Matched {
  readonly patient: PlannedPatient
  readonly identity: PatientIdentity
  readonly match: Exclude<PatientMatch, 'joined' | 'unclaimed'> | 'found'
  readonly account?: Uint8Array
}

/** Looks up the account of each patient in the file, without enrolling or changing anyone. */
export async function matchPatients(
  { custodian }: Institution,
  plan: ImportPlan,
): Promise<Matched[]> {
  // An ADT message may correct a patient's details, so for its patient a difference is no mismatch
  // here, and is left for the import to judge.
  const admissions = plan.conversions.filter((each) => each.read().type === 'ADT')
  const inAdmissions = new Set(admissions.map((each) => plan.patientOf(each)))
  const matched: Matched[] = []
  await forEachBounded(plan.patients, PATIENTS_AT_ONCE, async (patient) => {
    const identity = identityOf(patient, IMPORTER.value)
    const found = await lookUpAccount({ custodian }, identity)
    if ('reason' in found) matched[patient.index] = { patient, identity, match: found.reason }
    else {
      const { account } = found
      const isSamePerson =
        inAdmissions.has(patient) ||
        (await wouldAccept(custodian, account, withoutAccountId(identity, account)))
      matched[patient.index] = {
        patient,
        identity,
        account,
        match: isSamePerson ? 'found' : 'mismatch',
      }
    }
  })
  return matched
}
