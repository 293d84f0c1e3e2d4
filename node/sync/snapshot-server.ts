import { array, bytes, decode, encode, fixedBytes, struct, u32, u64 } from '../../primitives/codec.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import type { Logger } from '../../primitives/ports.ts'
import type { SyncProtocol } from '../../p2p/sync-protocol.ts'
import type { SnapshotFolder } from '../../state/snapshot/folder.ts'
import { partCount, partsPerPage, totalBytes } from '../../state/snapshot/format.ts'
import type { ReadManifest } from '../../state/snapshot/format.ts'
import type { NumberedEntry } from '../../state/snapshot/parts.ts'
import { PROOF_BYTES_MAX } from '../snapshot/proof.ts'

/** Methods of the sync protocol by which snapshots travel. */
export const SNAPSHOT_METHODS = { offers: 'snapshot-offers', manifest: 'snapshot-manifest', page: 'snapshot-page', chunk: 'snapshot-chunk' } as const

/** Snapshots that a node can serve: finished and proved final. Newest last. */
export const offersSchema = struct({ offers: array(struct({ height: u64, id: fixedBytes(32), bytes: u64 }), { max: 64 }) })
export const manifestAnswer = struct({ manifest: bytes({ max: 32 * 1024 * 1024 }), proof: bytes({ max: PROOF_BYTES_MAX }) })
export const heightQuery = struct({ height: u64 })
export const pageQuery = struct({ height: u64, page: u32 })
export const chunkQuery = struct({ height: u64, chunk: u32 })

/** Serves the snapshots of `folder` to other members. A snapshot that was deleted meanwhile is `SNAPSHOT_NOT_FOUND`. A part that rots is not served, which is told once for each snapshot. `onFetched` hears who asks for parts of which. */
export function serveSnapshots(sync: Pick<SyncProtocol, 'handle'>, folder: SnapshotFolder, onFetched: (node: number, height: number) => void, logger: Logger): void {
  const damaged = new Set<number>()
  const manifests = new Map<number, ReadManifest>()
  const manifestOf = async (height: number): Promise<ReadManifest> => {
    const known = manifests.get(height)
    if (known !== undefined) return known
    const read = await folder.manifest(height)
    // A few at a time: one is asked for over and over while its parts are fetched.
    if (manifests.size >= 4) manifests.delete(manifests.keys().next().value!)
    manifests.set(height, read)
    return read
  }
  sync.handle(SNAPSHOT_METHODS.offers, async () => {
    const offers = []
    for (const height of (await folder.heights()).slice(-64)) {
      if (await folder.proof(height) === undefined) continue
      const { id, manifest } = await manifestOf(height)
      offers.push({ height: BigInt(height), id, bytes: BigInt(totalBytes(manifest)) })
    }
    return encode(offersSchema, { offers })
  })
  sync.handle(SNAPSHOT_METHODS.manifest, async (_from, body) => {
    const height = Number(decode(heightQuery, body).height)
    const [read, proof] = [await manifestOf(height), await folder.proof(height)]
    if (proof === undefined) throw new SteleError({ code: 'SNAPSHOT_NOT_CERTIFIED', message: 'nothing proves yet that the snapshot\'s block is final', details: { height }, retryable: true })
    return encode(manifestAnswer, { manifest: read.bytes, proof })
  })
  /** Logs the first damaged file of each snapshot, and passes every error on. */
  const reportingDamage = <T>(height: number, where: object, reading: Promise<T>): Promise<T> => reading.catch((error: unknown) => {
    if (errorCode(error) === 'SNAPSHOT_CHUNK_CORRUPT' && !damaged.has(height)) {
      damaged.add(height)
      logger.error({ code: 'SNAPSHOT_CHUNK_CORRUPT', height, ...where, path: folder.of(height) }, 'a part of a snapshot kept here is damaged and is not served; look at the disk')
    }
    throw error
  })
  sync.handle(SNAPSHOT_METHODS.page, async (from, body) => {
    const query = decode(pageQuery, body)
    const height = Number(query.height)
    onFetched(from, height)
    return reportingDamage(height, { page: query.page }, folder.parts(await manifestOf(height)).pageBytes(query.page))
  })
  /** The page from which each node asked for a part last. A node fetches one page's parts at a time. */
  const lastPages = new Map<number, { readonly read: ReadManifest; readonly page: number; readonly entries: readonly NumberedEntry[] }>()
  const readChunk = async (from: number, read: ReadManifest, chunk: number): Promise<Uint8Array> => {
    const parts = folder.parts(read)
    const page = Math.floor(chunk / partsPerPage(read.manifest))
    const last = lastPages.get(from)
    const entries = last?.read === read && last.page === page ? last.entries : await parts.page(page)
    lastPages.set(from, { read, page, entries })
    return parts.chunk(chunk, entries[chunk % partsPerPage(read.manifest)]!.entry)
  }
  sync.handle(SNAPSHOT_METHODS.chunk, async (from, body) => {
    const query = decode(chunkQuery, body)
    const { chunk } = query
    const height = Number(query.height)
    onFetched(from, height)
    const read = await manifestOf(height)
    if (chunk >= partCount(read.manifest)) throw new SteleError({ code: 'SNAPSHOT_NOT_FOUND', message: 'there is no such part', details: { height, chunk } })
    return reportingDamage(height, { chunk }, readChunk(from, read, chunk))
  })
}
