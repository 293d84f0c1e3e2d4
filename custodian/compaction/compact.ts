/**
 * Makes one compaction: copies the entries of a chart's small packs into one pack, so that they are
 * cheaper to read. Each entry keeps its ciphertext and its key.
 *
 * A compaction must neither lose a record nor bring back an erased one, so the order matters:
 *
 * 1. Check each source pack against the root in the log, and open its entries with the stored keys.
 *    A damaged pack is left out, as is one that lacks the key of an entry that is not erased.
 * 2. Put the plan on the ledger. From then on, an erasure applies to both copies of an entry.
 * 3. Only now read which entries are erased, and build the new pack without them.
 * 4. Upload the pack, and deal its keys.
 * 5. Activate it. Until then, permits name the source packs. The MAC in this call lets
 *    `compactor.ts` recognize a compaction that was made without the master key.
 *
 * Nothing is written to the custodian's folder, where the keys stay under the source packs. A crash
 * before step 5 leaves a plan, and perhaps a copy that no reader uses.
 */
import { createHmac, hkdfSync } from 'node:crypto'
import { uploadRecord } from '../../client/actions/register-record.ts'
import { sendAndWait } from '../../client/actions/wait-for-receipt.ts'
import { memorySpool } from '../../client/cipher-spool.ts'
import { dealKeys, findHolders } from '../../client/packs/deal-keys.ts'
import { placeEntries, spoolBlob } from '../../client/packs/prepare-pack.ts'
import { withoutSignatures } from '../../contracts/charts/dealing.ts'
import { packAt } from '../../contracts/charts/kept-packs.ts'
import { heads, packs as packRows } from '../../contracts/charts/tables.ts'
import { remoteState } from '../../datasets/remote-state.ts'
import type { RemoteState } from '../../datasets/remote-state.ts'
import { forEachBounded } from '../../primitives/bounded.ts'
import { concatBytes, equalBytes, u64Bytes } from '../../primitives/bytes.ts'
import type { PackChange } from '../../primitives/calls/charts/chart-log.ts'
import { dealingHash, PACK_RECEIPT_VERSION } from '../../primitives/calls/charts/charts.ts'
import { idInChart } from '../../primitives/calls/charts/pack-labels.ts'
import { blobId } from '../../privacy/blob.ts'
import type { BlobRef } from '../../privacy/blob.ts'
import { entriesInPack, joinEntries, loadPack, openEntry } from '../../privacy/packs/pack-format.ts'
import type { ServedEntry } from '../../privacy/packs/pack-format.ts'
import { keysToDeal } from '../keys/proven-keys.ts'
import { download, rethrowUnlessDamaged } from '../../institution/charts/read-entries.ts'
import type { ReadParts } from '../../institution/charts/read-entries.ts'

const DOWNLOADS_AT_ONCE = 4

export interface CompactParts extends ReadParts {
  readonly member: number
  readonly masterKey: Uint8Array
}

interface SourcePack extends PackChange {
  readonly position: number
  readonly entries: ReadonlyMap<number, ServedEntry>
}

/**
 * Computes the MAC that marks a compaction as this custodian's. It needs the master key, so a
 * stolen operator key is not enough.
 */
export function compactionMac(
  masterKey: Uint8Array,
  { pack, root, dealing, blob, size }: BlobRef & Record<'pack' | 'root' | 'dealing', Uint8Array>,
): Uint8Array {
  const key = new Uint8Array(hkdfSync('sha256', masterKey, '', 'stele compaction', 32))
  const message = concatBytes(pack, root, dealing, blob, u64Bytes(size))
  return new Uint8Array(createHmac('sha256', key).update(message).digest())
}

/** The packs whose ciphertext has the root in the log, and opens with the keys in the folder. */
async function loadIntactSources(
  { client, packs, signal }: ReadParts,
  state: RemoteState,
  subject: Uint8Array,
  positions: readonly number[],
): Promise<SourcePack[]> {
  // Only the log's rows below the chart's revision are used, because those never change. The head
  // does change, so it is forgotten here, and read again after the plan.
  const revision = await state.read((reader) => reader.get(heads, subject)?.revision ?? 0)
  state.forget(heads.keyOf(subject))
  const inForce = positions.filter((position) => position < revision)
  const loggedPacks = await state.readEach(inForce, (reader, position) => {
    const change = packAt(reader, subject, position)
    return change ? [{ ...change, position, stored: reader.get(packRows, change.pack)! }] : []
  })
  const sources: SourcePack[] = []
  const lackingKeys: SourcePack[] = []
  // Adds an intact pack to `sources`, or to `lackingKeys` if one of its keys is absent.
  const sortIntoLists = async (each: (typeof loggedPacks)[number][number]): Promise<void> => {
    const storedKeys = await packs.getIntact(each.pack)
    if (storedKeys === undefined) return
    const blob = await download(client, each.stored, signal)
    const entries = entriesInPack(blob)
    const hasAllSlots = each.slots.every((slot) => entries.has(slot))
    if (!hasAllSlots || !equalBytes(loadPack(each.pack, blob).root, each.root)) return
    const keys = storedKeys.entries.filter(({ slot }) => each.slots.includes(slot))
    // This throws if a stored key does not open its entry, and the pack is then left out.
    for (const { slot, key } of keys) openEntry(each.pack, entries.get(slot)!, 'body', key)
    if (keys.length === each.slots.length) sources.push({ ...each, entries })
    else lackingKeys.push({ ...each, entries })
  }
  await forEachBounded(loggedPacks.flat(), DOWNLOADS_AT_ONCE, (each) =>
    sortIntoLists(each).catch(rethrowUnlessDamaged),
  )
  // A key may be absent only because its entry is erased. Otherwise `keysToDeal` gives a string,
  // which says why it has no keys, and the pack is left out.
  const ids = lackingKeys.map(({ pack }) => pack)
  const provenKeys = await keysToDeal(remoteState(client, 'rising', { signal }), packs, ids)
  sources.push(...lackingKeys.filter((_, i) => typeof provenKeys[i] !== 'string'))
  return sources.sort((a, b) => a.position - b.position)
}

/** Compacts the intact packs at these positions of the log. Returns how many it moved. */
export async function compact(
  services: CompactParts,
  subject: Uint8Array,
  offered: readonly number[],
): Promise<number> {
  const { client, packs, signal, member, masterKey } = services
  const state = remoteState(client, 'rising', { signal })
  const holders = await findHolders(client, { signal })
  const sources = await loadIntactSources(services, state, subject, offered)
  if (sources.length < 2) return 0

  const pack = idInChart(subject, client.random.bytes(16))
  const sealed = sources.flatMap(({ slots, entries }) => slots.map((slot) => entries.get(slot)!))
  const slottedEntries = placeEntries(sealed, client.random)
  const slotOf = new Map(slottedEntries.map(({ entry, slot }) => [entry, slot]))
  const positions = sources.map(({ position }) => position)
  const plan = { subject, pack, positions, slots: sealed.map((entry) => slotOf.get(entry)!) }
  await sendAndWait(client, { contract: 'charts', call: 'planCompaction', args: plan }, { signal })

  // Erasures before the plan are left out here. The holders apply later ones to both copies.
  const [keys] = await keysToDeal(state, packs, [pack])
  if (keys === undefined || keys === 'needless' || keys === 'missing') return 0
  const unerasedSlots = new Set(keys.entries.map(({ slot }) => slot))
  const unerasedEntries = slottedEntries.filter(({ slot }) => unerasedSlots.has(slot))
  const { blob: bytes, root } = joinEntries(pack, client.random.bytes(32), unerasedEntries)
  const spool = memorySpool()
  const chunkRoot = await spoolBlob(spool, bytes)
  const size = BigInt(bytes.length)
  const stored = { pack, root, blob: blobId(chunkRoot, size), size }
  const version = PACK_RECEIPT_VERSION
  const register = { record: pack, version, sections: [stored], custodians: [member] }
  const upload = { register, chunkRoots: [chunkRoot] }
  const receipts = await uploadRecord(client, upload, spool, { signal })
  const dealing = await dealKeys(client, keys, 1, holders, { signal })
  const hashed = dealingHash(withoutSignatures(dealing))
  const mac = compactionMac(masterKey, { ...stored, dealing: hashed })
  const args = { ...stored, receipts, dealing, mac }
  await sendAndWait(client, { contract: 'charts', call: 'activateCompaction', args }, { signal })
  return sources.length
}
