/** Decrypts a chart's entries with the custodian's own keys. */
import { setImmediate } from 'node:timers/promises'
import { fetchChunks } from '../client/blob-fetch.ts'
import type { Client } from '../client/create-client.ts'
import { bytesOf } from '../client/hex.ts'
import { parseDescriptor, type Descriptor } from '../client/packs/descriptor.ts'
import { entryContent } from '../client/packs/open-entries.ts'
import { concatBytes, toHex } from '../primitives/bytes.ts'
import type { ChartEntry } from '../primitives/calls/chart-log.ts'
import { errorCode } from '../primitives/error.ts'
import { groupBy } from '../primitives/group-by.ts'
import { chunkCount } from '../privacy/blob.ts'
import { entriesInPack, openEntry } from '../privacy/packs/pack-format.ts'
import type { PackKeyStore } from './pack-key-store.ts'

/** Of a larger resource, only the descriptor is read. */
const RESOURCE_BYTES_MAX = 16 * 1024 * 1024
const ENTRIES_PER_PAUSE = 128

export interface ReadParts {
  readonly client: Client
  readonly packs: Pick<PackKeyStore, 'getIntact'>
  readonly signal: AbortSignal
}

export interface ReadEntry {
  readonly entry: ChartEntry
  readonly descriptor: Descriptor
  /** Undefined for a large file. */
  readonly bytes: Uint8Array | undefined
}

/** Leaves out the entries whose key or blob is missing or damaged. */
export async function* readEntries(
  parts: ReadParts,
  entries: readonly ChartEntry[],
): AsyncGenerator<ReadEntry> {
  for (const [{ pack }, list] of groupBy(entries, (entry) => entry.pack)) {
    try {
      yield* readPack(parts, pack, list)
    } catch (error) {
      const isOfPack = /^(PACK_|CODEC_|SECTION_|CLIENT_CHUNK_UNAVAILABLE)/
      if (!isOfPack.test(errorCode(error) ?? '')) throw error
    }
  }
}

async function* readPack(
  { client, packs, signal }: ReadParts,
  pack: Uint8Array,
  entries: readonly ChartEntry[],
): AsyncGenerator<ReadEntry> {
  const keys = new Map((await packs.getIntact(pack))?.entries.map(({ slot, key }) => [slot, key]))
  const blob = keys.size === 0 ? undefined : await download(client, pack, signal)
  if (blob === undefined) return
  const stored = entriesInPack(blob)
  for (const [i, entry] of entries.entries()) {
    const { slot, version } = entry
    const [key, sealed] = [keys.get(slot), stored.get(slot)]
    if (key === undefined || sealed === undefined) continue
    const { record } = sealed
    const opened = { ...openEntry(pack, sealed, 'body', key), record, version, pack, slot, key }
    const descriptor = parseDescriptor(opened.descriptor)
    const { content } = opened.body!
    // The descriptor of a scan or another plain file has none of these.
    const isResource = (descriptor.id ?? descriptor.title ?? descriptor.date) !== undefined
    const bytes =
      content.kind === 'inline'
        ? content.value
        : isResource && content.value.size <= RESOURCE_BYTES_MAX
          ? await entryContent(client, opened, RESOURCE_BYTES_MAX, { signal })
          : undefined
    yield { entry, descriptor, bytes }
    if ((i + 1) % ENTRIES_PER_PAUSE === 0) await setImmediate(undefined, { signal })
  }
}

/** The bytes are not checked here: each entry is authenticated by its key. */
export async function download(
  client: Client,
  pack: Uint8Array,
  signal: AbortSignal,
): Promise<Uint8Array | undefined> {
  const [row] = (await client.callSigned('index_packs', { packs: [toHex(pack)] }, { signal })).items
  if (!row) return undefined
  const stored = { blob: bytesOf('blob', row.blob, 32), size: BigInt(row.size) }
  const unchecked = {
    chunkCount: chunkCount(stored.size),
    decryptChunk: async (_index: number, chunk: Uint8Array) => chunk,
  }
  const chunks: Uint8Array[] = []
  const section = { ...stored, commitment: stored.blob }
  for await (const chunk of fetchChunks(client, section, unchecked, { signal })) chunks.push(chunk)
  return concatBytes(...chunks)
}
