/**
 * Carries a reader's sealed question to the nodes of a chart's keeper, and waits for the answer.
 *
 * All readers at this node share its connection to the keeper, as do their requests for key shares.
 * So this node checks a question's permit and limits before it sends anything.
 */
import { toHex } from '../../../primitives/bytes.ts'
import { decode, encode, optional, text, variant, type Infer } from '../../../primitives/codec.ts'
import { errorCode, SteleError } from '../../../primitives/error.ts'
import type { Logger } from '../../../primitives/ports.ts'
import { KEEPER_BYTES_MAX, questionId } from '../../../privacy/keeper-messages.ts'
import { signedAnswer, signedQuestion } from '../../../privacy/keeper-messages.ts'
import type { SignedAnswer, SignedQuestion } from '../../../privacy/keeper-messages.ts'
import type { NodeParts } from '../../runtime/node-parts.ts'
import { releaseRefused } from '../permits.ts'
import { answerWaitMs, type QuestionDesk } from './question-desk.ts'
import { QUESTION_LIMITS, QuestionQuota } from './question-quota.ts'

const METHOD = 'keeper-questions'
/**
 * What one peer may send, which is more than one of its readers can use. It bounds the signatures
 * that are checked before any quota applies.
 */
const ALLOWANCE = { perSecond: 200, burst: 2 * QUESTION_LIMITS.reader.inWindow } as const
/** This node waits that much longer than the keeper's. */
const TRANSIT_MS = 500

const outcome = variant({
  answer: optional(signedAnswer),
  refusal: text({ max: 64, pattern: /^[A-Z_]+$/ }),
})
type Outcome = Infer<typeof outcome>
const SILENCE: Outcome = { kind: 'answer', value: null }

type Parts = Pick<NodeParts, 'clock' | 'config' | 'network' | 'rules'>

export class QuestionRelay {
  readonly desk: QuestionDesk
  readonly #parts: Parts
  readonly #logger: Logger
  /** By keeper, so that a slow one takes no room from the others. */
  readonly #quotas = new Map<number, QuestionQuota>()

  constructor(parts: Parts, desk: QuestionDesk, logger: Logger) {
    this.desk = desk
    this.#parts = parts
    this.#logger = logger
  }

  start(): void {
    this.#parts.network.sync.handle(
      METHOD,
      async (_from, body) => encode(outcome, await this.#take(decode(signedQuestion, body))),
      ALLOWANCE,
    )
  }

  /** Returns the first answer of the keeper's nodes, or null. Throws `RELEASE_REFUSED`. */
  async ask(question: SignedQuestion): Promise<SignedAnswer | null> {
    const { clock, rules } = this.#parts
    const { permit, subject, reader } = question.body
    const keeper = this.desk.keeperOf(subject)
    if (keeper === undefined) throw releaseRefused(permit, 'RELEASE_NO_PERMIT')
    const asker = { reader: toHex(reader), member: await this.desk.screen(question) }
    const quota = this.#quotas.get(keeper) ?? new QuestionQuota()
    this.#quotas.set(keeper, quota)
    const release = quota.take(toHex(questionId(rules.chain, question)), asker, clock.monotonicMs())
    if (release === undefined) throw releaseRefused(permit, 'QUESTION_LIMIT', true)
    return this.#askKeeper(keeper, question).finally(release)
  }

  async #askKeeper(keeper: number, question: SignedQuestion): Promise<SignedAnswer | null> {
    const { permit } = question.body
    const nodes = this.#parts.rules.members.voters.filter(({ member }) => member === keeper)
    const asked = nodes.map(({ node }) => this.#askNode(node, question))
    const all = Promise.all(asked)
    const answers = asked.map(async (each) => {
      const found = await each
      return found.kind === 'answer' && found.value !== null ? [found] : all
    })
    const outcomes = await Promise.race([...answers, all])
    for (const { kind, value } of outcomes) if (kind === 'answer' && value !== null) return value
    for (const { kind, value } of outcomes)
      if (kind === 'refusal') throw releaseRefused(permit, value)
    return null
  }

  async #askNode(node: number, question: SignedQuestion): Promise<Outcome> {
    const { config, network } = this.#parts
    if (node === config.node) return this.#take(question)
    try {
      const body = encode(signedQuestion, question)
      const timeoutMs = answerWaitMs(question) + TRANSIT_MS
      const limits = { timeoutMs, maxBytes: KEEPER_BYTES_MAX.answer }
      return decode(outcome, await network.sync.request(node, METHOD, body, limits))
    } catch (error) {
      this.#logger.debug({ node, code: errorCode(error) }, "no answer from a chart's keeper")
      return SILENCE
    }
  }

  async #take(question: SignedQuestion): Promise<Outcome> {
    try {
      return { kind: 'answer', value: await this.desk.ask(question) }
    } catch (error) {
      if (!(error instanceof SteleError) || error.code !== 'RELEASE_REFUSED') throw error
      return { kind: 'refusal', value: String(error.details['reason']) }
    }
  }
}
