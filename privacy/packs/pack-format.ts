/** Encrypts the entries of a pack, serves some of them with a proof, and opens them again. */
import { equalBytes, toHex, u32Bytes } from '../../primitives/bytes.ts'
import type { EntryPart, OpenedPack } from '../../primitives/calls/charts/chart-requests.ts'
import { PACK_LIMITS } from '../../primitives/calls/charts/pack-labels.ts'
import { decryptOnce, encryptOnce } from '../../primitives/cipher.ts'
import {
  array,
  bytes,
  decode,
  encode,
  fixedBytes,
  struct,
  u32,
  u64,
  variant,
} from '../../primitives/codec.ts'
import type { Infer } from '../../primitives/codec.ts'
import { SteleError } from '../../primitives/error.ts'
import { hash, sha256 } from '../../primitives/hash.ts'
import { chunkCount } from '../blob.ts'
import { sectionKeySchema } from '../section-format.ts'
import { isProven, PROOF_BYTES_MAX, slotTree } from './slot-tree.ts'

const KIB = 1024
const MIB = 1024 * KIB

export const PACK_BYTES = {
  descriptorMax: 64 * KIB,
  /** Larger content is a blob of its own. */
  inlineMax: MIB,
  noteMax: 128,
  blobMax: 4 * MIB,
  /** What an entry adds to a blob besides its descriptor and content, at most. */
  entryOverhead: 512,
} as const

export const ENTRY_KEY_BYTES = 32
const hash32 = fixedBytes(32)
const descriptorBytes = bytes({ max: PACK_BYTES.descriptorMax + PACK_BYTES.entryOverhead })
const bodyBytes = bytes({ max: PACK_BYTES.inlineMax + PACK_BYTES.entryOverhead })

const entryBody = struct({
  /** What the importer needs to recognise the entry in a later export. */
  note: bytes({ max: PACK_BYTES.noteMax }),
  content: variant({
    inline: bytes({ max: PACK_BYTES.inlineMax }),
    /** Encrypted like a section of format 1, at `filePlace`. */
    file: struct({ commitment: hash32, blob: hash32, size: u64, key: sectionKeySchema }),
  }),
})
export type EntryBody = Infer<typeof entryBody>

/** What the chunks of an entry's own blob are bound to. */
export const filePlace = (pack: Uint8Array, slot: number) => ({
  record: pack,
  version: 1,
  section: slot,
})

const header = {
  record: fixedBytes(32),
  version: u32,
  keyCheck: hash32,
  descriptor: descriptorBytes,
}

const packBlob = struct({
  seed: hash32,
  entries: array(struct({ ...header, slot: u32, body: bodyBytes }), {
    min: 1,
    max: PACK_LIMITS.slots,
  }),
  /** The last chunk of a blob has at least 16 bytes. */
  padding: bytes({ max: 16 }),
})

const servedEntry = struct({ ...header, body: variant({ ciphertext: bodyBytes, digest: hash32 }) })
export type ServedEntry = Infer<typeof servedEntry>

const servedPack = struct({
  entries: array(servedEntry, { min: 1, max: PACK_LIMITS.slots }),
  proof: bytes({ max: PROOF_BYTES_MAX }),
})

const DERIVED = { descriptor: 0, body: 1, check: 2 } as const
const derive = (key: Uint8Array, use: keyof typeof DERIVED): Uint8Array =>
  hash('entry-key', Uint8Array.of(DERIVED[use]), key)

/** The key that opens an entry's descriptor and not its body. */
export const descriptorKeyOf = (key: Uint8Array): Uint8Array => derive(key, 'descriptor')

function leafOf(
  pack: Uint8Array,
  slot: number,
  { record, version, keyCheck, descriptor }: Omit<ServedEntry, 'body'>,
  bodyDigest: Uint8Array,
): Uint8Array {
  const place = [pack, u32Bytes(slot), record, u32Bytes(version)]
  return hash('entry', ...place, keyCheck, sha256(descriptor), bodyDigest)
}

/** An entry before encryption. `key` is random and is used for nothing else. */
export interface PlainEntry {
  readonly slot: number
  readonly record: Uint8Array
  readonly version: number
  readonly key: Uint8Array
  readonly descriptor: Uint8Array
  readonly body: EntryBody
}

/** Returns the pack's blob and the root for the ledger. `entries` ascend by slot. */
export function encryptPack(
  pack: Uint8Array,
  seed: Uint8Array,
  plain: readonly PlainEntry[],
): { readonly blob: Uint8Array; readonly root: Uint8Array } {
  const entries = plain.map(({ slot, record, version, key, descriptor, body }) => {
    const descriptorKey = descriptorKeyOf(key)
    return {
      slot,
      record,
      version,
      keyCheck: derive(descriptorKey, 'check'),
      descriptor: encryptOnce(derive(descriptorKey, 'descriptor'), descriptor),
      body: encryptOnce(derive(key, 'body'), encode(entryBody, body)),
    }
  })
  return blobOf(pack, seed, entries)
}

/** As `encryptPack`, for entries of `entriesInPack`. Their ciphertext is not bound to a pack. */
export function joinEntries(
  pack: Uint8Array,
  seed: Uint8Array,
  placed: readonly { readonly slot: number; readonly entry: ServedEntry }[],
): ReturnType<typeof encryptPack> {
  const entries = placed.map(({ slot, entry }) => ({ ...entry, slot, body: entry.body.value }))
  return blobOf(pack, seed, entries)
}

function blobOf(
  pack: Uint8Array,
  seed: Uint8Array,
  entries: Infer<typeof packBlob>['entries'],
): ReturnType<typeof encryptPack> {
  const leaves = entries.map((entry) => leafOf(pack, entry.slot, entry, sha256(entry.body)))
  const { root } = slotTree(
    seed,
    entries.map(({ slot }) => slot),
    leaves,
  )
  const padded = (length: number): Uint8Array =>
    encode(packBlob, { seed, entries, padding: new Uint8Array(length) })
  const blob = padded(0)
  return { blob: chunkCount(BigInt(blob.length)) === 0 ? padded(16) : blob, root }
}

/** A pack's blob, ready to serve. */
export interface StoredPack {
  readonly root: Uint8Array
  /** The ciphertext of these slots, and nothing about the others. Throws `PACK_DAMAGED`. */
  serve(slots: readonly number[], part: EntryPart): Uint8Array
}

/** Throws CODEC_* for a blob that is not a pack. */
export function loadPack(pack: Uint8Array, blob: Uint8Array): StoredPack {
  const { seed, entries } = decode(packBlob, blob, { maxBytes: PACK_BYTES.blobMax, share: true })
  const bySlot = new Map(
    entries.map((entry) => [entry.slot, { entry, digest: sha256(entry.body) }]),
  )
  const leaves = [...bySlot].map(([slot, { entry, digest }]) => leafOf(pack, slot, entry, digest))
  const tree = slotTree(seed, [...bySlot.keys()], leaves)
  const served = (slot: number, part: EntryPart): ServedEntry => {
    const found = bySlot.get(slot)
    if (found === undefined) throw damaged(pack, 'the blob lacks a slot that the ledger names')
    const { record, version, keyCheck, descriptor, body } = found.entry
    const shown =
      part === 'body'
        ? ({ kind: 'ciphertext', value: body } as const)
        : ({ kind: 'digest', value: found.digest } as const)
    return { record, version, keyCheck, descriptor, body: shown }
  }
  return {
    root: tree.root,
    serve: (slots, part) =>
      encode(servedPack, {
        entries: slots.map((slot) => served(slot, part)),
        proof: tree.prove(slots),
      }),
  }
}

/** The entries of a blob by slot, for the custodian, who has their keys. Throws CODEC_*. */
export function entriesInPack(blob: Uint8Array): Map<number, ServedEntry> {
  const { entries } = decode(packBlob, blob, { maxBytes: PACK_BYTES.blobMax, share: true })
  return new Map(
    entries.map(({ slot, body, ...rest }) => [
      slot,
      { ...rest, body: { kind: 'ciphertext', value: body } },
    ]),
  )
}

/** The entries of a served pack, if they are exactly those that the decision opened. */
export function verifyServedPack(
  { pack, root, slots }: OpenedPack,
  part: EntryPart,
  served: Uint8Array,
): readonly ServedEntry[] {
  const limits = { maxBytes: 2 * PACK_BYTES.blobMax, share: true }
  const { entries, proof } = decode(servedPack, served, limits)
  const isComplete =
    entries.length === slots.length &&
    (part === 'descriptor' || entries.every(({ body }) => body.kind === 'ciphertext'))
  const leaf = (entry: ServedEntry, i: number): Uint8Array => {
    const { kind, value } = entry.body
    return leafOf(pack, slots[i]!, entry, kind === 'digest' ? value : sha256(value))
  }
  if (isComplete && isProven(root, slots, entries.map(leaf), proof)) return entries
  throw new SteleError({
    code: 'PACK_PROOF_MISMATCH',
    message: 'the entries served are not those that the decision opened',
    details: { pack: toHex(pack) },
  })
}

/** Decrypts a verified entry with the key of `part`. Throws `PACK_DAMAGED`. */
export function openEntry(
  pack: Uint8Array,
  entry: ServedEntry,
  part: EntryPart,
  key: Uint8Array,
): { readonly descriptor: Uint8Array; readonly body?: EntryBody } {
  const descriptorKey = part === 'body' ? descriptorKeyOf(key) : key
  // Poly1305 does not commit to its key. Without this check, two readers could get two plaintexts.
  if (!equalBytes(derive(descriptorKey, 'check'), entry.keyCheck)) {
    throw damaged(pack, 'the key does not match the entry')
  }
  try {
    const descriptor = decryptOnce(derive(descriptorKey, 'descriptor'), entry.descriptor)
    if (part === 'descriptor') return { descriptor }
    const body = decryptOnce(derive(key, 'body'), entry.body.value)
    return { descriptor, body: decode(entryBody, body, { share: true }) }
  } catch (cause) {
    throw damaged(pack, 'the entry does not decrypt with its key', cause)
  }
}

function damaged(pack: Uint8Array, message: string, cause?: unknown): SteleError {
  return new SteleError({ code: 'PACK_DAMAGED', message, details: { pack: toHex(pack) }, cause })
}
