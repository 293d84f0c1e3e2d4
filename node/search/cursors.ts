/**
 * Binds the cursor of a search to its requester and its query. Hits are ordered by account. With a
 * cursor from another query, a searcher could count the hits after each known patient, and learn
 * who has a code without an audit entry.
 */
import { LRUCache } from 'lru-cache'
import type { UseSources } from '../../contracts/access/verdict.ts'
import { isSearchable } from '../../contracts/search/request.ts'
import { handleKeys } from '../../contracts/search/tables.ts'
import type { Reader } from '../../contracts/runtime/table.ts'
import { equalBytes, toHex, utf8Bytes } from '../../primitives/bytes.ts'
import { SteleError } from '../../primitives/error.ts'
import { hash } from '../../primitives/hash.ts'
import { openHandle, sealHandle } from '../../privacy/search/handle.ts'
import type { Hits } from '../../privacy/search/handle.ts'
import type { PageCursor, SearchQuery } from '../../privacy/search/messages.ts'
import type { SearchPermit } from './permit.ts'

/** Hits are ordered by member, then by account, then by entry key. */
export interface CursorPosition extends Hits {
  readonly member: number
}

/** The part of a query that concerns one member's index. */
export interface IndexQuery {
  readonly segments: readonly Uint8Array[]
  readonly terms: SearchQuery['terms']
  /** By term, then by segment. */
  readonly tokens: NonNullable<SearchQuery['tokens'][number]>
}

export interface Resumed {
  readonly after: CursorPosition | undefined
  /** By target. Null leaves a target out. */
  readonly queries: readonly (IndexQuery | null)[]
}

const REMEMBERED_BYTES = 32 * 1024 * 1024
/** A token's key and the objects around it. */
const TOKEN_BYTES = 512

const invalid = (message: string): SteleError =>
  new SteleError({ code: 'RPC_CURSOR_INVALID', message })

const digestOf = (value: unknown): Uint8Array =>
  hash('search-cursor', utf8Bytes(JSON.stringify(value))).subarray(0, 16)

const segmentsDigest = ({ segments }: IndexQuery): Uint8Array => digestOf(segments.map(toHex))

/** The order of clauses and terms does not matter. */
function queryDigest({ segments, terms, tokens }: IndexQuery): Uint8Array {
  const textOf = (i: number): string =>
    `${terms[i]!.field} ${tokens[i]!.map(({ key, dates }) => toHex(key) + (dates && toHex(dates)))}`
  const clauses = [...Map.groupBy([...terms.keys()], (i) => terms[i]!.clause).values()]
  return digestOf([segments.map(toHex), clauses.map((each) => each.map(textOf).sort()).sort()])
}

/** Takes the place of the search id in a handle's key, so that no handle is a cursor. */
function audienceOf(search: Uint8Array, { requester, open }: SearchPermit): Uint8Array {
  const use = digestOf([open.kind, open.purpose, open.fields.toSorted()])
  return hash('search-cursor', search, requester, use)
}

export class SearchCursors {
  /** Digest → the query of a cursor that this node gave out. */
  readonly #queries = new LRUCache<string, IndexQuery>({
    maxSize: REMEMBERED_BYTES,
    sizeCalculation: ({ tokens }) =>
      tokens.flat().reduce((sum, { dates }) => sum + TOKEN_BYTES + (dates?.length ?? 0), 1),
  })

  /** Every node seals the same cursor. */
  seal(reader: Reader, permit: SearchPermit, query: IndexQuery, last: CursorPosition): PageCursor {
    const { member, subject, keys } = last
    const { search } = permit
    const digest = queryDigest(query)
    // A decoded token is a view that would keep its whole request in memory.
    const tokens = query.tokens.map((list) =>
      list.map(({ key, dates }) => ({
        key: Uint8Array.from(key),
        dates: dates && Uint8Array.from(dates),
      })),
    )
    const segments = query.segments.map((id) => Uint8Array.from(id))
    this.#queries.set(toHex(digest), { ...query, segments, tokens })
    const sealed = { subject, keys: [segmentsDigest(query), digest, ...keys] }
    const handle = sealHandle(reader.get(handleKeys, member)!, audienceOf(search, permit), sealed)
    return { search, member, handle }
  }

  /** Where a page starts, and what to look up. Throws `RPC_CURSOR_INVALID`. */
  resume(
    { reader, timeMs }: Pick<UseSources, 'reader' | 'timeMs'>,
    permit: SearchPermit,
    { terms, tokens }: SearchQuery,
    cursor: PageCursor | null,
  ): Resumed {
    const queries = permit.targets.map(({ segments }, i): IndexQuery | null => {
      const byTerm = tokens[i]
      return byTerm ? { segments, terms, tokens: byTerm } : null
    })
    if (cursor === null) return { after: undefined, queries }
    const { search, member, handle } = cursor
    const key = reader.get(handleKeys, member)
    const opened = key && openHandle(key, audienceOf(search, permit), handle)
    if (opened === undefined) throw invalid('this account got no such cursor for this query')
    const [segments, digest, ...keys] = opened.keys
    const target = permit.targets.findIndex((each) => each.member === member)
    const asked = queries[target]
    if (asked && !equalBytes(queryDigest(asked), digest!)) {
      if (equalBytes(segmentsDigest(asked), segments!))
        throw invalid('the cursor is of another query')
      // Tokens differ in every segment, so a node cannot compare queries across a change of the
      // index. It goes on with the cursor's own query, whatever the new one asks.
      const earlier = this.#queries.get(toHex(digest!))
      if (!earlier?.segments.every((id) => isSearchable(reader, member, id, timeMs)))
        throw invalid('the index has changed since the previous page; search again from the start')
      queries[target] = earlier
    }
    return { after: { member, subject: opened.subject, keys }, queries }
  }
}
