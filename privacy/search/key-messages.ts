/** How the shares of an institution's search keys travel from its custodian to a holder. */
import { bytesToNumberLE } from '@noble/curves/utils.js'
import { concatBytes, equalBytes, toHex, u32Bytes } from '../../primitives/bytes.ts'
import { HOLDERS_MAX } from '../../primitives/calls/charts/charts.ts'
import { SEARCH_FIELDS } from '../../primitives/calls/policy.ts'
import { INDEX_FIELDS, keyReceiptBytes } from '../../primitives/calls/search.ts'
import type { KeyDealing } from '../../primitives/calls/search.ts'
import { array, bytes, decode, encode, fixedBytes, struct, u32 } from '../../primitives/codec.ts'
import type { Infer } from '../../primitives/codec.ts'
import { sha256 } from '../../primitives/hash.ts'
import { open, seal } from '../seal.ts'
import type { SealContext, SealKeyPair } from '../seal.ts'
import { isNonZeroScalar, reduce, scalarBytes } from './scalar.ts'
import type { Group } from './group.ts'
import { publicShare } from './oprf.ts'

export const sealedKeyShares = bytes({ max: 512 })

/** The shares of the voters that were away from a dealing, each sealed to its `boxKeyOf`. */
export const keyBoxes = array(struct({ node: u32, sealed: sealedKeyShares }), { max: HOLDERS_MAX })
export type KeyBoxes = Infer<typeof keyBoxes>

/** Identifies the nodes that get shares in a dealing, and their keys. */
export function digestRecipients(
  recipients: readonly { readonly node: number; readonly attestationKey: Uint8Array }[],
): string {
  const parts = recipients.flatMap(({ node, attestationKey }) => [u32Bytes(node), attestationKey])
  return toHex(sha256(concatBytes(...parts)))
}

const scalars = array(fixedBytes(32), { min: SEARCH_FIELDS.length, max: INDEX_FIELDS.length })

/** One scalar for each field. */
export const encodeScalars = (values: readonly bigint[]): Uint8Array =>
  encode(
    scalars,
    values.map((value) => scalarBytes(value)),
  )

export const decodeScalars = (data: Uint8Array): bigint[] =>
  decode(scalars, data).map((each) => reduce(bytesToNumberLE(each)))

export interface KeyPlace {
  readonly chain: Uint8Array
  readonly member: number
  readonly dealing: KeyDealing
}

function contextOf({ chain, member, dealing }: KeyPlace, readerKey: Uint8Array): SealContext {
  const id = sha256(keyReceiptBytes(chain, member, dealing))
  const version = dealing.number
  return { kind: 'share', chain, request: id, record: id, version, section: 2, readerKey }
}

export const sealKeyShares = (
  holderKey: Uint8Array,
  place: KeyPlace,
  shares: readonly bigint[],
): Promise<Uint8Array> => seal(holderKey, contextOf(place, holderKey), encodeScalars(shares))

/** Throws `SEAL_OPEN_FAILED` or CODEC_*. */
export async function openKeyShares(
  keys: SealKeyPair,
  place: KeyPlace,
  sealed: Uint8Array,
): Promise<bigint[]> {
  return decodeScalars(await open(keys.secretKey, contextOf(place, keys.publicKey), sealed))
}

/** Feldman's check. Throws `SEARCH_POINT_INVALID` for a malformed commitment. */
export function areSharesOf(
  group: Group,
  { threshold, commitments }: KeyDealing,
  node: number,
  shares: readonly bigint[],
): boolean {
  return (
    shares.length === commitments.length &&
    commitments.every(
      (list, i) =>
        list.length === threshold &&
        isNonZeroScalar(shares[i]!) &&
        equalBytes(group.base(shares[i]!), publicShare(group, list, node)),
    )
  )
}
