/** Codes of GS1 barcodes and Digital Links. Code → what it means; what to do next. */
import { SteleError } from '../../../../primitives/error.ts'

export const GS1_ERRORS = {
  GS1_CODE_INVALID:
    'The text is not a GS1 element string or Digital Link of a product or a shipment. The details name the application identifier at fault, if there is one. Scan the code again, or type it with brackets as it is printed.',
  GS1_CHECK_DIGIT:
    'The last digit of a GTIN, SSCC or GLN does not fit the others. The details name the application identifier, or the event and field. Look for a typing error.',
} as const

export function refuseElement(
  ai: string,
  rule: string,
  code: keyof typeof GS1_ERRORS = 'GS1_CODE_INVALID',
): never {
  throw new SteleError({ code, message: `application identifier (${ai}) ${rule}`, details: { ai } })
}

export function refuseCode(message: string): never {
  throw new SteleError({ code: 'GS1_CODE_INVALID', message })
}
