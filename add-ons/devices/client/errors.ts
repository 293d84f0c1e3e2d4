/** Codes of wearables and home devices. Code → what it means; what to do next. */
import { SteleError } from '../../../primitives/error.ts'

export const DEVICE_ERRORS = {
  DEVICE_UNKNOWN:
    'No such device is registered at this institution, or the batch is not signed with its key. Register the key, and check the signed bytes against docs/add-ons/devices.md.',
  DEVICE_KEY_INVALID: 'A device key is 32 bytes of Ed25519 key, written as 64 hex digits.',
  DEVICE_KEY_TAKEN: 'Another patient has registered this key. Give the device a new key.',
  DEVICE_NO_CONSENT:
    'The patient has no live consent for this device to add data. They can register it again.',
  DEVICE_STOLEN: 'The device was reported stolen, which is permanent. It needs a new key.',
  DEVICE_POINT_INVALID:
    'Nothing of the batch was kept. The details list the faulty points by index; send it without them.',
  DEVICE_SPOOL_FULL:
    "Too much of this patient's data is waiting to be stored. Keep the batch, and send it again later.",
  DEVICE_CHART_FULL:
    'The room left in the chart is reserved for clinical records. Protocol 3 lifts the limit; see `stele member upgrade`.',
  DEVICE_LIMIT: 'The patient has as many devices or alert rules as are allowed.',
  DEVICE_CARER_NO_CONSENT:
    'No live consent lets this carer read the class `device`. Grant one, and set the alert again.',
  DEVICE_SERIES_INVALID: 'A stored series of points cannot be decoded.',
  DEVICE_POINT_UNKNOWN: 'No readable point of this measure starts at that time.',
  DEVICE_PROOF_INVALID: 'The proof is malformed, or the device did not sign this point.',
} as const

export type DeviceErrorCode = keyof typeof DEVICE_ERRORS

export const deviceError = (code: DeviceErrorCode, message: string, cause?: unknown): SteleError =>
  new SteleError({ code, message, cause })
