/** Says which blobs of the search index vaults must keep. */
import { custodianMember } from '../../contracts/charts/read.ts'
import type { Reader } from '../../contracts/index.ts'
import { readParameters } from '../../contracts/membership/members.ts'
import { drafts, partOwners, segments } from '../../contracts/search/tables.ts'
import type { SegmentRow } from '../../contracts/search/tables.ts'
import { equalBytes } from '../../primitives/bytes.ts'
import { SEARCH_LIMITS, searchCalls } from '../../primitives/calls/search.ts'
import type { StoredSegment } from '../../primitives/calls/search.ts'
import { decode } from '../../primitives/codec.ts'

/** A retired segment stays until the last search that could name it has ended. */
export function isSegmentNeeded(
  reader: Reader,
  member: number,
  { retiredMs }: SegmentRow,
  timeMs: number,
): boolean {
  // Its successor has indexed the charts of a member that left.
  if (custodianMember(reader, member) !== member) return false
  if (retiredMs === null) return true
  return timeMs <= Number(retiredMs + SEARCH_LIMITS.retiredMs) + readParameters(reader).permitMsMax
}

/** A part is retired with its segment, or at once if that was given up as a draft. */
export function segmentRowOf(
  reader: Reader,
  member: number,
  id: Uint8Array,
): SegmentRow | undefined {
  const row = reader.get(segments, member, id)
  const owner = row?.retiredMs === null ? reader.get(partOwners, member, id) : undefined
  if (row === undefined || owner === undefined) return row
  const segment = reader.get(segments, member, owner)
  const draft = reader.get(drafts, member)
  if (segment !== undefined) return { ...row, retiredMs: segment.retiredMs }
  return draft !== undefined && equalBytes(draft.id, owner) ? row : { ...row, retiredMs: 0n }
}

/** The blobs that a successful call of `search` has added. */
export function segmentsStoredBy(call: string, args: Uint8Array): StoredSegment[] {
  if (call === 'assemble') return [decode(searchCalls.assemble, args).segment]
  if (call === 'publish') return [decode(searchCalls.publish, args).segment ?? []].flat()
  if (call === 'stage') return [decode(searchCalls.stage, args).part ?? []].flat()
  if (call !== 'amend') return []
  const { segment, part } = decode(searchCalls.amend, args)
  return part === null ? [segment] : [segment, part]
}

/** The rows of `segments` to which a successful call of `search` has given a blob. */
export function segmentIdsWrittenBy(call: string, args: Uint8Array): Uint8Array[] {
  const ids = segmentsStoredBy(call, args).map(({ id }) => id)
  return call === 'amend' ? [...ids, decode(searchCalls.amend, args).former] : ids
}

/** The row under a key of the table `segments`. */
export function segmentAt(
  reader: Reader,
  key: Uint8Array,
): { readonly member: number; readonly id: Uint8Array; readonly row: SegmentRow } {
  const member = new DataView(key.buffer, key.byteOffset, 4).getUint32(0)
  const id = key.subarray(4)
  return { member, id, row: segmentRowOf(reader, member, id)! }
}
