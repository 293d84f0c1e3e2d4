/** Codes of the readers of claim and plan files. Code → what it means; what to do next. */
import { SteleError } from '../../../primitives/error.ts'

export const CLAIM_FILE_ERRORS = {
  CLAIM_FILE_INVALID:
    'The file is not a readable claim or remittance. The message names the X12 segment or the FHIR field. Correct it and send the file again. See docs/add-ons/claims.md#claim-formats.',
  CLAIM_FILE_UNSUPPORTED:
    'The file is of a kind that is not read, such as an 837D, a 270 or a 271. Send an 837P, an 837I, an 835, or a FHIR R4 Claim or ClaimResponse in JSON.',
  CLAIM_FILE_TOO_LARGE: 'The file or one of its claims exceeds the limit in the message. Split it.',
  CLAIM_FILE_ENVELOPE:
    'An X12 envelope is incomplete, or its count or control number is wrong. The file was probably cut off or edited. Export it again.',
  CLAIM_FILE_AMOUNT:
    'An amount or a quantity is not a decimal number, has too many decimals, is too large, or is negative where it cannot be. Correct the element or field in the message.',
  CLAIM_FILE_UNBALANCED:
    'A total differs from the sum of its parts. The message names the total and gives both amounts. Correct the file.',
  CLAIM_PLAN_INVALID:
    "The payer's plan file is invalid. The message names the key and the rule. See docs/add-ons/claims.md#claim-formats.",
  CLAIM_NOT_PAYABLE:
    "The claim asks for no payment, is in another currency than the plan's, or spans too many days, so it was not adjudicated. Submit an original claim in the plan's currency.",
} as const

/** An X12 segment by its position in the file, from 1, or the path of a field. */
export type ClaimPosition =
  | { readonly segment: string; readonly position: number; readonly element?: string }
  | { readonly field: string }

export type Warn = (place: ClaimPosition, rule: string) => void

export const describe = (place: ClaimPosition): string =>
  'field' in place ? place.field : `${place.element ?? place.segment} (segment ${place.position})`

/** `rule` continues a sentence that starts with the place. It must quote no text of the file. */
export const refusal = (
  code: keyof typeof CLAIM_FILE_ERRORS,
  place: ClaimPosition,
  rule: string,
): SteleError => {
  // A whole document, such as "the file", is no field.
  const details = 'field' in place && place.field.startsWith('the ') ? {} : place
  return new SteleError({ code, message: `${describe(place)} ${rule}`, details })
}

export const invalid = (place: ClaimPosition, rule: string): SteleError =>
  refusal('CLAIM_FILE_INVALID', place, rule)
