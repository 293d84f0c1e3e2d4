/** When a node may keep a patient's note. The ledger alone decides, so deleting needs no message. */
import { heads } from '../../contracts/charts/tables.ts'
import { directives } from '../../contracts/consent/directives.ts'
import { consents } from '../../contracts/consent/tables.ts'
import { readAccount } from '../../contracts/index.ts'
import type { Reader } from '../../contracts/index.ts'
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import { soleGrantee } from '../../primitives/calls/directive-grantee.ts'
import { hasSignKey } from '../../privacy/patient-note.ts'
import type { NoteHead } from './note-index.ts'

/** What a note of a consent without an end gives as its end: the end of the year 9999. */
const LATEST_MS = BigInt(Date.UTC(10_000, 0))

export interface Standing {
  readonly grantee: string
  readonly from: bigint
  readonly until: bigint
}

/**
 * Undefined unless the consent is the sender's, is for one account, and has not ended. A note also
 * goes with an erasure of the patient, and with the key that signed it.
 */
export function standingOf(
  reader: Reader,
  { account, consent, signer }: Pick<NoteHead, 'account' | 'consent' | 'signer'>,
  nowMs: number,
): Standing | undefined {
  const found = liveConsent(reader, account, consent)
  if (found === undefined || found.until <= BigInt(nowMs)) return undefined
  if (reader.get(heads, account)?.erased === true) return undefined
  return hasSignKey(readAccount(reader, account)!, signer) ? found : undefined
}

function liveConsent(reader: Reader, patient: Uint8Array, id: Uint8Array): Standing | undefined {
  const found = reader.get(consents, id) ?? reader.get(directives, id)
  if (found?.state !== 'live' || !equalBytes(found.patient, patient)) return undefined
  const { terms } = found
  if ('grantee' in terms) {
    const { grantee, from, until } = terms
    return grantee.kind === 'account' ? { grantee: toHex(grantee.value), from, until } : undefined
  }
  const grantee = soleGrantee(terms)
  const { from, until } = terms.rules[0]!
  return grantee && { grantee: toHex(grantee), from, until: until < LATEST_MS ? until : LATEST_MS }
}
