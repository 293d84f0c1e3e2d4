/** Opens a segment for one search. A segment without parts is read as its own only part. */
import type { Reader } from '../../contracts/index.ts'
import { partOwners, segments } from '../../contracts/search/tables.ts'
import type { IndexField } from '../../primitives/calls/search.ts'
import type { BlobRef } from '../../privacy/blob.ts'
import { beginsHead, Head, partKey } from '../../privacy/search/parts.ts'
import type { PartEntry } from '../../privacy/search/parts.ts'
import { damaged, postingsIn, Segment, SegmentTables } from '../../privacy/search/segment.ts'
import type { Token } from '../../privacy/search/segment.ts'
import type { SegmentCache } from './segment-cache.ts'

export interface OpenPart {
  readonly tables: SegmentTables
  /** As `Segment.find`. */
  find(field: IndexField, token: Token): Promise<Map<number, boolean>>
}

export interface OpenSegment extends Pick<Head, 'mayHave'> {
  readonly parts: readonly (Pick<PartEntry, 'first' | 'last'> & { open(): Promise<OpenPart> })[]
}

const ALL_ACCOUNTS = { first: new Uint8Array(32), last: new Uint8Array(32).fill(0xff) }

export function asOnePart(tables: Segment): OpenSegment {
  const part: OpenPart = { tables, find: async (field, token) => tables.find(field, token) }
  return { parts: [{ ...ALL_ACCOUNTS, open: async () => part }], mayHave: async () => [true] }
}

async function openPart(
  cache: SegmentCache,
  entry: PartEntry,
  ref: BlobRef | undefined,
): Promise<OpenPart> {
  if (ref === undefined) throw damaged()
  const tables = new SegmentTables({
    subjects: await cache.span(ref, entry.subjects),
    items: await cache.span(ref, entry.items),
    directory: await cache.span(ref, entry.directory),
  })
  const find: OpenPart['find'] = async (field, { key, dates }) => {
    const list = tables.locate(field, partKey(entry.id, key))
    if (list === undefined) return new Map()
    const sealed = await cache.span(ref, { at: entry.lists.at + list.at, length: list.length })
    return postingsIn(sealed, list.key, dates)
  }
  return { tables, find }
}

/** It and its parts throw VAULT_*, CODEC_* and `SEARCH_SEGMENT_DAMAGED`. */
export async function openSegment(
  cache: SegmentCache,
  reader: Reader,
  member: number,
  id: Uint8Array,
): Promise<{ readonly segment: OpenSegment; readonly revision: number }> {
  const row = reader.get(segments, member, id)
  // A search of one part would tell in which range of accounts its hits are.
  if (row === undefined || reader.get(partOwners, member, id) !== undefined) throw damaged()
  const { revision } = row
  if (!beginsHead(await cache.chunk(row.blob, 0)))
    return { segment: asOnePart(new Segment(await cache.whole(row))), revision }
  const head = await Head.open((span) => cache.span(row, span))
  const parts = head.parts.map((entry) => ({
    first: entry.first,
    last: entry.last,
    open: () => openPart(cache, entry, reader.get(segments, member, entry.id)),
  }))
  return { segment: { parts, mayHave: (key) => head.mayHave(key) }, revision }
}
