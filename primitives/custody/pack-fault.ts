/** The errors that concern single packs, and leave the rest of a chart readable. */
import { SteleError } from '../error.ts'

/** The code of a record that does not open, and whose loss its custodian has accepted. */
export const RECORD_LOST = 'CLIENT_RECORD_LOST'

const CODES: ReadonlySet<string> = new Set([
  'CLIENT_SHARES_TOO_FEW',
  'CLIENT_CHUNK_UNAVAILABLE',
  'PACK_DAMAGED',
  'VAULT_DAMAGED',
  'VAULT_NOT_FOUND',
  'VAULT_UNAVAILABLE',
  RECORD_LOST,
])

export const isPackFault = (error: unknown): error is SteleError =>
  error instanceof SteleError && CODES.has(error.code)
