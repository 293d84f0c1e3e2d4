/** The `text` of a ballot that also ends the delay of one key recovery. */
import { concatBytes, equalBytes, utf8Bytes } from '../bytes.ts'
import { sha256 } from '../hash.ts'
import { keyRecoveryBytes } from './charts/charts.ts'

/** It keeps anybody from passing an approval off as the hash of an explanation. */
const PREFIX = utf8Bytes('recovery')

export const recoveryApproval = (...recovery: Parameters<typeof keyRecoveryBytes>): Uint8Array =>
  concatBytes(PREFIX, sha256(keyRecoveryBytes(...recovery)).subarray(PREFIX.length))

export const isRecoveryApproval = (text: Uint8Array): boolean =>
  equalBytes(text.subarray(0, PREFIX.length), PREFIX)
