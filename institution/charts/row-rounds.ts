/**
 * Batches reads of the ledger: what concurrent requests ask of the institution's own node leaves in
 * one `visit_rows` call, a round.
 */
import { setImmediate } from 'node:timers/promises'
import type { ChartLog } from '../../client/actions/get-chart-log.ts'
import { followChartLog, followWith } from '../../client/charts/log-cache.ts'
import { fetchedRowsOf, fetchRows } from '../../client/charts/log-pages.ts'
import type { Client, SignedOptions } from '../../client/create-client.ts'
import { Rounds } from '../../client/packs/rounds.ts'
import { toHex } from '../../primitives/bytes.ts'
import { errorCode } from '../../primitives/error.ts'
import { ROW_LIMITS } from '../../primitives/rows/row-limits.ts'
import type { RpcParams, RpcResult } from '../../primitives/rpc-types.ts'

/** Runs a call at the own node. Undefined if that cannot be asked now. */
export type AskNode = <T>(
  call: (node: Client, options: SignedOptions) => Promise<T>,
) => Promise<T | undefined>

type Question = Partial<RpcParams<'visit_rows'>>
type Answer = RpcResult<'visit_rows'>

/** Rounds without limits of their own. The number of open requests bounds their queue. */
export const UNBOUNDED_ROUNDS = {
  itemsMax: Infinity,
  bytesMax: Infinity,
  waitingMax: Infinity,
  runningMax: Infinity,
  patienceMs: 250,
} as const

/** A question waits at most this long for a running round, which may need a long round trip. */
const QUEUE_MS = 20

/** How an earlier release, or the node of another member, refuses a round. */
const UNSUPPORTED = ['RPC_PARAMS_INVALID', 'RPC_METHOD_UNKNOWN', 'RPC_FORBIDDEN']
const UNSUPPORTED_MS = 60_000

const roundsByClient = new WeakMap<Client, RowRounds>()

/** From now on, the client's writes read their charts in these rounds. */
export function shareRows(client: Client, ask: AskNode = (call) => call(client, {})): RowRounds {
  const rounds = new RowRounds(client, ask)
  roundsByClient.set(client, rounds)
  return rounds
}

/** Whether `shareRows` was called for this client. */
export const isBatchingReads = (client: Client): boolean => roundsByClient.has(client)

/** As `followChartLog`. A log that came in a round also has `collection`. */
export const readLog = (client: Client, subject: Uint8Array): Promise<ChartLog> =>
  roundsByClient.get(client)?.log(subject) ?? followChartLog(client, subject)

/**
 * Every answer includes all blocks that were committed before its question: a question joins only
 * a round that has not left. What a round leaves unanswered is asked alone, and gets its own error.
 */
export class RowRounds {
  readonly #client: Client
  readonly #ask: AskNode
  readonly #rounds = new Rounds<Question, Answer | undefined>(
    { ...UNBOUNDED_ROUNDS, itemsMax: ROW_LIMITS.questions, patienceMs: QUEUE_MS },
    (questions) => this.#send(questions),
  )
  /** By subject, the read whose question has not left yet. */
  readonly #unsent = new Map<string, Promise<ChartLog>>()
  #gathering: Promise<void> | undefined
  #unsupportedUntilMs = 0

  constructor(client: Client, ask: AskNode) {
    this.#client = client
    this.#ask = ask
  }

  /**
   * Reads at most `ROW_LIMITS.keysEach` state keys, given in hex. Undefined if the own node cannot
   * be asked.
   */
  async values(keys: readonly string[]): Promise<Answer | undefined> {
    const fromRound = await this.#join({ keys })
    return (
      fromRound ?? this.#ask((node, options) => node.callSigned('visit_rows', { keys }, options))
    )
  }

  /** Whether the node confirms the account's read-back approval. False if it did not say. */
  async confirmsReadBack(account: string): Promise<boolean> {
    const answer = await this.#join({ readBack: [account] })
    const confirmedAccounts = answer?.readBack ?? []
    return confirmedAccounts.includes(account)
  }

  /** Follows a chart's log. Callers share one read until its question leaves. */
  log(id: Uint8Array): Promise<ChartLog> {
    const subject = toHex(id)
    if (this.#unsent.has(subject)) return this.#unsent.get(subject)!
    const stopSharing = (): void => {
      this.#unsent.delete(subject)
    }
    const log = followWith(this.#client, id, async (from) => {
      const answer = await this.#join({ charts: [{ subject, from }] }, stopSharing)
      const chart = answer?.charts?.[0]
      if (!chart) return fetchRows(this.#client, id, from, {})
      return { ...fetchedRowsOf(chart), collection: chart.collection }
    })
    this.#unsent.set(subject, log)
    return log
  }

  /** Adds a question to the next round. The questions of one turn of the event loop leave together. */
  async #join(question: Question, beforeLeaving?: () => void): Promise<Answer | undefined> {
    this.#gathering ??= setImmediate().then(() => {
      this.#gathering = undefined
    })
    await this.#gathering
    beforeLeaving?.()
    return performance.now() < this.#unsupportedUntilMs ? undefined : this.#rounds.join(question, 0)
  }

  /** Asks all questions in one call, and gives each its part of the answer. Empty if none came. */
  async #send(questions: readonly Question[]): Promise<Answer[]> {
    const keys = [...new Set(questions.flatMap((each) => each.keys ?? []))]
    const charts = questions.flatMap((each) => each.charts ?? [])
    const readBack = questions.flatMap((each) => each.readBack ?? [])
    const answer = await this.#ask((node, options) =>
      node.callSigned('visit_rows', { keys, charts, readBack }, options).catch((error: unknown) => {
        if (!UNSUPPORTED.includes(errorCode(error) ?? '')) throw error
        this.#unsupportedUntilMs = performance.now() + UNSUPPORTED_MS
      }),
    )
    if (!answer) return []
    const values = new Map(keys.map((key, at) => [key, answer.values[at]!]))
    const logs = new Map(charts.map((chart, at) => [chart, answer.charts?.[at] ?? null]))
    return questions.map((each) => ({
      ...answer,
      values: each.keys?.map((key) => values.get(key)!) ?? [],
      charts: each.charts?.map((chart) => logs.get(chart)!) ?? [],
    }))
  }
}
