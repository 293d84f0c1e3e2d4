/** The note of an emergency's review, which the reviewing institution's gateway keeps (ADR 0221). */
import { toHex } from '../../primitives/bytes.ts'
import type { Client, SignedOptions } from '../create-client.ts'
import { callPortalSigned, type PortalAddress } from '../gateway/call.ts'

/** The most characters in the note of a review. */
export const REVIEW_NOTE_LENGTH_MAX = 2000

export interface ReviewNote {
  readonly text: string
  /** The reviewer's account, in hex. */
  readonly author: string
  /** When the gateway stored it. */
  readonly timeMs: number
}

/**
 * Adds a note to the signer's own review of an emergency, at her institution's gateway. Call it after
 * `reviewEmergency`. It is safe to repeat, but another text throws `GATEWAY_REVIEW_NOTE_EXISTS`.
 */
export function addReviewNote(
  client: Client,
  at: PortalAddress,
  { emergency, text }: { readonly emergency: Uint8Array; readonly text: string },
  options: SignedOptions = {},
): Promise<ReviewNote> {
  const params = { emergency: toHex(emergency), text: text.toWellFormed() }
  return callPortalSigned(client, at, 'review_addNote', params, options)
}

/**
 * Reads the note of this institution's review of an emergency, or null if it has none. Throws
 * `GATEWAY_FORBIDDEN` unless the signer is its officer, may review that emergency, and is not refused.
 */
export async function getReviewNote(
  client: Client,
  at: PortalAddress,
  emergency: Uint8Array,
  options: SignedOptions = {},
): Promise<ReviewNote | null> {
  const params = { emergency: toHex(emergency) }
  type Answer = { readonly note: ReviewNote | null }
  return (await callPortalSigned<Answer>(client, at, 'review_note', params, options)).note
}
