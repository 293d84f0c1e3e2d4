/** Finds the permit of a search, and checks that it is still open at this node. */
import { readerOf } from '../../contracts/index.ts'
import { openSearchOf } from '../../contracts/search/hits.ts'
import type { OpenSearch } from '../../contracts/search/tables.ts'
import { searchedEvent } from '../../primitives/calls/search.ts'
import type { IndexField, SearchedEvent } from '../../primitives/calls/search.ts'
import { decode } from '../../primitives/codec.ts'
import { awaitEvents } from '../charts/permits.ts'
import type { PermitParts } from '../charts/permits.ts'
import { searchRefusal } from './codes.ts'

export interface SearchPermit extends Omit<SearchedEvent, 'fields'> {
  /** The key that evaluates each term. */
  readonly fields: readonly IndexField[]
  readonly open: OpenSearch
}

export const noPermit = (): Error =>
  searchRefusal('SEARCH_PERMIT_INVALID', 'the caller has no open search that fits this question')

/** Throws `SEARCH_NOT_FINAL` and `SEARCH_PERMIT_INVALID`. */
export async function searchPermit(
  parts: PermitParts,
  search: Uint8Array,
  until: 'committed' | 'final' = 'final',
): Promise<SearchPermit> {
  const events = await awaitEvents(parts, search, until)
  if (events === undefined) throw searchRefusal('SEARCH_NOT_FINAL', 'the search is not final')
  const found = events.find(({ contract, name }) => contract === 'search' && name === 'searched')
  if (found === undefined) throw noPermit()
  const event = decode(searchedEvent, found.data)
  const now = { reader: readerOf(parts.world.view()), timeMs: BigInt(parts.clock.nowMs()) }
  const open = openSearchOf(now, event.requester, search)
  if (open === undefined) throw noPermit()
  const isByName = events.some(({ contract, name }) => contract === 'search' && name === 'byName')
  return { ...event, fields: event.fields.map((field) => (isByName ? 'name' : field)), open }
}
