/** Methods that serve a permitted search, and list searches for auditors. */
import { Type } from 'typebox'
import { HOLDERS_MAX } from '../../primitives/calls/charts/charts.ts'
import { consistency, fresh, FRESHNESS_ERRORS } from '../consistency.ts'
import { toPage, toPageQuery } from '../cursor.ts'
import type { Caller, PageOf, PageQuery, ReadBarrier } from '../ports.ts'
import { methodDefiner } from '../registry.ts'
import { SAMPLE, SAMPLE_AS_OF, SAMPLE_TIME_MS } from '../samples.ts'
import { auth, cursor, hexUpTo, limit, nodeNumber, page } from '../schema.ts'
import { searchAnswers, searchLogEntry } from '../shapes/search.ts'
import type { SearchAnswers, SearchLogEntry } from '../shapes/search.ts'
import { callerOf } from '../signed.ts'

export interface SearchPort {
  evaluate(question: string, without: readonly number[], caller: Caller): Promise<SearchAnswers>
  lookup(question: string, without: readonly number[], caller: Caller): Promise<SearchAnswers>
  log(page: PageQuery, caller: Caller): Promise<PageOf<SearchLogEntry>>
}

export interface SearchPorts {
  readonly search: SearchPort
  readonly reads: ReadBarrier
}

const defineMethod = methodDefiner<SearchPorts>()

const step = {
  params: {
    question: hexUpTo(480 * 1024, 'the encoded question (docs/reference/spec/search.md)'),
    without: Type.Optional(
      Type.Array(nodeNumber, {
        maxItems: HOLDERS_MAX,
        description: 'nodes that have answered already; the node then waits for all others',
      }),
    ),
    auth,
  },
  result: searchAnswers,
  examples: [
    {
      name: 'one node is down',
      params: { question: SAMPLE.bytes, auth: SAMPLE.auth },
      result: { answers: [SAMPLE.bytes], refusals: [{ node: 4, code: 'UNREACHABLE' }] },
    },
  ],
  access: 'signed',
  rateClass: 'heavy',
  timeoutMs: 15_000,
} as const

const errors = ['RPC_UNAUTHENTICATED', 'SEARCH_NOT_FINAL', 'SEARCH_PERMIT_INVALID'] as const

const evaluate = defineMethod({
  ...step,
  name: 'search_evaluate',
  summary: "Has the holders of the index keys evaluate a search's blinded terms.",
  description:
    'For the account that made the search, while its permit is open. The node asks every voter, and returns once a quorum has answered. Each answer has a proof.',
  errors: [...errors, 'SEARCH_POINT_INVALID'],
  handle: (ports, { question, without = [] }, context) =>
    ports.search.evaluate(question, without, callerOf(context)),
})

const lookup = defineMethod({
  ...step,
  name: 'search_lookup',
  summary: 'Returns one page of sealed hits from each of a quorum of nodes.',
  description:
    'For the account that made the search. A permit serves one query, which can be repeated and paged. Only hits that consent and policy permit are on a page, and only `access.requestHit` opens them.',
  errors: [...errors, 'SEARCH_PERMIT_USED', 'SEARCH_QUERY_INVALID', 'RPC_CURSOR_INVALID'],
  handle: (ports, { question, without = [] }, context) =>
    ports.search.lookup(question, without, callerOf(context)),
})

const log = defineMethod({
  name: 'search_log',
  summary:
    "Lists the searches by the accounts of the caller's institution, and those of its index.",
  description:
    'For auditors. Newest first, and refused searches too. `timeMs` is null if the node has pruned the block.',
  params: { auth, limit: Type.Optional(limit), cursor: Type.Optional(cursor), consistency },
  result: page(searchLogEntry),
  errors: [
    'RPC_UNAUTHENTICATED',
    'RPC_FORBIDDEN',
    'RPC_CURSOR_INVALID',
    'UPGRADE_VOTE_MISSING',
    ...FRESHNESS_ERRORS,
  ],
  examples: [
    {
      name: 'one search',
      params: { auth: SAMPLE.auth },
      result: {
        items: [{ height: 1000, timeMs: SAMPLE_TIME_MS, event: SAMPLE.bytes }],
        nextCursor: null,
        asOf: SAMPLE_AS_OF,
      },
    },
  ],
  access: 'signed',
  rateClass: 'read',
  handle: async (ports, params, context) => {
    await fresh(ports, params.consistency, context)
    const key = { method: 'search_log', of: '', order: 'newest' } as const
    return toPage(key, await ports.search.log(toPageQuery(key, params), callerOf(context)))
  },
})

export const searchMethods = [evaluate, lookup, log] as const
