/** Codes of the gateway's methods for insurance claims. Code → what it means; what to do next. */
import { SteleError } from '../../../primitives/error.ts'
import { Refusal } from '../../../gateway/core/refusal.ts'

export const CLAIM_ERRORS = {
  CLAIM_PATIENT_UNKNOWN:
    "The claim's name and date of birth match no single patient of this institution. Correct them, or give the record number with `--patient`.",
  CLAIM_NO_SERVICE_RECORD:
    "A line cites an Encounter or Procedure that is not in the patient's chart, or cites none and no visit was found on its date. Import the record of the service, and cite it if it is restricted. If the chart's times are in UTC, set `claimTimeZone` in the gateway's configuration.",
  CLAIM_NOT_STORED:
    'The patient has erased this claim, or forbids the collection of such records, so it was not submitted.',
  CLAIM_ORIGINAL_UNKNOWN:
    "A void names no claim of this patient, or a correction names several. Put the original's id from `stele claim list` in REF*F8, or in `related.claim.identifier` of a FHIR replacement.",
  CLAIM_NOT_CORRECTABLE:
    'The network runs a protocol that cannot replace or void this claim. Send the file again after the members have voted with `stele member upgrade`.',
  CLAIM_PLAN_MISSING: "The payer's gateway has no plan. Load one with `stele claim plan FILE`.",
  CLAIM_NOT_READABLE:
    "The payer may not read the claim, a cited record or the Patient record. It needs the patient's consent and a policy rule for HPAYMT; see docs/add-ons/claims.md.",
  CLAIM_DETAILS_MISSING:
    "The other party's gateway did not answer, or the patient is erased. Try again later.",
  CLAIM_MISMATCH:
    "The other party's document differs from its commitment on the ledger. Nothing was changed. Contact that member.",
} as const

export const refusal = (code: keyof typeof CLAIM_ERRORS, message: string): Refusal =>
  new Refusal(code === 'CLAIM_DETAILS_MISSING' ? 503 : 422, code, message)

/** Passes on a fault in a claim or plan. Its message names the place, and quotes no text. */
export function parsing<T>(parse: () => T): T {
  try {
    return parse()
  } catch (error) {
    if (!(error instanceof SteleError)) throw error
    throw new Refusal(422, error.code, error.message, error.details)
  }
}
