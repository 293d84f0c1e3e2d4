/** Says which blobs of the search index vaults must keep. */
import { custodianMember } from '../../contracts/charts/read.ts'
import type { Reader } from '../../contracts/index.ts'
import { readParameters } from '../../contracts/membership/members.ts'
import { segments } from '../../contracts/search/tables.ts'
import type { SegmentRow } from '../../contracts/search/tables.ts'
import { SEARCH_LIMITS } from '../../primitives/calls/search.ts'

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

/** The row under a key of the table `segments`. */
export function segmentAt(
  reader: Reader,
  key: Uint8Array,
): { readonly member: number; readonly id: Uint8Array; readonly row: SegmentRow } {
  const [member, id] = [new DataView(key.buffer, key.byteOffset, 4).getUint32(0), key.subarray(4)]
  return { member, id, row: reader.get(segments, member, id)! }
}
