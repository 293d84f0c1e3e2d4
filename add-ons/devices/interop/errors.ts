/** Codes of add-ons/devices/interop/. Code → what it means; what to do next. */
import { SteleError } from '../../../primitives/error.ts'

export const WEARABLE_ERRORS = {
  WEARABLE_FORMAT:
    'The file is not Open mHealth JSON, or an export of Apple Health, Fitbit, LibreView or Dexcom Clarity. See docs/add-ons/devices.md#wearable-formats.',
  WEARABLE_INVALID:
    'The file is damaged, or a value breaks the rules of its format. Correct the line that the details name, or export the file again.',
  WEARABLE_UNIT:
    'A value has a unit that Stele cannot convert to the unit of its measure. Export it in a common unit.',
  WEARABLE_AMBIGUOUS:
    'The file can be read in more than one way. Give the option that the message names.',
  WEARABLE_SEVERAL_PEOPLE: 'The data points are about several people. Split the file by user_id.',
  WEARABLE_TOO_LARGE:
    'The file exceeds a limit that the details name. Split the file, or unpack the archive and give the file with the data.',
  WEARABLE_SCHEMAS:
    'A JSON schema is missing or unusable. Give --schemas once for each folder: Open mHealth schemas also refer to the IEEE 1752 schemas.',
  WEARABLE_TIME_ZONE: 'The time zone is unknown. Give an IANA name, such as Europe/Berlin.',
} as const

export function wearableError(
  code: keyof typeof WEARABLE_ERRORS,
  message: string,
  details: Readonly<Record<string, unknown>> = {},
): SteleError {
  return new SteleError({ code, message, details })
}
