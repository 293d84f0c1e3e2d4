/** Lists who searched an institution's index, and what its own accounts searched. */
import type { SearchField } from '../../../primitives/calls/policy.ts'
import { searchedEvent } from '../../../primitives/calls/search.ts'
import type { SearchedEvent } from '../../../primitives/calls/search.ts'
import { decode } from '../../../primitives/codec.ts'
import { attemptInto } from '../../audit/attempt.ts'
import type { AuditGap } from '../../audit/attempt.ts'
import { loadRequesters } from '../../audit/requesters.ts'
import type { Requester } from '../../audit/requesters.ts'
import type { Client, SignedOptions } from '../../create-client.ts'
import { bytesOf } from '../../hex.ts'

export interface LoggedSearch extends Pick<
  SearchedEvent,
  'search' | 'requester' | 'kind' | 'purpose' | 'outcome'
> {
  readonly height: number
  /** Null if the node has pruned the block. */
  readonly timeMs: number | null
  /** Who the requester is. Null if the account could not be proven. */
  readonly person: Requester | null
  /** Distinct, and with `date` for a range. The terms themselves are on no node. */
  readonly fields: readonly SearchField[]
  readonly terms: number
  /** The members whose indexes it covered. */
  readonly hospitals: readonly number[]
}

export interface SearchLog {
  /** Newest first. */
  readonly searches: readonly LoggedSearch[]
  /** Pass it as `after` for older searches. Null if there are none. */
  readonly next: string | null
  readonly gaps: readonly AuditGap[]
}

export interface SearchLogOptions extends SignedOptions {
  /** Default: 50. At most 500. */
  readonly limit?: number | undefined
  readonly after?: string | undefined
}

/** For auditors. The list is one node's word; `getProof` proves an entry by its `search`. */
export async function listSearches(
  client: Client,
  { limit = 50, after, ...options }: SearchLogOptions = {},
): Promise<SearchLog> {
  const params = {
    limit,
    consistency: 'linearizable',
    ...(after !== undefined && { cursor: after }),
  } as const
  const { items, nextCursor } = await client.callSigned('search_log', params, options)
  const events = items.map(({ event }) => decode(searchedEvent, bytesOf('event', event)))
  const gaps: AuditGap[] = []
  const attempt = attemptInto(gaps, options.signal)
  const ids = events.map(({ requester }) => requester)
  const personAt = await attempt('requesters', () => loadRequesters(client, ids, attempt, options))
  const searches = items.map(({ height, timeMs }, i): LoggedSearch => {
    const { search, requester, kind, purpose, outcome, fields, dated, targets } = events[i]!
    return {
      search,
      height,
      timeMs,
      requester,
      person: personAt?.(requester, timeMs ?? undefined) ?? null,
      kind,
      purpose,
      fields: [...new Set(dated ? [...fields, 'date' as const] : fields)],
      terms: fields.length,
      hospitals: targets.map(({ member }) => member),
      outcome,
    }
  })
  return { searches, next: nextCursor, gaps }
}
