/**
 * The note that tells a grantee a patient's name and accounts (docs/reference/spec/packs.md). Each account
 * sends its own. All have the same size, and share no bytes that a node could compare.
 */
import { concatBytes, equalBytes } from '../primitives/bytes.ts'
import { KEYS_PER_ROLE_MAX } from '../primitives/calls/identity.ts'
import type { Account } from '../primitives/calls/identity.ts'
import { array, decode, encode, fixedBytes, struct, text, u32 } from '../primitives/codec.ts'
import type { Infer } from '../primitives/codec.ts'
import { domainBytes } from '../primitives/hash.ts'
import { ed25519KeyId, verify } from '../primitives/signature.ts'
import type { Signer } from '../primitives/signature.ts'
import { open, pairFor, seal, SEAL_LIMITS } from './seal.ts'
import type { SealContext, SealKeyPair } from './seal.ts'

export const NOTE_LIMITS = { nameMax: 100, accountsMax: 32 } as const
/** Two bytes of length, the content, then zeros. */
const PADDED_BYTES = 1600

export const NOTE_COPY_BYTES = PADDED_BYTES + SEAL_LIMITS.overheadBytes

const id = fixedBytes(32)

const noteContent = struct({
  /** Empty if the patient gave none. So is `birthDate`. */
  name: text({ max: 4 * NOTE_LIMITS.nameMax }),
  birthDate: text({ max: 10, pattern: /^[\d-]*$/ }),
  /** The accounts that the sender says are the same person. */
  accounts: array(id, { max: NOTE_LIMITS.accountsMax }),
})
export type NoteContent = Infer<typeof noteContent>

const noteBody = struct({
  account: id,
  consent: id,
  /** A note replaces those of its consent that have a lower number. */
  sequence: u32,
  /** One copy for each encryption key of the grantee. */
  copies: array(struct({ key: id, sealed: fixedBytes(NOTE_COPY_BYTES) }), {
    min: 1,
    max: KEYS_PER_ROLE_MAX,
  }),
})
type NoteBody = Infer<typeof noteBody>

export const patientNote = struct({ body: noteBody, signer: id, signature: fixedBytes(64) })
export type PatientNote = Infer<typeof patientNote>

type NotePlace = Omit<NoteBody, 'copies'>

const contextOf = (chain: Uint8Array, place: NotePlace, readerKey: Uint8Array): SealContext => ({
  kind: 'note',
  chain,
  request: place.consent,
  record: place.account,
  version: place.sequence,
  section: 0,
  readerKey,
})

const signedBytes = (chain: Uint8Array, body: NoteBody): Uint8Array =>
  domainBytes('patient-note', chain, encode(noteBody, body))

/** `signer` is a key of `place.account`. */
export async function sealNote(
  chain: Uint8Array,
  place: NotePlace,
  content: NoteContent,
  { signer, recipients }: { readonly signer: Signer; readonly recipients: readonly Uint8Array[] },
): Promise<PatientNote> {
  const bytes = encode(noteContent, content)
  const length = Uint8Array.of(bytes.length >> 8, bytes.length & 0xff)
  const padded = concatBytes(length, bytes, new Uint8Array(PADDED_BYTES - 2 - bytes.length))
  const copies = await Promise.all(
    recipients.map(async (key) => ({
      key,
      sealed: await seal(key, contextOf(chain, place, key), padded),
    })),
  )
  return signNote(chain, { ...place, copies }, signer)
}

export function signNote(chain: Uint8Array, body: NoteBody, signer: Signer): PatientNote {
  return { body, signer: signer.publicKey, signature: signer.sign(signedBytes(chain, body)) }
}

export const hasSignKey = ({ signKeys }: Pick<Account, 'signKeys'>, key: Uint8Array): boolean =>
  signKeys.some((each) => equalBytes(each.key, ed25519KeyId(key)))

/** `account` is the ledger's row of the account that the note names as its sender. */
export function isNoteSigned(
  chain: Uint8Array,
  { body, signer, signature }: PatientNote,
  account: Pick<Account, 'signKeys'>,
): boolean {
  return hasSignKey(account, signer) && verify(signer, signedBytes(chain, body), signature)
}

/** Undefined if the note is not sealed to these keys. Throws `SEAL_OPEN_FAILED` and CODEC_*. */
export async function openNote(
  chain: Uint8Array,
  { body }: PatientNote,
  keys: SealKeyPair,
): Promise<NoteContent | undefined> {
  const { publicKey, secretKey } = pairFor(keys, body.copies)
  const copy = body.copies.find(({ key }) => equalBytes(key, publicKey))
  if (copy === undefined) return undefined
  const padded = await open(secretKey, contextOf(chain, body, publicKey), copy.sealed)
  return decode(noteContent, padded.subarray(2, 2 + ((padded[0]! << 8) | padded[1]!)))
}
