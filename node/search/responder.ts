/** This node's own answers to the two steps of a search. */
import { LRUCache } from 'lru-cache'
import { entriesUpTo } from '../../primitives/collections/cache-limit.ts'
import { readerOf } from '../../contracts/index.ts'
import { sourcesAt } from '../../contracts/access/sources.ts'
import { dealingOf } from '../../contracts/search/version-3.ts'
import { FULL_SPEED, gently, type Pause } from '../../host/gently.ts'
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import { INDEX_FIELDS, blindedHash } from '../../primitives/calls/search.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import type { Logger } from '../../primitives/ports.ts'
import { verify } from '../../primitives/signature.ts'
import { systemRandom } from '../../host/system.ts'
import { searchError } from '../../privacy/search/errors.ts'
import { loadGroup } from '../../privacy/search/group.ts'
import { batchesOf, permitHash, queryBytes } from '../../privacy/search/messages.ts'
import { NOT_ASKED, QUESTION_LIMITS } from '../../privacy/search/messages.ts'
import type { EvaluateQuestion, Evaluations } from '../../privacy/search/messages.ts'
import type { LookUpAnswer, LookUpQuestion, SearchQuery } from '../../privacy/search/messages.ts'
import { evaluateBlinded } from '../../privacy/search/oprf.ts'
import type { Evaluation } from '../../privacy/search/oprf.ts'
import type { ReadBarrier } from '../../rpc/ports.ts'
import type { PermitParts } from '../charts/permits.ts'
import type { PackInventory } from '../records/pack-inventory.ts'
import type { NodeParts } from '../runtime/node-parts.ts'
import { candidatesOf, EVERYONE } from './candidates.ts'
import type { Candidates } from './candidates.ts'
import { searchRefusal } from './codes.ts'
import { SearchCursors } from './cursors.ts'
import type { IndexQuery, CursorPosition } from './cursors.ts'
import { pageOf } from './hit-pages.ts'
import type { SearchKeyStore } from './key-store.ts'
import { matchesIn } from './matches.ts'
import type { Match } from './matches.ts'
import { openSegment } from './open-segment.ts'
import { noPermit } from './permit.ts'
import type { SearchPermit } from './permit.ts'
import type { SegmentCache } from './segment-cache.ts'

export interface ResponderParts {
  readonly parts: PermitParts & Pick<NodeParts, 'config'>
  readonly keys: Pick<SearchKeyStore, 'shares' | 'sharesByNumber'>
  readonly segments: SegmentCache
  readonly inventory: Pick<PackInventory, 'catchUp' | 'isBuilt' | 'map'>
  readonly reads: ReadBarrier
  readonly logger: Logger
}

/** Far more than can be open at once. */
const QUERIES_REMEMBERED = 50_000
const BARRIER_MS = 3_000
/** By then the searcher has stopped waiting. */
const INDEX_READ_MS_MAX = 20_000

function fitsPermit(
  { fields, targets, dated }: SearchPermit,
  { terms, tokens }: SearchQuery,
): boolean {
  return (
    terms.length === fields.length &&
    terms.every(({ field }, i) => field === fields[i]) &&
    tokens.length === targets.length &&
    tokens.every(
      (byTerm, i) =>
        byTerm === null ||
        (byTerm.length === terms.length &&
          byTerm.every(({ length }) => length === targets[i]!.segments.length) &&
          (dated || byTerm.flat().every(({ dates }) => dates === null))),
    )
  )
}

export class SearchResponder {
  /** The node in whose name the answers are signed. */
  readonly node: number
  readonly #with: ResponderParts
  /** Search id → the query that it was used for. */
  readonly #queries = new LRUCache<string, Uint8Array>(entriesUpTo(QUERIES_REMEMBERED))
  readonly #cursors = new SearchCursors()

  constructor(collaborators: ResponderParts) {
    this.node = collaborators.parts.config.node
    this.#with = collaborators
  }

  /** Throws `SEARCH_PERMIT_INVALID` and `SEARCH_POINT_INVALID`. */
  async evaluate(
    permit: SearchPermit,
    { queryKey, elements }: EvaluateQuestion,
  ): Promise<Evaluations> {
    const batches = batchesOf(permit)
    const count = batches.flat().reduce((sum, { positions }) => sum + positions.length, 0)
    const isNamed = equalBytes(permitHash(queryKey, blindedHash(elements)), permit.blinded)
    if (!isNamed || elements.length !== count) throw noPermit()
    if (elements.some((element) => element.every((byte) => byte === 0)))
      throw searchError('SEARCH_POINT_INVALID', 'an element is the identity')
    const group = await loadGroup()
    const pause = gently(undefined, FULL_SPEED)
    const answer: Evaluations = []
    for (const [i, { member, dealing }] of permit.targets.entries()) {
      const isAsked = batches[i]!.some(({ positions }) =>
        positions.some((position) => !equalBytes(elements[position]!, NOT_ASKED)),
      )
      const shares = isAsked ? await this.#shares(member, dealing) : undefined
      const lacksKey = permit.fields.includes('name') && shares?.length !== INDEX_FIELDS.length
      if (shares === undefined || lacksKey) {
        answer.push(null)
        continue
      }
      const done: Evaluation[] = []
      for (const { field, positions } of batches[i]!) {
        const blinded = positions.map((position) => elements[position]!)
        done.push(
          evaluateBlinded(group, shares[INDEX_FIELDS.indexOf(field)]!, blinded, systemRandom),
        )
        await pause()
      }
      answer.push(done.map(({ elements: points, proof }) => ({ elements: [...points], proof })))
    }
    return answer
  }

  /** Throws `SEARCH_PERMIT_INVALID`, `SEARCH_PERMIT_USED`, `SEARCH_QUERY_INVALID` and `RPC_CURSOR_INVALID`. */
  async lookUp(permit: SearchPermit, question: LookUpQuestion): Promise<LookUpAnswer> {
    const { parts, inventory, logger } = this.#with
    const { world, store } = parts
    this.#admit(permit, question)
    if (question.round > 0) await this.#with.reads.linearizable(AbortSignal.timeout(BARRIER_MS))
    const { height } = world
    const reader = readerOf(world.view())
    // By the block's time, honest nodes at one height agree on whether a consent has ended.
    const { timeMs } = store.block(height)!.header
    const sources = sourcesAt(reader, timeMs)
    const pause = gently(undefined, FULL_SPEED)
    const { after, queries } = this.#cursors.resume(sources, permit, question.query, question.after)
    const candidates = await candidatesOf(inventory, sources, permit).catch((error: unknown) => {
      logger.warn(
        { code: errorCode(error) },
        'a search judges every match, without the map of packs',
      )
      return EVERYONE
    })
    const matchesOf = (target: number): AsyncIterable<Match | undefined> =>
      this.#matches(permit.targets[target]!.member, queries[target]!, after, candidates, pause)
    const found = await pageOf(sources, permit, { after, limit: question.limit }, matchesOf, pause)
    const last = found.next
    const target = permit.targets.findIndex(({ member }) => member === last?.member)
    const next = last && this.#cursors.seal(reader, permit, queries[target]!, last)
    const page = { ...found, next }
    return { height: world.height === height ? BigInt(height) : null, page }
  }

  /** An abandoned dealing can have the same number, so the ledger's is preferred while it is there. */
  #shares(member: number, number: number): Promise<readonly bigint[] | undefined> {
    const { keys, parts } = this.#with
    const dealing = dealingOf(readerOf(parts.world.view()), member)!
    return dealing.number === number
      ? keys.shares(member, dealing)
      : keys.sharesByNumber(member, number)
  }

  #admit(permit: SearchPermit, question: LookUpQuestion): void {
    const { search, queryKey, elements, query, signature, limit } = question
    const asked = queryBytes(search, query)
    const isNamed = equalBytes(permitHash(queryKey, elements), permit.blinded)
    if (!isNamed || !verify(queryKey, asked, signature)) throw noPermit()
    if (!fitsPermit(permit, query))
      throw searchRefusal('SEARCH_QUERY_INVALID', 'the tokens are not those of the permit')
    if (limit < 1 || limit > QUESTION_LIMITS.pageMax)
      throw searchRefusal('SEARCH_QUERY_INVALID', `a page has 1 to ${QUESTION_LIMITS.pageMax} hits`)
    const earlier = this.#queries.get(toHex(search))
    if (earlier !== undefined && !equalBytes(earlier, asked))
      throw searchRefusal('SEARCH_PERMIT_USED', 'the permit was used for another query')
    this.#queries.set(toHex(search), asked)
  }

  async *#matches(
    member: number,
    query: IndexQuery | null,
    after: CursorPosition | undefined,
    candidates: Candidates,
    pause: Pause,
  ): AsyncGenerator<Match | undefined> {
    if (query === null) return
    const { segments: ids, terms, tokens: byTerm } = query
    const reader = readerOf(this.#with.parts.world.view())
    const deadline = performance.now() + INDEX_READ_MS_MAX
    const pauseInTime = async (): Promise<void> => {
      if (performance.now() < deadline) return pause()
      throw new SteleError({ code: 'RPC_TIMED_OUT', message: 'the search took too long' })
    }
    try {
      const loading = ids.map(async (id, i) => ({
        ...(await openSegment(this.#with.segments, reader, member, id)),
        tokens: byTerm.map((list) => list[i]!),
      }))
      const from = after?.member === member ? after.subject : undefined
      yield* matchesIn(await Promise.all(loading), terms, pauseInTime, from, candidates)
    } catch (error) {
      if (!(error instanceof SteleError)) throw error
      this.#with.logger.warn({ member, code: error.code }, 'a search index could not be read')
      yield undefined
    }
  }
}
