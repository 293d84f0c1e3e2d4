/** Codes of genomic files and their use limits. Code → what it means; what to do next. */
import { SteleError } from '../../primitives/error.ts'

export const GENOMICS_ERRORS = {
  VCF_INVALID:
    'The file is damaged or breaks a rule of VCF 4.0 to 4.5. Nothing was stored. Correct the line that the message names, or export the file again.',
  VCF_TOO_LARGE:
    'The file is beyond a limit in docs/add-ons/genomics.md. Nothing was stored. Split it by sample or by chromosome.',
  GENOME_LIMITS_INVALID:
    'A use limit is not a known DUO term, or lacks its value. docs/add-ons/genomics.md lists the terms.',
  GENOME_SAMPLES_INVALID:
    'The samples of the file cannot be matched to patients one to one. No genome was stored. The message names the samples.',
} as const

export const genomicsError = (
  code: keyof typeof GENOMICS_ERRORS,
  message: string,
  details: Readonly<Record<string, unknown>> = {},
): SteleError => new SteleError({ code, message, details })

/** A fault of the present line. The reader adds the line number. */
export class LineFault extends Error {}

export function fail(cause: string): never {
  throw new LineFault(cause)
}

/** A short form of the user's text that is safe to print. */
export const quote = (text: string): string =>
  `"${text.slice(0, 40).replaceAll(/[\p{Cc}\p{Cf}]/gu, ' ')}${text.length > 40 ? '…' : ''}"`
