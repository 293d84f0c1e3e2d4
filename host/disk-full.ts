/** Recognises a full disk, whichever process has met it. */
import { errorCode, SteleError } from '../primitives/error.ts'

export const DISK_FULL_CODES: readonly unknown[] = ['VAULT_DISK_FULL', 'ENOSPC', 'EDQUOT']

/** The custodian's refusals carry their cause in `details.code`. */
export const isDiskFull = (error: unknown): boolean =>
  DISK_FULL_CODES.includes(errorCode(error)) ||
  (error instanceof SteleError && DISK_FULL_CODES.includes(error.details['code']))
