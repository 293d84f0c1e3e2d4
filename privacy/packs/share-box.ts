/**
 * A box carries the shares of a holder that was away. Other holders keep it and cannot open it.
 * Each entry's shares are sealed separately, so that a keeper can erase one entry.
 */
import { decryptOnce, encryptOnce } from '#cipher'
import { concatBytes, u32Bytes } from '../../primitives/bytes.ts'
import { dealing } from '../../primitives/calls/charts/charts.ts'
import { PACK_LIMITS } from '../../primitives/calls/charts/pack-labels.ts'
import { array, decode, encode, fixedBytes, optional, struct, u32 } from '../../primitives/codec.ts'
import type { Infer } from '../../primitives/codec.ts'
import { SteleError } from '../../primitives/error.ts'
import { hash } from '../../primitives/hash.ts'
import type { Random } from '../../primitives/ports.ts'
import { open, seal, sealPublicKey } from '../seal.ts'
import type { SealContext, SealKeyPair } from '../seal.ts'
import { fromSigningKey, fromSigningSeed } from '../x25519-keys.ts'
import { eraseShares, shareAt, shareSet } from './key-shares.ts'
import type { ShareSet } from './key-shares.ts'
import { ENTRY_KEY_BYTES } from './pack-format.ts'
import { sealedSetBytes } from './share-messages.ts'

const TAG_BYTES = 16
/** An encoded offer of a full pack's box stays below this. */
export const BOX_BYTES_MAX = 112 * 1024

export const shareBox = struct({
  node: u32,
  /** The holder's key when the box was sealed. A rotation of that key voids the box. */
  attestationKey: fixedBytes(32),
  header: sealedSetBytes,
  /** One for each slot of the dealing, in ascending order. Null once the entry is erased. */
  entries: array(optional(fixedBytes(2 * ENTRY_KEY_BYTES + TAG_BYTES)), { max: PACK_LIMITS.slots }),
})
export type ShareBox = Infer<typeof shareBox>

/** A box on its way to its keepers. `dealing` lists only them: the holders that have signed. */
export const boxOffer = struct({ pack: fixedBytes(32), dealing, box: shareBox })
export type BoxOffer = Infer<typeof boxOffer>

/** `hashes` has a leaf hash in place of each share, so the root survives any erasure. */
const boxHeader = struct({ secret: fixedBytes(32), hashes: shareSet })

/**
 * The X25519 form of a node's attestation key. The ledger has that key, so a custodian can seal to
 * a node that it has never reached. Check `canTakeBox` first.
 */
export const boxKeyOf = (attestationKey: Uint8Array): Uint8Array => fromSigningKey(attestationKey)!

/** The ledger accepts any 32 bytes as a node's key. One that no seed gives could open no box. */
export const canTakeBox = ({ attestationKey }: Pick<ShareBox, 'attestationKey'>): boolean =>
  fromSigningKey(attestationKey) !== undefined

export function boxKeys(attestationSeed: Uint8Array): SealKeyPair {
  const secretKey = fromSigningSeed(attestationSeed)
  return { secretKey, publicKey: sealPublicKey(secretKey) }
}

interface BoxPlace {
  readonly chain: Uint8Array
  readonly pack: Uint8Array
}

function contextOf({ chain, pack }: BoxPlace, node: number, readerKey: Uint8Array): SealContext {
  return { kind: 'share', chain, request: pack, record: pack, version: node, section: 3, readerKey }
}

const slotKey = (secret: Uint8Array, slot: number): Uint8Array =>
  hash('share-key', Uint8Array.of(2), secret, u32Bytes(slot))

export async function sealBox(
  chain: Uint8Array,
  { node, attestationKey }: Pick<ShareBox, 'node' | 'attestationKey'>,
  set: ShareSet,
  random: Pick<Random, 'bytes'>,
): Promise<ShareBox> {
  const secret = random.bytes(32)
  const key = boxKeyOf(attestationKey)
  const plaintext = encode(boxHeader, { secret, hashes: eraseShares(set, new Set()) })
  const header = await seal(key, contextOf({ chain, pack: set.pack }, node, key), plaintext)
  const entries = set.slots.map((slot, i) => {
    const shares = concatBytes(shareAt(set.descriptor.shares, i), shareAt(set.body.shares, i))
    return encryptOnce(slotKey(secret, slot), shares)
  })
  return { node, attestationKey, header, entries }
}

/** The box without the entries that the keeper has erased from its own set of the same dealing. */
export function eraseFromBox(box: ShareBox, own: Pick<ShareSet, 'slots' | 'erased'>): ShareBox {
  const erased = new Set(own.erased)
  const entries = own.slots.map((slot, i) => (erased.has(slot) ? null : (box.entries[i] ?? null)))
  return { ...box, entries }
}

/**
 * Anyone can seal a box, so compare the set's root with the ledger. Entries that the box lacks
 * count as erased. Throws `SEAL_OPEN_FAILED` or CODEC_*.
 */
export async function openBox(
  keys: SealKeyPair,
  place: BoxPlace,
  { node, header, entries }: ShareBox,
): Promise<ShareSet> {
  const context = contextOf(place, node, keys.publicKey)
  const { secret, hashes } = decode(boxHeader, await open(keys.secretKey, context, header))
  const opened = hashes.slots.map((slot, i) => {
    const entry = entries[i]
    return entry ? openEntry(slotKey(secret, slot), entry) : undefined
  })
  const restore = ({ seed, shares }: ShareSet['body'], half: number): ShareSet['body'] => {
    const items = opened.map((both, i) => (both ? shareAt(both, half) : shareAt(shares, i)))
    return { seed, shares: concatBytes(...items) }
  }
  return {
    ...hashes,
    erased: hashes.slots.filter((_, i) => opened[i] === undefined),
    descriptor: restore(hashes.descriptor, 0),
    body: restore(hashes.body, 1),
  }
}

function openEntry(key: Uint8Array, entry: Uint8Array): Uint8Array {
  try {
    return decryptOnce(key, entry)
  } catch (cause) {
    throw new SteleError({ code: 'SEAL_OPEN_FAILED', message: 'a box was altered', cause })
  }
}
