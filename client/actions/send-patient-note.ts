/** Tells the grantee of a consent who the patient is, in a sealed note that stays off the ledger. */
import { toHex } from '../../primitives/bytes.ts'
import { encode } from '../../primitives/codec.ts'
import { NOTE_LIMITS, patientNote, sealNote } from '../../privacy/patient-note.ts'
import { provenAccount, signedOf } from '../charts/sources.ts'
import type { Client, SignedOptions } from '../create-client.ts'
import { clientError } from '../errors.ts'
import { invalidCall } from '../invalid.ts'
import { checkHolder } from '../wallet-holder.ts'
import type { Holder } from '../wallet-holder.ts'

const ATTEMPTS = 4

export interface PatientNoteInput {
  /** A consent that the signing account gave to `grantee`. */
  readonly consent: Uint8Array
  readonly grantee: Uint8Array
  readonly holder?: Holder | undefined
  /** The patient's accounts. A reader merges two only if the note of each names the other. */
  readonly accounts?: readonly Uint8Array[]
  /** For a consent that was written for a patient. Her institution must sign that note. */
  readonly patient?: Uint8Array | undefined
  /** Takes the place of `note_put`, for a representative who sends the note through her institution. */
  readonly relay?:
    | ((params: { note: string }) => Promise<{ stored: boolean; sequence: number }>)
    | undefined
}

/** Replaces an earlier note of the consent. Throws `NOTE_REFUSED` and `NOTE_TOO_FEW_COPIES`. */
export async function sendPatientNote(
  client: Client,
  { consent, grantee, holder, accounts = [], patient, relay }: PatientNoteInput,
  options: SignedOptions = {},
): Promise<void> {
  if (accounts.length > NOTE_LIMITS.accountsMax) {
    throw invalidCall('accounts', `must be at most ${NOTE_LIMITS.accountsMax}`)
  }
  const { name = '', birthDate = '' } = holder === undefined ? {} : checkHolder(holder)
  const content = { name, birthDate, accounts: [...accounts] }
  const signed = signedOf(options)
  const { id, signer } = client.signer(options.account)
  const account = patient ?? id
  // Proven, or the node could name a key of its own and read the note.
  const { sealKeys } = await provenAccount(client, grantee, signed)
  const keys = { signer, recipients: sealKeys.map(({ key }) => key) }
  for (let sequence = 1, n = 0; n < ATTEMPTS; n++) {
    const note = await sealNote(client.chain.id, { account, consent, sequence }, content, keys)
    const params = { note: toHex(encode(patientNote, note)) }
    const answer = await (relay?.(params) ?? client.callSigned('note_put', params, signed))
    if (answer.stored) return
    sequence = answer.sequence + 1
  }
  throw clientError('CLIENT_RESPONSE_INVALID', {
    retryable: true,
    details: { field: 'sequence', rule: 'must let a newer note replace the old one' },
  })
}
