/** Codes of the readers of trial files. Code → what it means; what to do next. */
import { SteleError } from '../../../primitives/error.ts'

export const TRIAL_FILE_ERRORS = {
  TRIAL_FILE_INVALID:
    "The file is neither a ClinicalTrials.gov record (API v2, JSON) nor a valid file in Stele's format, so nothing was done. The message names the fault. See docs/add-ons/trials.md.",
} as const

export const invalidFile = (
  message: string,
  details: Readonly<Record<string, unknown>> = {},
): SteleError => new SteleError({ code: 'TRIAL_FILE_INVALID', message, details })
