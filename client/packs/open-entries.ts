/** Turns a permit for packed entries into plaintext, every byte checked against the decision. */
import { collectBytes, openSection } from '../../privacy/decrypt-section.ts'
import { filePlace, openEntry, type EntryBody } from '../../privacy/packs/pack-format.ts'
import { fetchChunkHashes, fetchChunks } from '../blob-fetch.ts'
import type { Client, SignedOptions } from '../create-client.ts'
import { invalidCall } from '../invalid.ts'
import { CiphertextCollection } from './collect-ciphertext.ts'
import { ShareCollection } from './collect-keys.ts'
import type { Permit, ShareFault } from './collect-keys.ts'
import { Gaps, type MissingEntry, type OpenOptions } from './gaps.ts'

export type { OpenOptions }

/** One decrypted entry. */
export interface OpenedEntry {
  readonly record: Uint8Array
  readonly version: number
  readonly pack: Uint8Array
  readonly slot: number
  /** The key of the part that was opened. */
  readonly key: Uint8Array
  readonly descriptor: Uint8Array
  /** Absent if only descriptors were asked for. Use `entryContent`. */
  readonly body?: EntryBody
}

export interface OpenedPage {
  readonly entries: OpenedEntry[]
  readonly faults: ShareFault[]
  /** Only with the option `partial`, and only if some entries did not open. */
  readonly missing?: readonly MissingEntry[]
}

/** The permit under which each large file was opened, to ask later whether the file is lost. */
const permitsOfFiles = new WeakMap<EntryBody, Permit['opened']>()

/**
 * Collects a permit's key shares and ciphertext at the same time, and decrypts its entries. Throws
 * `RELEASE_REFUSED` if the permit no longer holds. Without `partial` it also throws
 * `CLIENT_SHARES_TOO_FEW`, `CLIENT_RECORD_LOST`, VAULT_* and PACK_*.
 */
export async function openEntries(
  client: Client,
  permit: Permit,
  options: OpenOptions = {},
): Promise<OpenedPage> {
  const { opened, part } = permit
  if (opened.packs.length === 0) return { entries: [], faults: [] }
  const shares = new ShareCollection(permit)
  const ciphertext = new CiphertextCollection(permit)
  // When one collection fails for good, the other stops too.
  const failed = new AbortController()
  const signal = AbortSignal.any([failed.signal, ...(options.signal ? [options.signal] : [])])
  const gaps = new Gaps(client, opened, { ...options, signal })
  const [keys] = await Promise.all([
    gaps.fill(shares).then(() => shares.keys()),
    gaps.fill(ciphertext),
  ]).catch((error: unknown) => {
    failed.abort(error)
    throw error
  })
  const entries = opened.packs.flatMap(({ pack, slots }, p) => {
    // A pack whose keys or ciphertext are lacking gives no entries. `gaps` has noted it already.
    const served = (keys[p] && ciphertext.packs[p]) ?? []
    try {
      return served.map((entry, i): OpenedEntry => {
        const key = keys[p]![i]!
        const { record, version } = entry
        return { record, version, pack, slot: slots[i]!, key, ...openEntry(pack, entry, part, key) }
      })
    } catch (error) {
      gaps.add([p], error)
      return []
    }
  })
  for (const { body } of entries)
    if (body?.content.kind === 'file') permitsOfFiles.set(body, opened)
  const missing = await gaps.missing()
  return { entries, faults: shares.faults, ...(missing.length > 0 && { missing }) }
}

/** The records and versions that a permit opened. It needs no key. */
export async function listEntries(
  client: Client,
  permit: Permit,
  options: OpenOptions = {},
): Promise<{ entries: Pick<OpenedEntry, 'record' | 'version'>[]; missing: MissingEntry[] }> {
  const ciphertext = new CiphertextCollection(permit)
  const gaps = new Gaps(client, permit.opened, options)
  await gaps.fill(ciphertext)
  return { entries: ciphertext.packs.flatMap((each) => each ?? []), missing: await gaps.missing() }
}

/** The content of an entry whose body was opened. A large one is downloaded now. */
export function entryContent(
  client: Client,
  entry: OpenedEntry,
  bytesMax: number,
  signed: SignedOptions = {},
): Promise<Uint8Array> {
  return collectBytes(entryStream(client, entry, signed), bytesMax)
}

/** The same content in verified pieces of at most 1 MiB. */
export async function* entryStream(
  client: Client,
  { pack, slot, body, record, version }: OpenedEntry,
  signed: SignedOptions = {},
): AsyncGenerator<Uint8Array> {
  if (body === undefined) {
    throw invalidCall('entry', 'must have been opened with its body')
  }
  if (body.content.kind === 'inline') return yield body.content.value
  const file = body.content.value
  try {
    const hashes = await fetchChunkHashes(client, file, signed)
    const section = await openSection(filePlace(pack, slot), file, file.key, hashes)
    yield* section.decrypt(fetchChunks(client, file, section, signed))
  } catch (error) {
    const opened = permitsOfFiles.get(body)
    if (opened === undefined) throw error
    throw await new Gaps(client, opened, signed).explain({ record, version }, error)
  }
}
