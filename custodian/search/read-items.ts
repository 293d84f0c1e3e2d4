/** Decrypts a chart's entries with the custodian's own keys, and derives their terms. */
import { setImmediate } from 'node:timers/promises'
import { fetchChunks } from '../../client/blob-fetch.ts'
import type { Client } from '../../client/create-client.ts'
import { bytesOf } from '../../client/hex.ts'
import { parseDescriptor } from '../../client/packs/descriptor.ts'
import { entryContent } from '../../client/packs/open-entries.ts'
import { concatBytes, toHex } from '../../primitives/bytes.ts'
import { flagsOf, newestOf } from '../../primitives/calls/chart-log.ts'
import type { Chart, ChartEntry } from '../../primitives/calls/chart-log.ts'
import { isInternal } from '../../primitives/calls/pack-labels.ts'
import { errorCode } from '../../primitives/error.ts'
import { groupBy } from '../../primitives/group-by.ts'
import { chunkCount } from '../../privacy/blob.ts'
import { entriesInPack, openEntry } from '../../privacy/packs/pack-format.ts'
import type { IndexedItem } from '../../privacy/search/segment.ts'
import type { PackKeyStore } from '../pack-key-store.ts'
import { recordTerms } from './item-terms.ts'
import { isPatientItem } from './patient-block.ts'

/** Of a larger resource, only the descriptor is indexed. */
const RESOURCE_BYTES_MAX = 16 * 1024 * 1024
const ENTRIES_PER_PAUSE = 128

export interface ReadParts {
  readonly client: Client
  readonly packs: Pick<PackKeyStore, 'getIntact'>
  readonly signal: AbortSignal
}

/** The versions that a search may find. */
export const currentEntries = ({ entries }: Chart): ChartEntry[] =>
  entries.filter(
    (entry) =>
      entry.state === 'live' &&
      newestOf(entry) === entry &&
      !isInternal(flagsOf(entry)) &&
      !isPatientItem(entry),
  )

/** Leaves out the entries whose key or blob is missing or damaged. */
export async function readItems(
  parts: ReadParts,
  subject: Uint8Array,
  entries: readonly ChartEntry[],
): Promise<IndexedItem[]> {
  const items: IndexedItem[] = []
  for (const [{ pack }, list] of groupBy(entries, (entry) => entry.pack)) {
    try {
      for await (const item of readPack(parts, subject, pack, list)) items.push(item)
    } catch (error) {
      const isOfPack = /^(PACK_|CODEC_|SECTION_|CLIENT_CHUNK_UNAVAILABLE)/
      if (!isOfPack.test(errorCode(error) ?? '')) throw error
    }
  }
  return items
}

async function* readPack(
  { client, packs, signal }: ReadParts,
  subject: Uint8Array,
  pack: Uint8Array,
  entries: readonly ChartEntry[],
): AsyncGenerator<IndexedItem> {
  const keys = new Map((await packs.getIntact(pack))?.entries.map(({ slot, key }) => [slot, key]))
  const blob = keys.size === 0 ? undefined : await download(client, pack, signal)
  if (blob === undefined) return
  const stored = entriesInPack(blob)
  for (const [i, { slot, key: entryKey, version }] of entries.entries()) {
    const [key, entry] = [keys.get(slot), stored.get(slot)]
    if (key === undefined || entry === undefined) continue
    const { record } = entry
    const opened = { ...openEntry(pack, entry, 'body', key), record, version, pack, slot, key }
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
    yield { subject, key: entryKey, version, ...recordTerms(descriptor, bytes) }
    if ((i + 1) % ENTRIES_PER_PAUSE === 0) await setImmediate(undefined, { signal })
  }
}

/** The bytes are not checked here: each entry is authenticated by its key. */
async function download(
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
