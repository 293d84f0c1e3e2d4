/**
 * Answers the questions that readers elsewhere put about the charts of this institution (ADR 0182).
 *
 * The node says who may open what. The permit is proven here, and the answer is sealed to its
 * reader key, so a node alone can get no answer that it could read. Nothing of a question is logged.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { LRUCache } from 'lru-cache'
import { decisionOf } from '../../client/actions/request-access.ts'
import { waitForReceipt } from '../../client/actions/wait-for-receipt.ts'
import type { Client } from '../../client/create-client.ts'
import { bytesOf } from '../../client/hex.ts'
import { partOf } from '../../contracts/access/chart-decision.ts'
import type { Task } from '../../host/tasks.ts'
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import type { DecisionEvent } from '../../primitives/calls/access.ts'
import { decode, encode } from '../../primitives/codec.ts'
import { errorCode } from '../../primitives/error.ts'
import type { Logger } from '../../primitives/ports.ts'
import type { RpcResult } from '../../primitives/rpc-types.ts'
import { isKeeperKind, KEEPER_KINDS, type KeeperKind } from '../../privacy/keeper-kinds.ts'
import {
  keeperWorkMs,
  openQuestion,
  questionId,
  sealAnswer,
} from '../../privacy/keeper-messages.ts'
import { signedAnswer, signedQuestion } from '../../privacy/keeper-messages.ts'
import type { SignedQuestion } from '../../privacy/keeper-messages.ts'
import type { CandidateIndex } from '../candidates/candidate-index.ts'
import { permittedEntries, type Judge } from './permitted-entries.ts'
import { PROPOSERS, type ProposerParts } from './proposers.ts'

const WAIT_MS = 20_000
/** The time for a call, beyond the wait that it asks for. */
const CALL_MS = 5_000
/** The pause after the node gave no questions: it is down, older, or another institution's. */
const PAUSE_MS = { retryable: 1_000, lasting: 30_000 } as const
/** The questions of one member that may be at work, with those whose readers have given up. */
const AT_WORK_MAX = 32
const PERMITS_MAX = 1024

export interface AnswererParts {
  /** Signs as the institution, and holds its seal key. */
  readonly client: Client
  readonly candidates: CandidateIndex
  readonly summaries: ProposerParts['summaries']
  /** Resolves once the custodian may give anything out. Else throws. */
  readonly mayAnswer: () => Promise<void>
  /** Whether this is an inherited chart that is still being restored. */
  readonly isPending: (subject: Uint8Array) => Promise<boolean>
  readonly logger: Logger
  readonly signal: AbortSignal
}

type Item = RpcResult<'keeper_questions'>['items'][number]

async function proposeAs<K extends KeeperKind>(
  kind: K,
  value: Uint8Array,
  parts: ProposerParts,
): Promise<Uint8Array | null> {
  const { question, answer } = KEEPER_KINDS[kind]
  const proposal = await PROPOSERS[kind](decode(question, value), parts)
  return proposal && encode(answer, proposal)
}

export class Answerer {
  readonly background: readonly Task[]
  readonly #parts: AnswererParts
  /** The work on questions that has not ended. None of it rejects. */
  readonly #underWay = new Set<Promise<unknown>>()
  readonly #atWork = new Map<number, number>()
  readonly #permits = new LRUCache<string, DecisionEvent>({ max: PERMITS_MAX })

  constructor(parts: AnswererParts) {
    this.#parts = parts
    const schedule = { firstMs: 0, intervalMs: 0, retryMs: PAUSE_MS.retryable }
    const failure = "readers' questions could not be fetched"
    this.background = [{ schedule, failure, pass: () => this.#takeQuestions() }]
  }

  /** Waits for the answers that are under way. */
  async close(): Promise<void> {
    while (this.#underWay.size > 0) await Promise.all(this.#underWay)
  }

  #track<T>(work: Promise<T>): Promise<T> {
    const tracked = work.finally(() => this.#underWay.delete(tracked))
    this.#underWay.add(tracked)
    return tracked
  }

  /** Waits at the node for questions, and starts to answer them. */
  async #takeQuestions(): Promise<void> {
    const { client, logger, signal } = this.#parts
    const options = { signal, retries: 0, timeoutMs: WAIT_MS + CALL_MS }
    function report(error: unknown): void {
      if (!signal.aborted) logger.warn({ code: errorCode(error) }, 'a reader was not answered')
    }
    try {
      const { items } = await client.callSigned('keeper_questions', { waitMs: WAIT_MS }, options)
      for (const item of items) void this.#track(this.#answer(item).catch(report))
    } catch (error) {
      const code = errorCode(error)
      // Readers then list the chart, and the other tasks report a node that is down.
      logger.debug({ code }, "the node gives no readers' questions")
      const isLasting = code === 'RPC_METHOD_UNKNOWN' || code === 'RPC_FORBIDDEN'
      await sleep(isLasting ? PAUSE_MS.lasting : PAUSE_MS.retryable, undefined, { signal })
    }
  }

  async #answer({ question: hex, member, height }: Item): Promise<void> {
    const { client, signal } = this.#parts
    const question = decode(signedQuestion, bytesOf('question', hex))
    const { readerKey } = await this.#provenPermit(question)
    const value = await this.#proposeInTime(question, member)
    const content = { height: BigInt(height), value: value ?? null, isAtWork: value === undefined }
    const keys = { operator: client.signer().signer, readerKey }
    const sealed = await sealAnswer(client.chain.id, question, content, keys)
    const answer = toHex(encode(signedAnswer, sealed))
    await client.callSigned('keeper_answer', { answer }, { signal, retries: 0 })
  }

  /** Returns the final decision that the question names. Throws unless it permits the question. */
  async #provenPermit({ body }: SignedQuestion): Promise<DecisionEvent> {
    const { client, signal } = this.#parts
    const name = toHex(body.permit)
    const decision =
      this.#permits.get(name) ??
      decisionOf(await waitForReceipt(client, body.permit, { signal, waitMs: CALL_MS }))
    this.#permits.set(name, decision)
    const fits =
      decision.decision === 'permit' &&
      partOf(decision) === 'body' &&
      equalBytes(decision.requester, body.reader) &&
      equalBytes(decision.subject, body.subject) &&
      client.nowMs() < decision.until
    if (!fits) throw new Error('the node passed on a question that its permit does not cover')
    return decision
  }

  /** Gives null for any failure, so that the reader cannot tell their causes apart. Undefined if the work goes on. */
  async #proposeInTime(
    question: SignedQuestion,
    member: number,
  ): Promise<Uint8Array | null | undefined> {
    const count = (): number => this.#atWork.get(member) ?? 0
    if (count() >= AT_WORK_MAX) return null
    this.#atWork.set(member, count() + 1)
    const proposing = this.#propose(question)
      .catch((error: unknown) => {
        this.#parts.logger.debug({ code: errorCode(error) }, 'no records were proposed to a reader')
        return null
      })
      .finally(() => this.#atWork.set(member, count() - 1))
    const timeout = sleep(keeperWorkMs(question.body.isRepeated), undefined, { ref: false })
    return Promise.race([this.#track(proposing), timeout])
  }

  async #propose(question: SignedQuestion): Promise<Uint8Array | null> {
    const { client, candidates, mayAnswer, isPending, signal } = this.#parts
    const { subject } = question.body
    const chain = client.chain.id
    const { kind, value } = await openQuestion(chain, question, client.signer().sealKeys!.secretKey)
    if (!isKeeperKind(kind)) return null
    await mayAnswer()
    if (await isPending(subject)) return null
    const id = toHex(questionId(chain, question))
    const judge: Judge = (asked) =>
      client.callSigned('keeper_judge', { ...asked, question: id }, { signal, retries: 0 })
    return proposeAs(kind, value, {
      subject,
      candidates,
      summaries: this.#parts.summaries,
      permitted: (log, entries) => permittedEntries(judge, log, entries),
    })
  }
}
