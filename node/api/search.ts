/** The methods that serve a search, and the auditors' list of searches. */
import { readerOf, takesPart } from '../../contracts/index.ts'
import { fromHex, toHex, u32Bytes } from '../../primitives/bytes.ts'
import { encode } from '../../primitives/codec.ts'
import { SteleError } from '../../primitives/error.ts'
import { signedAnswer } from '../../privacy/search/messages.ts'
import type { SearchStep } from '../../privacy/search/messages.ts'
import type { SearchPort } from '../../rpc/methods/search.ts'
import { ratesOf } from '../../rpc/options.ts'
import type { Caller, PageOf, PageQuery } from '../../rpc/ports.ts'
import { RateLimiter } from '../../rpc/rate-limit.ts'
import type { SearchAnswers, SearchLogEntry } from '../../rpc/shapes/search.ts'
import { isPageCursor, readPage } from '../../state/db/indexes.ts'
import type { SearchRelay } from '../search/relay.ts'
import type { TrailRows } from '../trail/trail-rows.ts'
import { requireCharts } from './charts/chart.ts'
import type { Head } from './head.ts'
import type { NodeView } from './node-view.ts'

type SearchNode = NodeView<'clock' | 'executor' | 'store' | 'world'>

/** For each account. Every voter works on a question, and repeating one costs no budget. */
const QUESTIONS_PER_SECOND = 50

export class NodeSearch implements SearchPort {
  readonly #node: SearchNode
  readonly #relay: SearchRelay
  readonly #head: Head
  readonly #limiter: RateLimiter
  readonly #rows: TrailRows

  constructor(node: SearchNode, relay: SearchRelay, head: Head, rows: TrailRows) {
    this.#rows = rows
    this.#node = node
    this.#relay = relay
    this.#head = head
    const rates = { ...ratesOf(QUESTIONS_PER_SECOND), heavy: QUESTIONS_PER_SECOND }
    this.#limiter = new RateLimiter(rates, node.parts)
  }

  evaluate(question: string, without: readonly number[], caller: Caller): Promise<SearchAnswers> {
    return this.#ask('evaluate', question, without, caller)
  }

  lookup(question: string, without: readonly number[], caller: Caller): Promise<SearchAnswers> {
    return this.#ask('lookUp', question, without, caller)
  }

  async log(
    { atHeight, after, limit, order }: PageQuery,
    caller: Caller,
  ): Promise<PageOf<SearchLogEntry>> {
    const { store, world } = this.#node.parts
    if (caller.kind !== 'auditor' || !takesPart(readerOf(world.view()), caller.member))
      throw new SteleError({ code: 'RPC_FORBIDDEN', message: 'only auditors may list searches' })
    requireCharts(this.#node.parts)
    if (after !== null && !isPageCursor(after))
      throw new SteleError({ code: 'RPC_CURSOR_INVALID', message: 'the cursor is of another list' })
    const top = Math.min(atHeight ?? Infinity, store.height)
    const { rows, next } = await readPage(this.#rows, {
      space: 'searchByMember',
      owner: u32Bytes(caller.member),
      order,
      atHeight: top,
      limit,
      ...(after !== null && { after }),
    })
    const items = rows.map(({ height, value }) => {
      const timeMs = store.keeps(height) ? Number(store.block(height)!.header.timeMs) : null
      return { height, timeMs, event: toHex(value) }
    })
    return { items, next, asOf: this.#head.at(top) }
  }

  async #ask(
    step: SearchStep,
    question: string,
    without: readonly number[],
    { account }: Caller,
  ): Promise<SearchAnswers> {
    this.#limiter.take('heavy', account)
    const { answers, refusals } = await this.#relay.ask(step, fromHex(question), {
      account,
      without,
    })
    return {
      answers: answers.map((each) => toHex(encode(signedAnswer, each))),
      refusals: [...refusals],
    }
  }
}
