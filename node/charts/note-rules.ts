/** When a node may keep a patient's note. The ledger alone decides, so deleting needs no message. */
import { custodianMember } from '../../contracts/charts/read.ts'
import { heads } from '../../contracts/charts/tables.ts'
import { directives } from '../../contracts/consent/directives.ts'
import { consents } from '../../contracts/consent/tables.ts'
import { readAccount } from '../../contracts/index.ts'
import type { Reader } from '../../contracts/index.ts'
import { members } from '../../contracts/membership/tables.ts'
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import { soleGrantee } from '../../primitives/calls/directives/directive-grantee.ts'
import { hasSignKey } from '../../privacy/patient-note.ts'
import type { NoteHead } from './note-index.ts'
import { recorders } from '../../contracts/consent/paper/tables.ts'

/** What a note of a consent without an end gives as its end: the end of the year 9999. */
const LATEST_MS = BigInt(Date.UTC(10_000, 0))

export interface Standing {
  readonly grantee: string
  readonly from: bigint
  readonly until: bigint
}

type Place = Pick<NoteHead, 'account' | 'consent' | 'sequence'>

/** Whether the note holds the meanings of an account's refusals. It names the account as its consent. */
export const isOfMeanings = ({ account, consent }: Place): boolean => equalBytes(account, consent)

/** The account of the institution that keeps a patient's chart. Undefined for any other account. */
export function keeperOf(reader: Reader, patient: Uint8Array): Uint8Array | undefined {
  const row = readAccount(reader, patient)
  if (row?.kind !== 'patient') return undefined
  return reader.get(members, custodianMember(reader, row.member))?.account
}

/**
 * Who must have signed. Her institution signs the meanings with number 0, so it cannot replace hers.
 * It may also sign the note of a directive that somebody else wrote for her.
 */
export function senderOf(
  reader: Reader,
  head: Place & Pick<NoteHead, 'signer'>,
): Uint8Array | undefined {
  const { account, consent, sequence, signer } = head
  if (isOfMeanings(head)) return sequence === 0 ? keeperOf(reader, account) : account
  const patient = readAccount(reader, account)
  if (patient === undefined || hasSignKey(patient, signer)) return account
  if (reader.get(recorders, consent) !== undefined) return keeperOf(reader, account)
  const author = reader.get(directives, consent)?.author ?? account
  return equalBytes(author, account) ? account : keeperOf(reader, account)
}

/**
 * Undefined unless the consent is the sender's, is for one account, and has not ended. A note also
 * goes with an erasure of the patient, and with the key that signed it. A note of meanings has no
 * grantee, and outlasts the erasure.
 */
export function standingOf(
  reader: Reader,
  head: Place & Pick<NoteHead, 'signer'>,
  nowMs: number,
): Standing | undefined {
  const { account, consent, signer } = head
  if (isOfMeanings(head)) {
    if (keeperOf(reader, account) === undefined) return undefined
    const sender = readAccount(reader, senderOf(reader, head)!)!
    return hasSignKey(sender, signer) ? { grantee: 'none', from: 0n, until: LATEST_MS } : undefined
  }
  const found = liveConsent(reader, account, consent)
  if (found === undefined || found.until <= BigInt(nowMs)) return undefined
  if (reader.get(heads, account)?.erased === true) return undefined
  return hasSignKey(readAccount(reader, senderOf(reader, head)!)!, signer) ? found : undefined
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
