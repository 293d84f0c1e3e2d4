/** How shares travel: sealed from the custodian to each holder, and from each holder to a reader. */
import { u32Bytes } from '../../primitives/bytes.ts'
import { PAGE_LIMITS, WHOLE_CHART } from '../../primitives/calls/charts/chart-requests.ts'
import { ROUND_ITEMS_MAX } from '../../primitives/calls/charts/charts.ts'
import {
  array,
  boolean,
  bytes,
  decode,
  encode,
  fixedBytes,
  optional,
  struct,
  u32,
} from '../../primitives/codec.ts'
import type { Infer } from '../../primitives/codec.ts'
import { domainBytes, hash, sha256 } from '../../primitives/hash.ts'
import { open, seal, SEAL_LIMITS, sealPublicKey } from '../seal.ts'
import type { SealContext, SealKeyPair } from '../seal.ts'
import { releasedShares, shareSet } from './key-shares.ts'
import type { ReleasedShares, ShareSet } from './key-shares.ts'

/** A full page of shares with their proofs takes less than half of this. */
export const SEALED_RELEASE_BYTES_MAX = 1024 * 1024

export const sealedSetBytes = bytes({ max: SEAL_LIMITS.sealedBytesMax })

/** The keys to which a node's shares are sealed. They follow from its attestation key. */
export function holderKeys(attestationSeed: Uint8Array): SealKeyPair {
  const secretKey = hash('share-key', Uint8Array.of(0), attestationSeed)
  return { secretKey, publicKey: sealPublicKey(secretKey) }
}

/** The key under which a node stores its shares. */
export const shareStoreKey = (attestationSeed: Uint8Array): Uint8Array =>
  hash('share-key', Uint8Array.of(1), attestationSeed)

/** A node announces its sealing key by signing these bytes with its attestation key. */
export const holderKeyBytes = (chain: Uint8Array, node: number, key: Uint8Array): Uint8Array =>
  domainBytes('holder-key', chain, u32Bytes(node), key)

interface DealingPlace {
  readonly chain: Uint8Array
  readonly pack: Uint8Array
  readonly number: number
}

function dealingContext({ chain, pack, number }: DealingPlace, readerKey: Uint8Array): SealContext {
  return {
    kind: 'share',
    chain,
    request: pack,
    record: pack,
    version: number,
    section: 1,
    readerKey,
  }
}

export function sealShareSet(
  chain: Uint8Array,
  holderKey: Uint8Array,
  set: ShareSet,
): Promise<Uint8Array> {
  return seal(holderKey, dealingContext({ ...set, chain }, holderKey), encode(shareSet, set))
}

/** Throws `SEAL_OPEN_FAILED` or CODEC_*. */
export async function openShareSet(
  keys: SealKeyPair,
  place: DealingPlace,
  sealed: Uint8Array,
): Promise<ShareSet> {
  return decode(shareSet, await open(keys.secretKey, dealingContext(place, keys.publicKey), sealed))
}

export const SEALED_ROUND_BYTES_MAX = 1024 * 1024
const roundSets = array(shareSet, { min: 1, max: ROUND_ITEMS_MAX })

/** Each set names its own pack. No single pack has a dealing with the number 0. */
const roundContext = (chain: Uint8Array, holderKey: Uint8Array): SealContext =>
  dealingContext({ chain, pack: WHOLE_CHART, number: 0 }, holderKey)

/** Seals one holder's shares of all the packs of a round. */
export function sealRound(
  chain: Uint8Array,
  holderKey: Uint8Array,
  sets: ShareSet[],
): Promise<Uint8Array> {
  const context = roundContext(chain, holderKey)
  return seal(holderKey, context, encode(roundSets, sets), SEALED_ROUND_BYTES_MAX)
}

/** Throws `SEAL_OPEN_FAILED` or CODEC_*. */
export async function openRound(
  keys: SealKeyPair,
  chain: Uint8Array,
  sealed: Uint8Array,
): Promise<ShareSet[]> {
  const context = roundContext(chain, keys.publicKey)
  return decode(roundSets, await open(keys.secretKey, context, sealed, SEALED_ROUND_BYTES_MAX))
}

/** One item for each pack of the decision; null where the holder has no shares. */
const release = array(optional(releasedShares), { max: PAGE_LIMITS.packsMax })

/** A holder's answer to a permit. `held` tells the collecting node which packs it covers. */
export const shareAnswer = struct({
  node: u32,
  held: array(boolean, { max: PAGE_LIMITS.packsMax }),
  sealed: bytes({ max: SEALED_RELEASE_BYTES_MAX }),
  signature: fixedBytes(64),
})
export type ShareAnswer = Infer<typeof shareAnswer>

export interface ReleasePlace {
  readonly chain: Uint8Array
  readonly request: Uint8Array
  readonly readerKey: Uint8Array
  readonly node: number
}

function releaseContext({ chain, request, readerKey, node }: ReleasePlace): SealContext {
  return {
    kind: 'share',
    chain,
    request,
    record: WHOLE_CHART,
    version: node,
    section: 0,
    readerKey,
  }
}

export function sealRelease(
  place: ReleasePlace,
  packs: (ReleasedShares | null)[],
): Promise<Uint8Array> {
  return seal(
    place.readerKey,
    releaseContext(place),
    encode(release, packs),
    SEALED_RELEASE_BYTES_MAX,
  )
}

/** Throws `SEAL_OPEN_FAILED` or CODEC_*. */
export async function openRelease(
  secretKey: Uint8Array,
  place: ReleasePlace,
  sealed: Uint8Array,
): Promise<(ReleasedShares | null)[]> {
  return decode(
    release,
    await open(secretKey, releaseContext(place), sealed, SEALED_RELEASE_BYTES_MAX),
  )
}

/** A holder signs what it releases, so that a wrong share names its sender. */
export function shareAnswerBytes(
  { chain, request, node }: ReleasePlace,
  sealed: Uint8Array,
): Uint8Array {
  return domainBytes('share-release', chain, request, u32Bytes(node), sha256(sealed))
}
