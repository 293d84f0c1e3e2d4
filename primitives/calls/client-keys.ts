/** What the ledger records when a gateway's client gets a new key, secret or key address. */
import { concatBytes } from '../bytes.ts'
import { array, u64 } from '../codec.ts'

export const NEW_KEYS_MAX = 256

/** The block times of an account's reports, oldest first. A full list keeps its first and newest. */
export const newClientKeysRow = array(u64, { max: NEW_KEYS_MAX })

export const newClientKeysKey = (account: Uint8Array): Uint8Array =>
  concatBytes(Uint8Array.of(2, 51), account)
