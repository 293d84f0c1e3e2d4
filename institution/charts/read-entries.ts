/** Decrypts a chart's entries with the keys in `packs`, which only the custodian has. */
import { LRUCache } from 'lru-cache'
import { fetchChunks } from '../../client/blob-fetch.ts'
import type { Client } from '../../client/create-client.ts'
import { bytesOf } from '../../client/hex.ts'
import type { PackKeys } from '../../client/packs/deal-keys.ts'
import { parseDescriptor, type Descriptor } from '../../client/packs/descriptor.ts'
import { entryContent, type OpenedEntry } from '../../client/packs/open-entries.ts'
import { FULL_SPEED, gently } from '../../host/gently.ts'
import { concatBytes, toHex } from '../../primitives/bytes.ts'
import type { ChartEntry } from '../../primitives/calls/charts/chart-log.ts'
import { firstHalf } from '../../primitives/calls/charts/pack-labels.ts'
import { errorCode } from '../../primitives/error.ts'
import type { RpcIndexPacks } from '../../primitives/rpc-types.ts'
import { chunkCount, type BlobRef } from '../../privacy/blob.ts'
import {
  descriptorKeyOf,
  entriesInPack,
  openEntry,
  type ServedEntry,
} from '../../privacy/packs/pack-format.ts'

/** Of a larger resource, only the descriptor is read. */
const RESOURCE_BYTES_MAX = 16 * 1024 * 1024
const PACKS_PER_REQUEST = 512
const DOWNLOADS_AT_ONCE = 8

/** The error codes which say that one pack or blob is damaged or missing. */
const DAMAGE_CODE = /^(PACK_|CODEC_|SECTION_|CLIENT_CHUNK_UNAVAILABLE)/

export interface ReadParts {
  readonly client: Client
  readonly packs: { getIntact(pack: Uint8Array): Promise<PackKeys | undefined> }
  readonly signal: AbortSignal
}

export interface ReadEntry {
  readonly entry: ChartEntry
  readonly descriptor: Descriptor
  /** Undefined for a large file. */
  readonly bytes: Uint8Array | undefined
}

/** Rethrows, unless the error says that one pack or blob is damaged or missing. */
export function rethrowUnlessDamaged(error: unknown): undefined {
  if (DAMAGE_CODE.test(errorCode(error) ?? '')) return
  throw error
}

/**
 * Yields each entry's descriptor and content. Leaves out the entries whose key or blob is missing
 * or damaged.
 */
export async function* readEntries(
  parts: ReadParts,
  entries: readonly ChartEntry[],
): AsyncGenerator<ReadEntry> {
  const pause = gently(parts.signal, FULL_SPEED)
  for await (const { entry, open } of findEntries(parts, entries)) {
    const read = await readContent(parts, open).catch(rethrowUnlessDamaged)
    if (read !== undefined) yield { entry, ...read }
    await pause()
  }
}

/**
 * Opens an entry. Content in a separate file is downloaded only if it is a resource and not large.
 */
async function readContent(
  { client, signal }: ReadParts,
  open: () => OpenedEntry,
): Promise<Omit<ReadEntry, 'entry'>> {
  const opened = open()
  const descriptor = parseDescriptor(opened.descriptor)
  const { content } = opened.body!
  if (content.kind === 'inline') return { descriptor, bytes: content.value }
  // The descriptor of a scan or another plain file has none of these.
  const { id, title, date } = descriptor
  const isResource = [id, title, date].some((field) => field !== undefined)
  if (!isResource || content.value.size > RESOURCE_BYTES_MAX)
    return { descriptor, bytes: undefined }
  return { descriptor, bytes: await entryContent(client, opened, RESOURCE_BYTES_MAX, { signal }) }
}

interface FoundEntry {
  readonly entry: ChartEntry
  readonly open: () => OpenedEntry
  /** Leaves the body encrypted. */
  readonly openDescriptor: () => Uint8Array
}

/** The entries whose key and ciphertext are there, by pack. `open` throws `PACK_DAMAGED`. */
export async function* findEntries(
  parts: ReadParts,
  entries: readonly ChartEntry[],
): AsyncGenerator<FoundEntry> {
  const { client, packs, signal } = parts
  const entriesByPack = [...Map.groupBy(entries, (entry) => toHex(entry.pack.pack))]
  // Packs that follow each other are usually in the same compacted pack, so the last downloads are
  // kept.
  const blobs = new LRUCache<string, Promise<EntryFinder | undefined>>({ max: DOWNLOADS_AT_ONCE })
  /**
   * Downloads one pack, and returns those of its entries in `list` that have a key and ciphertext.
   */
  const loadPack = async (list: readonly ChartEntry[], row: PackBlobs | null | undefined) => {
    const packKeys = await packs.getIntact(list[0]!.pack.pack)
    if (!packKeys || !row) return []
    const { blob } = currentBlobOf(row)
    if (!blobs.has(blob)) blobs.set(blob, downloadPack(parts, row).catch(rethrowUnlessDamaged))
    const findInPack = await blobs.get(blob)
    const { pack } = packKeys
    const keys = new Map(packKeys.entries.map(({ slot, key }) => [slot, key]))
    return list.flatMap((entry) => {
      const { slot, version } = entry
      const key = keys.get(slot)
      const sealed = findInPack?.(entry)
      if (key === undefined || sealed === undefined) return []
      const location = { record: sealed.record, version, pack, slot, key }
      const open = (): OpenedEntry => ({ ...openEntry(pack, sealed, 'body', key), ...location })
      const openDescriptor = (): Uint8Array =>
        openEntry(pack, sealed, 'descriptor', descriptorKeyOf(key)).descriptor
      return [{ entry, open, openDescriptor }]
    })
  }
  for (let from = 0; from < entriesByPack.length; from += PACKS_PER_REQUEST) {
    const page = entriesByPack.slice(from, from + PACKS_PER_REQUEST)
    const params = { packs: page.map(([pack]) => pack) }
    const { items } = await client.callSigned('index_packs', params, { signal })
    for (let at = 0; at < page.length; at += DOWNLOADS_AT_ONCE) {
      const batch = page.slice(at, at + DOWNLOADS_AT_ONCE)
      const found = await Promise.all(batch.map(([, list], i) => loadPack(list, items[at + i])))
      yield* found.flat()
    }
  }
}

type PackBlobs = NonNullable<RpcIndexPacks['items'][number]>
type EntryFinder = (entry: ChartEntry) => ServedEntry | undefined

/** The blob that holds a pack's entries now: the compacted one if there is one, or else its own. */
const currentBlobOf = (row: PackBlobs): Pick<PackBlobs, 'blob' | 'size'> => row.compacted ?? row

/**
 * Downloads a pack, and returns a function that finds an entry in it. In a compacted pack an entry
 * has another slot, and is found by its record and version.
 */
async function downloadPack({ client, signal }: ReadParts, row: PackBlobs): Promise<EntryFinder> {
  const { blob, size } = currentBlobOf(row)
  const stored = { blob: bytesOf('blob', blob, 32), size: BigInt(size) }
  const bySlot = entriesInPack(await download(client, stored, signal))
  if (row.compacted === undefined) return ({ slot }) => bySlot.get(slot)
  const byVersion = new Map(
    [...bySlot.values()].map((each) => [toHex(firstHalf(each.record)) + each.version, each]),
  )
  return ({ key, version }) => byVersion.get(toHex(key) + version)
}

/** Downloads a whole blob. The bytes are not checked here: each entry is authenticated by its key. */
export async function download(
  client: Client,
  stored: BlobRef,
  signal: AbortSignal,
): Promise<Uint8Array> {
  const unchecked = {
    chunkCount: chunkCount(stored.size),
    decryptChunk: async (_index: number, chunk: Uint8Array) => chunk,
  }
  const chunks: Uint8Array[] = []
  const section = { ...stored, commitment: stored.blob }
  for await (const chunk of fetchChunks(client, section, unchecked, { signal })) chunks.push(chunk)
  return concatBytes(...chunks)
}
