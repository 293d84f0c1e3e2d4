/** What a patient, the person whom she invites to help her, and her hospitals' gateways share. */
import { fromHex, toHex, utf8Bytes } from '../../../primitives/bytes.ts'
import { hmacSha256 } from '../../../primitives/hmac.ts'
import type { PublicKeys } from '../../family/fingerprint.ts'

export const HELPER_ROLES = ['contact', 'representative'] as const
export type HelperRole = (typeof HELPER_ROLES)[number]

/** The terms are padded, so that their size does not count her hospitals. */
export const HELPER_LIMITS = { days: 7, invitationsMax: 30, termsBytes: 4096 } as const

const CODE_DIGITS = 12

export interface InvitationStatus {
  readonly role: HelperRole
  /** Told only to the sender of the answer, once the patient has typed his code. */
  readonly admitted?: {
    readonly account: string
    readonly patient: string
    readonly isFinished: boolean
  }
}

const derive = (token: string, use: string): string =>
  toHex(hmacSha256(utf8Bytes(token), utf8Bytes(`stele/helper/v1/${use}`)))

/** Each of the link's hospitals gets an unrelated id, so that two cannot link her accounts by it. */
export const invitationId = (token: string, position: number): string =>
  derive(token, `id/${position}`)

/** An answer is, in hex, the helper's account at that hospital, or else the two keys of a new one. */
export function keysInAnswer(answer: string): PublicKeys | undefined {
  const bytes = fromHex(answer)
  return bytes.length === 32 ? undefined : { signKey: bytes.slice(0, 33), sealKey: bytes.slice(33) }
}

/** It covers every answer. No gateway knows the token, so none can find other keys with this code. */
export function helperCode(token: string, answers: readonly string[]): string {
  const number = BigInt(`0x${derive(token, `code/${answers.join()}`)}`) % 10n ** BigInt(CODE_DIGITS)
  return String(number).padStart(CODE_DIGITS, '0').match(/\d{4}/g)!.join('-')
}
