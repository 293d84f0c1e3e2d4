/**
 * Splits the keys of a pack by Shamir's scheme, and joins them again. A root on the ledger commits
 * to each holder's shares, so a reader can check every share by itself. The hashes need no salt,
 * because a share has 256 bits of entropy.
 */
import { concatBytes, equalBytes, u32Bytes } from '../../primitives/bytes.ts'
import type { EntryPart } from '../../primitives/calls/charts/chart-requests.ts'
import type { Dealing } from '../../primitives/calls/charts/charts.ts'
import { ascendBelow, PACK_LIMITS } from '../../primitives/calls/charts/pack-labels.ts'
import { array, bytes, fixedBytes, struct, u32, where } from '../../primitives/codec.ts'
import type { Infer } from '../../primitives/codec.ts'
import { hash } from '../../primitives/hash.ts'
import type { Random } from '../../primitives/ports.ts'
import { descriptorKeyOf, ENTRY_KEY_BYTES } from './pack-format.ts'
import { combine, split } from './shamir.ts'
import { PROOF_BYTES_MAX, rootOfProof, slotTree } from './slot-tree.ts'
import type { SlotTree } from './slot-tree.ts'

const shareBytes = bytes({ max: PACK_LIMITS.slots * ENTRY_KEY_BYTES })
const slotList = array(u32, { max: PACK_LIMITS.slots })
const partShares = struct({ seed: fixedBytes(32), shares: shareBytes })

/** One holder's shares of one dealing: 32 bytes for each slot and part. `x` is its coordinate. */
export const shareSet = where(
  struct({
    pack: fixedBytes(32),
    number: u32,
    threshold: u32,
    x: u32,
    slots: slotList,
    /** For these slots, the leaf hash has replaced the share. */
    erased: slotList,
    descriptor: partShares,
    body: partShares,
  }),
  ({ slots, descriptor, body }) =>
    slots.length > 0 &&
    ascendBelow(slots, PACK_LIMITS.slots) &&
    [descriptor, body].every(({ shares }) => shares.length === slots.length * ENTRY_KEY_BYTES),
  'must have ascending slots, and one share for each slot and part',
)
export type ShareSet = Infer<typeof shareSet>

/** A holder's shares of some slots, with their proof and the root of the other part. */
export const releasedShares = struct({
  x: u32,
  shares: shareBytes,
  proof: bytes({ max: PROOF_BYTES_MAX }),
  otherRoot: fixedBytes(32),
})
export type ReleasedShares = Infer<typeof releasedShares>

type DealingName = Pick<ShareSet, 'pack' | 'number' | 'threshold'>

export const shareAt = (all: Uint8Array, i: number): Uint8Array =>
  all.subarray(i * ENTRY_KEY_BYTES, (i + 1) * ENTRY_KEY_BYTES)

const leafOf = (slot: number, share: Uint8Array): Uint8Array => hash('share', u32Bytes(slot), share)

function treeOf(set: ShareSet, part: EntryPart): SlotTree {
  const { seed, shares } = set[part]
  const erased = new Set(set.erased)
  const leaves = set.slots.map((slot, i) =>
    erased.has(slot) ? shareAt(shares, i) : leafOf(slot, shareAt(shares, i)),
  )
  return slotTree(seed, set.slots, leaves)
}

function joinRoots(
  name: DealingName,
  x: number,
  descriptor: Uint8Array,
  body: Uint8Array,
): Uint8Array {
  const numbers = [name.number, name.threshold, x].map(u32Bytes)
  return hash('share-root', name.pack, ...numbers, descriptor, body)
}

/** The roots of a set's two trees. Keep them: a release needs the one of the other part. */
export type PartRoots = Readonly<Record<EntryPart, Uint8Array>>

export function rootsOf(set: ShareSet): PartRoots & { readonly root: Uint8Array } {
  const descriptor = treeOf(set, 'descriptor').root
  const body = treeOf(set, 'body').root
  return { descriptor, body, root: joinRoots(set, set.x, descriptor, body) }
}

/** Makes one set for each of `holders` holders. `keys` ascend by slot. */
export async function splitKeys(
  name: DealingName,
  keys: readonly { readonly slot: number; readonly key: Uint8Array }[],
  holders: number,
  random: Pick<Random, 'bytes'>,
): Promise<ShareSet[]> {
  const secret = concatBytes(
    ...keys.map(({ key }) => descriptorKeyOf(key)),
    ...keys.map(({ key }) => key),
  )
  const half = secret.length / 2
  return split(secret, holders, name.threshold, random).map(({ x, shares }) => ({
    pack: name.pack,
    number: name.number,
    threshold: name.threshold,
    x,
    slots: keys.map(({ slot }) => slot),
    erased: [],
    descriptor: { seed: random.bytes(32), shares: shares.subarray(0, half) },
    body: { seed: random.bytes(32), shares: shares.subarray(half) },
  }))
}

/** The set with only the shares of the `kept` slots. Its root stays the same. */
export function eraseShares(set: ShareSet, kept: ReadonlySet<number>): ShareSet {
  const already = new Set(set.erased)
  const without = ({ seed, shares }: ShareSet[EntryPart]): ShareSet[EntryPart] => {
    const stays = (slot: number): boolean => kept.has(slot) || already.has(slot)
    const items = set.slots.map((slot, i) =>
      stays(slot) ? shareAt(shares, i) : leafOf(slot, shareAt(shares, i)),
    )
    return { seed, shares: concatBytes(...items) }
  }
  const erased = set.slots.filter((slot) => already.has(slot) || !kept.has(slot))
  return { ...set, erased, descriptor: without(set.descriptor), body: without(set.body) }
}

/** Undefined if the set lacks a share of one of the slots. */
export function releaseShares(
  set: ShareSet,
  roots: PartRoots,
  part: EntryPart,
  slots: readonly number[],
): ReleasedShares | undefined {
  const positions = new Map(set.slots.map((slot, i) => [slot, i]))
  for (const slot of set.erased) positions.delete(slot)
  if (!slots.every((slot) => positions.has(slot))) return undefined
  return {
    x: set.x,
    shares: concatBytes(...slots.map((slot) => shareAt(set[part].shares, positions.get(slot)!))),
    proof: treeOf(set, part).prove(slots),
    otherRoot: roots[part === 'body' ? 'descriptor' : 'body'],
  }
}

/** Whether these are the shares that the dealing gave to `node`. */
export function areSharesValid(
  { pack, slots }: { readonly pack: Uint8Array; readonly slots: readonly number[] },
  dealing: Dealing,
  node: number,
  part: EntryPart,
  { x, shares, proof, otherRoot }: ReleasedShares,
): boolean {
  const expected = dealing.holders.find((holder) => holder.node === node)?.root
  if (expected === undefined || shares.length !== slots.length * ENTRY_KEY_BYTES) return false
  const own = rootOfProof(
    slots,
    slots.map((slot, i) => leafOf(slot, shareAt(shares, i))),
    proof,
  )
  if (own === undefined) return false
  const [descriptor, body] = part === 'body' ? [otherRoot, own] : [own, otherRoot]
  return equalBytes(joinRoots({ ...dealing, pack }, x, descriptor, body), expected)
}

/** One key for each slot, from as many valid releases as the threshold. */
export async function combineKeys(released: readonly ReleasedShares[]): Promise<Uint8Array[]> {
  const secret = combine(released)
  return Array.from({ length: secret.length / ENTRY_KEY_BYTES }, (_, i) => shareAt(secret, i))
}
