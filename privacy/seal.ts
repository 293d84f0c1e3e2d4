import { openBase, publicKeyOf, sealBase } from '#hpke'
import { equalBytes } from '../primitives/bytes.ts'
import { decode, encode, fixedBytes, oneOf, struct, u32 } from '../primitives/codec.ts'
import type { Infer } from '../primitives/codec.ts'
import { SteleError } from '../primitives/error.ts'
import type { Random } from '../primitives/ports.ts'
import { sectionKeySchema } from './section-format.ts'
import type { SectionKey } from './section-format.ts'
import { GCM_TAG_BYTES, requireLength } from './web-crypto.ts'

/** Sizes of sealed bytes; sealed = 32-byte encapsulated key ‖ ciphertext ‖ 16-byte tag. */
export const SEAL_LIMITS = { keyBytes: 32, encapsulatedBytes: 32, overheadBytes: 32 + GCM_TAG_BYTES, sealedBytesMax: 64 * 1024 } as const

/** An X25519 key pair (RFC 7748), 32 bytes each. */
export interface SealKeyPair {
  readonly publicKey: Uint8Array
  readonly secretKey: Uint8Array
  /** The pairs that this one has replaced. They still open old details and notes. */
  readonly earlier?: readonly SealKeyPair[]
}

/** The pair of `keys`, present or earlier, that one of `copies` is sealed to. Else the present one. */
export const pairFor = (keys: SealKeyPair, copies: readonly { readonly key: Uint8Array }[]): SealKeyPair =>
  keys.earlier?.find(({ publicKey }) => copies.some(({ key }) => equalBytes(key, publicKey))) ?? keys

/** A fresh key pair; readers draw one per request. */
export function createSealKeyPair(random: Pick<Random, 'bytes'>): SealKeyPair {
  const secretKey = random.bytes(SEAL_LIMITS.keyBytes)
  return { secretKey, publicKey: sealPublicKey(secretKey) }
}

export function sealPublicKey(secretKey: Uint8Array): Uint8Array {
  requireLength('SEAL_INPUT_INVALID', 'secretKey', secretKey, SEAL_LIMITS.keyBytes)
  return publicKeyOf(secretKey)
}

const sealInfo = struct({
  kind: oneOf('key', 'details', 'share', 'answer', 'note', 'tags', 'question', 'proposal'), chain: fixedBytes(32), request: fixedBytes(32), record: fixedBytes(32),
  version: u32, section: u32, readerKey: fixedBytes(32),
})
/** What sealed bytes are bound to: what they are, and for which request (transaction id), section and reader key (DESIGN §5.14). */
export type SealContext = Infer<typeof sealInfo>

/**
 * HPKE base mode (RFC 9180 §5.1.1), DHKEM(X25519, HKDF-SHA256), HKDF-SHA256, AES-256-GCM; the context is its `info`.
 * Returns enc ‖ ciphertext. `SEAL_INPUT_INVALID` for a public key that is not one (wrong length, small order) or too long a plaintext.
 */
export async function seal(publicKey: Uint8Array, context: SealContext, plaintext: Uint8Array, sealedBytesMax: number = SEAL_LIMITS.sealedBytesMax): Promise<Uint8Array> {
  requireLength('SEAL_INPUT_INVALID', 'publicKey', publicKey, SEAL_LIMITS.keyBytes)
  if (plaintext.length + SEAL_LIMITS.overheadBytes > sealedBytesMax) {
    throw new SteleError({ code: 'SEAL_INPUT_INVALID', message: 'too long to be sealed', details: { field: 'plaintext', length: plaintext.length } })
  }
  const sealed = await sealBase(publicKey, encode(sealInfo, context), plaintext)
  if (sealed === undefined) throw new SteleError({ code: 'SEAL_INPUT_INVALID', message: 'the public key cannot be sealed to', details: { field: 'publicKey' } })
  return sealed
}

/** Inverse of `seal`. `SEAL_OPEN_FAILED` for another key, another context, or any altered byte: HPKE does not tell which. */
export async function open(secretKey: Uint8Array, context: SealContext, sealed: Uint8Array, sealedBytesMax: number = SEAL_LIMITS.sealedBytesMax): Promise<Uint8Array> {
  requireLength('SEAL_INPUT_INVALID', 'secretKey', secretKey, SEAL_LIMITS.keyBytes)
  if (sealed.length < SEAL_LIMITS.overheadBytes || sealed.length > sealedBytesMax) {
    throw new SteleError({ code: 'SEAL_OPEN_FAILED', message: 'no sealed bytes have this length', details: { length: sealed.length } })
  }
  const plaintext = await openBase(secretKey, encode(sealInfo, context), sealed)
  if (plaintext === undefined) throw new SteleError({ code: 'SEAL_OPEN_FAILED', message: 'the sealed bytes do not open' })
  return plaintext
}

/** Which release a section key is sealed for. */
export type KeyContext = Omit<SealContext, 'kind'>

/** Seals a section's key to the one-time reader key named in `context`. 176 bytes, whatever the section. */
export async function sealSectionKey(context: KeyContext, key: SectionKey): Promise<Uint8Array> {
  return seal(context.readerKey, { ...context, kind: 'key' }, encode(sectionKeySchema, key))
}

/** Inverse of `sealSectionKey` under the reader's one-time secret key. */
export async function openSectionKey(readerSecretKey: Uint8Array, context: KeyContext, sealed: Uint8Array): Promise<SectionKey> {
  return decode(sectionKeySchema, await open(readerSecretKey, { ...context, kind: 'key' }, sealed))
}
