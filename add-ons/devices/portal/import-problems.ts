/** Puts the errors of an import into a patient's words. */
import { SteleError } from 'stele'
import { errorCode } from 'stele/portal'
import { text } from '../../../portal/text/add-ons/device-import.ts'
import { UserError } from '../../../portal/ui/states.tsx'
import type { Question } from './import-settings.tsx'

const PROBLEMS: Readonly<Record<string, keyof typeof text.problems>> = {
  WEARABLE_FORMAT: 'format',
  CSV_NOT_TEXT: 'format',
  WEARABLE_INVALID: 'damaged',
  WEARABLE_UNIT: 'unit',
  WEARABLE_SEVERAL_PEOPLE: 'people',
  WEARABLE_TOO_LARGE: 'tooLarge',
  INPUT_UNREADABLE: 'unreadable',
  COLLECTION_REFUSED: 'refused',
  DEVICE_NO_CONSENT: 'stopped',
  DEVICE_STOLEN: 'stolen',
  DEVICE_LIMIT: 'tooManyDevices',
  DEVICE_CHART_FULL: 'full',
}

const detailsOf = (error: unknown): SteleError['details'] =>
  error instanceof SteleError ? error.details : {}

/** The error to show. It keeps its code, and one that is not about the import stays as it is. */
export function explained(error: unknown): unknown {
  const code = errorCode(error) ?? ''
  const { line, cause } = detailsOf(error)
  const problem =
    cause === 'password' || cause === 'several-exports'
      ? cause
      : (PROBLEMS[code] ?? (code.startsWith('CSV_') ? 'damaged' : undefined))
  if (problem === undefined) return error
  const hasPlace = typeof line === 'number' && (problem === 'damaged' || problem === 'unit')
  const message = hasPlace
    ? `${text.problems[problem]} ${text.atLine(line)}`
    : text.problems[problem]
  return Object.assign(new UserError(message), { code })
}

/** The option that would settle a file which can be read in two ways, and the cell that needs it. */
export function questionOf(
  error: unknown,
): { readonly option: Question; readonly value: string | undefined } | undefined {
  if (errorCode(error) !== 'WEARABLE_AMBIGUOUS') return undefined
  const { option, value } = detailsOf(error) as { option: Question; value?: string }
  return { option, value }
}
