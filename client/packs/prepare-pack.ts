/** Encrypts the entries of one pack under fresh keys. Nothing leaves the process here. */
import type { PackFile, RegisterPackArgs } from '../../primitives/calls/charts/charts.ts'
import { idInChart, PACK_LIMITS } from '../../primitives/calls/charts/pack-labels.ts'
import type { LabelKind } from '../../primitives/calls/charts/pack-labels.ts'
import { rootOfHashes } from '../../primitives/merkle.ts'
import type { Random } from '../../primitives/ports.ts'
import { BLOB_LIMITS, blobId, chunkHash } from '../../privacy/blob.ts'
import { encryptSection } from '../../privacy/encrypt-section.ts'
import { encryptPack, ENTRY_KEY_BYTES, filePlace } from '../../privacy/packs/pack-format.ts'
import type { EntryBody, PlainEntry } from '../../privacy/packs/pack-format.ts'
import { createSectionSecret } from '../../privacy/section-format.ts'
import type { CipherSpool } from '../cipher-spool.ts'
import type { PackKeys } from './deal-keys.ts'
import { isInline, packLabelsOf } from './plan-packs.ts'
import type { EntryInput } from './plan-packs.ts'

export interface PreparedPack {
  readonly args: Omit<RegisterPackArgs, 'revision' | 'import' | 'receipts' | 'dealing'>
  readonly keys: PackKeys
  /** By ascending slot. */
  readonly entries: readonly EntryInput[]
  /** The Merkle roots of the pack's blob, then of each file. The spool numbers them the same way. */
  readonly chunkRoots: readonly Uint8Array[]
}

/** Random slots for the entries. The slots that a reader sees tell nothing about the others. */
export function placeEntries<T>(
  entries: readonly T[],
  random: Random,
): { entry: T; slot: number }[] {
  // The first steps of a Fisher-Yates shuffle. With 64 bits for each, the bias is below 2^-55.
  const draws = new DataView(new Uint8Array(random.bytes(8 * PACK_LIMITS.slots)).buffer)
  const swappedSlots = new Map<number, number>()
  return entries
    .map((entry, i) => {
      const drawn = i + Number(draws.getBigUint64(8 * i) % BigInt(PACK_LIMITS.slots - i))
      const slot = swappedSlots.get(drawn) ?? drawn
      swappedSlots.set(drawn, swappedSlots.get(i) ?? i)
      return { entry, slot }
    })
    .sort((a, b) => a.slot - b.slot)
}

/** Encrypts the entries into `spool`, and returns their keys and the arguments that register the pack. */
export async function preparePack(
  { subject, kinds }: { readonly subject: Uint8Array; readonly kinds: readonly LabelKind[] },
  entries: readonly EntryInput[],
  spool: CipherSpool,
  random: Random,
): Promise<PreparedPack> {
  const pack = idInChart(subject, random.bytes(16))
  const slotted = placeEntries(entries, random)
  const secrets = random.bytes(ENTRY_KEY_BYTES * slotted.length)
  const files: PackFile[] = []
  const fileRoots: Uint8Array[] = []

  /** Returns small content as it is. Encrypts large content as a file, and returns the pointer to it. */
  const inlineOrSpool = async (
    { content }: EntryInput,
    slot: number,
  ): Promise<EntryBody['content']> => {
    if (isInline(content)) return { kind: 'inline', value: content }
    const stream = content as EntryInput['content']
    const plaintext = stream instanceof Uint8Array ? [stream] : stream
    const encryption = encryptSection(filePlace(pack, slot), createSectionSecret(random), plaintext)
    let index = 0
    for await (const chunk of encryption.chunks) await spool.put(files.length + 1, index++, chunk)
    const { commitment, blob, size, chunkHashes, sectionKey } = encryption.result()
    files.push({ slot, blob, size })
    fileRoots.push(rootOfHashes(chunkHashes))
    return { kind: 'file', value: { commitment, blob, size, key: sectionKey } }
  }

  const plain: PlainEntry[] = []
  for (const [i, { entry, slot }] of slotted.entries()) {
    const { record, version, descriptor, note = new Uint8Array(0) } = entry
    const key = secrets.subarray(i * ENTRY_KEY_BYTES, (i + 1) * ENTRY_KEY_BYTES)
    plain.push({
      slot,
      record,
      version,
      key,
      descriptor,
      body: { note, content: await inlineOrSpool(entry, slot) },
    })
  }
  const { blob: bytes, root } = encryptPack(pack, random.bytes(32), plain)
  const chunkRoot = await spoolBlob(spool, bytes)
  const size = BigInt(bytes.length)
  return {
    args: {
      subject,
      pack,
      root,
      blob: blobId(chunkRoot, size),
      size,
      files,
      slots: slotted.map(({ slot }) => slot),
      labels: packLabelsOf(
        slotted.map(({ entry }) => entry),
        kinds,
        random,
      ),
      originals: entries
        .filter(({ continues }) => continues === true)
        .map(({ record, version }) => ({ record, latest: version - 1 })),
    },
    keys: {
      subject,
      pack,
      entries: plain.map(({ slot, key, body }) => ({ slot, key, note: body.note })),
    },
    entries: slotted.map(({ entry }) => entry),
    chunkRoots: [chunkRoot, ...fileRoots],
  }
}

/** Puts the pack's blob into the spool, and returns its chunk root. */
export async function spoolBlob(spool: CipherSpool, bytes: Uint8Array): Promise<Uint8Array> {
  const hashes: Uint8Array[] = []
  for (let at = 0; at < bytes.length; at += BLOB_LIMITS.chunkBytes) {
    const chunk = bytes.subarray(at, at + BLOB_LIMITS.chunkBytes)
    await spool.put(0, hashes.length, chunk)
    hashes.push(chunkHash(chunk))
  }
  return rootOfHashes(hashes)
}
