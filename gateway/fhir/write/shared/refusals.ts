/** The refusals that several steps of a write give, and those made from the importer's errors. */
import { SteleError } from '../../../../primitives/error.ts'
import { badRequest, Refusal } from '../../../core/refusal.ts'

export const noPatient = (message: string): Refusal =>
  new Refusal(422, 'GATEWAY_NO_PATIENT', message)

/** The refusal is the same for an id that nobody has and for another institution's patient. */
export const unknownPatient = (): Refusal =>
  noPatient('the patient is not one of this institution; create the Patient first')

const BEING_ERASED =
  "this patient's records are being erased; send new care again when the erasure is final or undone"

export const patientBeingErased = (): Refusal => noPatient(BEING_ERASED)

/** Whether a refusal is the one that `patientBeingErased` makes. */
export const awaitsErasure = (refusal: Refusal | undefined): boolean =>
  refusal?.message === BEING_ERASED

export const recordWithdrawnOrErased = (state: 'withdrawn' | 'erased'): Refusal =>
  new Refusal(410, 'GATEWAY_RECORD_CLOSED', `the record was ${state}; new care needs a later date`)

export const recordErased = (): Refusal =>
  new Refusal(410, 'GATEWAY_RECORD_CLOSED', 'the record of this resource was erased')

export const preconditionFailed = (message: string): Refusal =>
  new Refusal(412, 'GATEWAY_PRECONDITION_FAILED', message)

export const severalMatches = (): Refusal => preconditionFailed('the condition has several matches')

export const writtenTwice = (): Refusal =>
  badRequest('an earlier entry of the request writes the same resource')

export const notCollected = (): Refusal =>
  new Refusal(403, 'COLLECTION_REFUSED', 'the patient has forbidden the collection of this data')

const STALE = 'If-Match does not name the current version, or the record has just changed'
export const staleVersion = (): Refusal => preconditionFailed(STALE)
/** Whether a refusal is the one that `staleVersion` makes. */
export const isStale = (refusal: Refusal | undefined): boolean => refusal?.message === STALE

export const notWritable = (message: string): Refusal =>
  new Refusal(405, 'GATEWAY_NOT_WRITABLE', message)

/**
 * The importer's errors that the caller can correct. Their messages quote no data and are passed
 * on. Their details may name accounts, and are not.
 */
const CALLER_FAULT = /^(?:FHIR_|CCDA_|HL7|IMPORT_CHART_FULL$|IMPORT_RESOURCE_TOO_LARGE$)/

/**
 * Translates an error that the caller of a write can correct, and passes a `Refusal` through.
 * Returns undefined for any other error, which is left to the gateway's general `refusalOf`.
 */
export function translateWriteError(error: unknown): Refusal | undefined {
  if (error instanceof Refusal) return error
  if (!(error instanceof SteleError)) return undefined
  const { code, message, details } = error
  // The custodian says so if it applies the erasure in the middle of a write.
  if (code === 'IMPORT_CHART_ERASED' || details['code'] === 'CHART_ERASED')
    return patientBeingErased()
  if (code === 'PATIENT_MISMATCH') {
    const fields = (details['fields'] as string[] | undefined) ?? ['identifier']
    return new Refusal(409, code, `${message} (fields: ${fields.join(', ')})`)
  }
  if (code === 'UPGRADE_VOTE_MISSING')
    return new Refusal(501, code, 'FHIR writes need protocol 2; see `stele member upgrade`')
  if (!CALLER_FAULT.test(code)) return undefined
  const rule = typeof details['rule'] === 'string' ? ` (${details['rule']})` : ''
  return new Refusal(code.endsWith('_TOO_LARGE') ? 413 : 422, code, message + rule)
}
