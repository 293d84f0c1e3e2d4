/** The items, receipts and results of `charts.registerRound` (docs/reference/spec/rounds.md). */
import { concatBytes, u32Bytes, u64Bytes } from '../../bytes.ts'
import type { Infer } from '../../codec.ts'
import { domainBytes, hash } from '../../hash.ts'
import { ROUND_ITEMS_MAX, signersOf } from './charts.ts'
import type { chartsCalls, RegisterPackArgs } from './charts.ts'
import type { Newcomer } from './newcomers.ts'
import { firstHalf, idInChart, LABEL_KINDS } from './pack-labels.ts'

export type RoundArgs = Infer<typeof chartsCalls.registerRound>

/** One patient's part of a round: a whole import of one pack, without files or format 1 records. */
export interface RoundItem extends Pick<
  RegisterPackArgs,
  'subject' | 'revision' | 'pack' | 'root' | 'blob' | 'size' | 'slots' | 'labels'
> {
  readonly importId: Uint8Array
  /** Enrols the subject, if she has no account yet. */
  readonly newcomer?: Newcomer | undefined
}

export const columnsOf = (items: readonly RoundItem[]): RoundArgs['items'] => ({
  subject: items.map(({ subject }) => subject),
  newcomer: items.map(({ newcomer }) => newcomer ?? null),
  revision: items.map(({ revision }) => revision),
  import: items.map(({ importId }) => importId),
  pack: items.map(({ pack }) => firstHalf(pack)),
  root: items.map(({ root }) => root),
  blob: items.map(({ blob }) => blob),
  size: items.map(({ size }) => size),
  slots: items.map(({ slots }) => slots),
  kinds: items.map(({ labels }) => labels.kinds.map((kind) => LABEL_KINDS.indexOf(kind))),
  tags: items.map(({ labels }) => labels.tags),
  keys: items.map(({ labels }) => labels.keys),
  flags: items.map(({ labels }) => labels.flags),
  indexes: items.map(({ labels }) => labels.indexes),
})

export function isRoundWellFormed({ items, holders }: RoundArgs): boolean {
  const columns = [...Object.values(items), ...holders.map(({ roots }) => roots)]
  return (
    columns.every(({ length }) => length === items.subject.length) &&
    items.kinds.flat().every((kind) => kind < LABEL_KINDS.length) &&
    holders.every(({ node }, i) => i === 0 || node > holders[i - 1]!.node)
  )
}

/** Each item of a well-formed round, as `registerPack` would name it. The signatures are the round's. */
export function packsOf(round: RoundArgs): RegisterPackArgs[] {
  const { items, threshold, holders } = round
  const receipts = signersOf(round)
    .filter(({ keepsBlobs }) => keepsBlobs)
    .map(({ node, signature }) => ({ node, signature }))
  return items.subject.map((subject, at) => ({
    subject,
    revision: items.revision[at]!,
    import: { id: items.import[at]!, part: 0, last: true },
    pack: idInChart(subject, items.pack[at]!),
    root: items.root[at]!,
    blob: items.blob[at]!,
    size: items.size[at]!,
    files: [],
    slots: items.slots[at]!,
    labels: {
      kinds: items.kinds[at]!.map((kind) => LABEL_KINDS[kind]!),
      tags: items.tags[at]!,
      keys: items.keys[at]!,
      flags: items.flags[at]!,
      indexes: items.indexes[at]!,
    },
    originals: [],
    receipts,
    dealing: {
      number: 1,
      threshold,
      holders: holders.map(({ node, roots, signature }) => ({ node, root: roots[at]!, signature })),
    },
  }))
}

/** What one holder has on disk of a round that `member` sent. The lists are parallel. */
export interface HeldRound {
  readonly member: number
  readonly threshold: number
  readonly packs: readonly Uint8Array[]
  /** Of its shares. */
  readonly roots: readonly Uint8Array[]
  /** Empty if it keeps no ciphertext. */
  readonly blobs: readonly Pick<RoundItem, 'blob' | 'size'>[]
}

/** A holder signs this once, for its shares and its copies together. */
export function roundReceiptBytes(chain: Uint8Array, held: HeldRound): Uint8Array {
  const { member, threshold, packs, roots, blobs } = held
  const numbers = [member, threshold, packs.length].map(u32Bytes)
  const copies = blobs.flatMap(({ blob, size }) => [blob, u64Bytes(size)])
  const content = hash('round-content', ...numbers, ...packs, ...roots, ...copies)
  return domainBytes('round-receipt', chain, content)
}

/** `ALONE`: the item changed nothing, and must be sent by `registerPack` to get its result. */
const RESULTS: readonly string[] = [
  'ALONE',
  'OK',
  'CHART_CHANGED',
  'CHART_ERASED',
  'COLLECTION_REFUSED',
  'ERASURE_WAITING',
]

/** Every patient of a round can fetch its receipt, but only members see the secret in its body. */
function masked(secret: Uint8Array, bytes: Uint8Array): Uint8Array {
  const mask = concatBytes(...[0, 1].map((half) => hash('round-mask', secret, u32Bytes(half))))
  return mask.map((byte, at) => byte ^ bytes[at]!)
}

/** Has the same length, and looks random, whatever the items are. */
export function hideResults({ secret }: RoundArgs, codes: readonly string[]): Uint8Array {
  const plain = new Uint8Array(ROUND_ITEMS_MAX)
  plain.set(codes.map((code) => Math.max(0, RESULTS.indexOf(code))))
  return masked(secret, plain)
}

/** One code for each item. */
export function revealResults({ secret, items }: RoundArgs, hidden: Uint8Array): string[] {
  const plain = masked(secret, hidden)
  return items.subject.map((_, at) => RESULTS[plain[at]!] ?? 'ALONE')
}
