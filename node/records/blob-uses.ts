/** Leads from a blob to the rows of the state that have named it. The state says if they still do. */
import { keptFinder } from '../../contracts/charts/kept-packs.ts'
import { isErasedInFormatOne } from '../../contracts/charts/read.ts'
import { packs } from '../../contracts/charts/tables.ts'
import { readVersion } from '../../contracts/index.ts'
import type { Reader } from '../../contracts/index.ts'
import { equalBytes } from '../../primitives/bytes.ts'
import { segmentRecord } from '../../primitives/calls/search.ts'
import type { StoredVersion } from '../../vault/replication/copies.ts'
import { storedPacks } from '../chain/stored-packs.ts'
import { isSegmentNeeded, segmentAt } from '../chain/stored-segments.ts'
import type { PackDatabase } from './pack-database.ts'

/** A collision costs one more look at the state. */
const PREFIX_BYTES = 8

/** A pack, a version of format 1 or a search segment, with the key of its row. */
export interface BlobUser {
  readonly kind: 'pack' | 'version' | 'segment'
  readonly key: Uint8Array
}

/** What vaults must keep for it at this time. Empty if it is erased or retired. */
export function storedFor(reader: Reader, { kind, key }: BlobUser, nowMs: number): StoredVersion[] {
  if (kind === 'pack') return storedPacks(reader, [{ pack: key, slots: keptFinder(reader)(key) }])
  if (kind === 'segment') {
    const { member, id, row } = segmentAt(reader, key)
    if (!isSegmentNeeded(reader, member, row, nowMs)) return []
    const record = segmentRecord(member, id)
    return [{ record, nodes: row.nodes, custodians: [member], blobs: [row.blob] }]
  }
  const record = key.subarray(0, 32)
  if (isErasedInFormatOne(reader, record)) return []
  const { nodes, custodians, sections } = readVersion(
    reader,
    record,
    Buffer.from(key).readUInt32BE(32),
  )!
  return [{ record, nodes, custodians, blobs: sections.map(({ blob }) => blob) }]
}

function namedBy(reader: Reader, user: BlobUser): Uint8Array[] {
  if (user.kind !== 'pack') return storedFor(reader, user, 0).flatMap(({ blobs }) => blobs)
  const row = reader.get(packs, user.key)
  // An incomplete import may have been dropped, and a planned compaction has no blob yet.
  return row?.nodes.length ? [row, ...row.files].map(({ blob }) => blob) : []
}

export class BlobUses {
  readonly #db: PackDatabase

  constructor(db: PackDatabase) {
    this.#db = db
  }

  add(reader: Reader, user: BlobUser): void {
    const query = 'INSERT OR IGNORE INTO uses VALUES (?, ?, ?)'
    for (const blob of namedBy(reader, user)) {
      const added = this.#db.sql.run(query, blob.subarray(0, PREFIX_BYTES), user.kind, user.key)
      if (added > 0 && user.kind === 'segment')
        this.#db.sql.run('INSERT OR IGNORE INTO segments VALUES (?)', user.key)
    }
  }

  /** The keys of the segments whose blobs have not been deleted yet. */
  segmentsAfter(key: Uint8Array, limit: number): Uint8Array[] {
    const query = 'SELECT key FROM segments WHERE key > ? ORDER BY key LIMIT ?'
    return this.#db.sql.all<BlobUser>(query, key, limit).map((row) => row.key)
  }

  forgetSegment(key: Uint8Array): void {
    this.#db.sql.run('DELETE FROM segments WHERE key = ?', key)
  }

  /** `isKept` can vouch for a pack's own blob, which saves reading its chart. */
  isUsed(
    reader: Reader,
    blob: Uint8Array,
    nowMs: number,
    isKept?: (pack: Uint8Array) => boolean,
  ): boolean {
    const isIt = (other: Uint8Array): boolean => equalBytes(other, blob)
    return this.#db.sql
      .all<BlobUser>('SELECT kind, key FROM uses WHERE blob = ?', blob.subarray(0, PREFIX_BYTES))
      .some(
        (user) =>
          (user.kind === 'pack' && isKept?.(user.key) && isIt(reader.get(packs, user.key)!.blob)) ||
          storedFor(reader, user, nowMs).some(({ blobs }) => blobs.some(isIt)),
      )
  }
}
