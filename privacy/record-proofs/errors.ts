/** Codes of proofs about records. Code → what it means; what to do next. */
import { SteleError } from '../../primitives/error.ts'

export const FACT_ERRORS = {
  FACT_INPUT_INVALID: 'The statement or the challenge cannot be read. The message gives the rule.',
  FACT_NOT_ATTESTED:
    "The hospital cannot attest the fact from the patient's chart, so no proof was made. The message says why. Try another of the patient's hospitals.",
  FACT_STATEMENT_FALSE: 'The attested value does not meet the statement, so no proof was made.',
  FACT_ATTESTATION_INVALID:
    "The hospital's attestation is not for today or does not match its key on the ledger. Check the device's clock, and then tell the hospital.",
  FACT_LIBRARY_STOPPED:
    'A malformed proof stopped the proof library in this page. Reload the page.',
  PROOF_FACT_TOO_LARGE: 'The file is larger than any proof about a record, and was not read.',
  PROOF_FACT_MALFORMED: 'The text is not a whole proof about a record. Ask for it again.',
  PROOF_FACT_INVALID:
    'The proof does not hold: its statement, challenge, day or a point in it was changed. Do not accept it.',
  PROOF_FACT_EXPIRED:
    "The attestation has expired or is dated in the future. Check this device's clock, and ask for a new proof.",
  PROOF_FACT_OTHER_CHALLENGE:
    'The proof answers another challenge or none, so it may be a copy. Ask for a proof for your challenge.',
  PROOF_FACT_ISSUER_UNKNOWN:
    'The proof does not show a current attestation key of the member that it names. Do not accept it.',
} as const

/** Why a hospital on release 0.5.0 or earlier attests no named test. */
export const ONE_CODE_ONLY =
  'this hospital runs an earlier release, which attests a result under one code only; write a LOINC code in place of the name of the test'

export const factError = (
  code: keyof typeof FACT_ERRORS,
  message: string,
  cause?: unknown,
): SteleError => new SteleError({ code, message, cause })
