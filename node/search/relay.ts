/** Carries the questions of a search to the voters, and gathers their signed answers. */
import { toHex } from '../../primitives/bytes.ts'
import { bytes, decode, encode, oneOf, struct, text, variant } from '../../primitives/codec.ts'
import type { Infer } from '../../primitives/codec.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import type { Logger, MetricsRegister } from '../../primitives/ports.ts'
import type { Signer } from '../../primitives/signature.ts'
import { releaseQuorum } from '../../primitives/signed-head.ts'
import { answerBytes, evaluateQuestion, evaluations } from '../../privacy/search/messages.ts'
import { lookUpAnswer, lookUpQuestion, QUESTION_LIMITS } from '../../privacy/search/messages.ts'
import { signedAnswer } from '../../privacy/search/messages.ts'
import type { SearchStep, SignedAnswer } from '../../privacy/search/messages.ts'
import type { PermitParts } from '../charts/permits.ts'
import type { Refusal } from '../charts/share-network.ts'
import type { NodeParts } from '../runtime/node-parts.ts'
import { createAnswerMetrics } from './answer-metrics.ts'
import { noPermit, searchPermit } from './permit.ts'
import type { SearchPermit } from './permit.ts'
import type { SearchResponder } from './responder.ts'

const METHOD = 'search-answer'
const TIMEOUT_MS = 8_000

const request = struct({
  step: oneOf('evaluate', 'lookUp'),
  question: bytes({ max: QUESTION_LIMITS.bytesMax }),
})
type Request = Infer<typeof request>

const reply = variant({ signed: signedAnswer, refused: text({ max: 64, pattern: /^[A-Z0-9_]+$/ }) })
type Reply = Infer<typeof reply>

export interface Gathered {
  readonly answers: readonly SignedAnswer[]
  readonly refusals: readonly Refusal[]
}

export interface RelayParts {
  readonly parts: PermitParts & Pick<NodeParts, 'config' | 'network' | 'rules'>
  readonly responder: Pick<SearchResponder, 'node' | 'evaluate' | 'lookUp'>
  readonly signer: Signer
  readonly logger: Logger
  readonly metrics: MetricsRegister
}

/** A decoded question under its open permit, which is committed but may not be final yet. */
interface Admitted {
  readonly permit: SearchPermit
  /** The searcher has found the first answers to differ, and wants to hear every node. */
  readonly isRepeated: boolean
  /** Waits until the permit is final at this node. */
  answer(): Promise<SignedAnswer>
}

export class SearchRelay {
  readonly #with: RelayParts
  readonly #metrics: ReturnType<typeof createAnswerMetrics>

  constructor(collaborators: RelayParts) {
    this.#with = collaborators
    this.#metrics = createAnswerMetrics(collaborators.metrics)
  }

  start(): void {
    this.#with.parts.network.sync.handle(METHOD, async (from, body) =>
      encode(reply, await this.#reply(from, decode(request, body))),
    )
  }

  /**
   * Returns once a quorum has answered, this node included. With nodes in `without`, it waits for
   * all the others. Throws this node's own refusal, unless another node may do better.
   */
  async ask(
    step: SearchStep,
    question: Uint8Array,
    { account, without }: { readonly account: string; readonly without: readonly number[] },
  ): Promise<Gathered> {
    const { config, rules } = this.#with.parts
    const { permit, isRepeated, answer } = await this.#admit({ step, question })
    if (toHex(permit.requester) !== account) throw noPermit()
    const voters = rules.members.voters.map(({ node }) => node)
    const enough = isRepeated || without.length > 0 ? Infinity : releaseQuorum(voters.length)
    const answers: SignedAnswer[] = []
    const refusals: Refusal[] = []
    let onEnough: () => void
    const hasEnough = new Promise<void>((resolve) => (onEnough = resolve))
    const take = (node: number, got: Reply): void => {
      // The connection tells who answered, so no node can answer in another's name.
      if (got.kind === 'signed') answers.push({ ...got.value, node })
      else refusals.push({ node, code: got.value })
      if (answers.length >= enough) onEnough()
    }
    const others = voters
      .filter((node) => node !== config.node && !without.includes(node))
      .map(async (node) => take(node, await this.#askPeer(node, { step, question })))
    if (!without.includes(config.node)) take(config.node, { kind: 'signed', value: await answer() })
    await Promise.race([hasEnough, Promise.all(others)])
    return { answers: [...answers], refusals: [...refusals] }
  }

  async #askPeer(node: number, asked: Request): Promise<Reply> {
    const { sync } = this.#with.parts.network
    try {
      const options = { timeoutMs: TIMEOUT_MS }
      return decode(reply, await sync.request(node, METHOD, encode(request, asked), options))
    } catch (error) {
      this.#with.logger.debug({ node, code: errorCode(error) }, 'a node did not answer a search')
      return { kind: 'refused', value: 'UNREACHABLE' }
    }
  }

  async #reply(from: number, asked: Request): Promise<Reply> {
    if (!this.#with.parts.rules.members.voters.some(({ node }) => node === from))
      return { kind: 'refused', value: 'RPC_FORBIDDEN' }
    try {
      return { kind: 'signed', value: await (await this.#admit(asked)).answer() }
    } catch (error) {
      if (!(error instanceof SteleError)) throw error
      return { kind: 'refused', value: error.code }
    }
  }

  async #admit({ step, question }: Request): Promise<Admitted> {
    const { parts, responder, signer } = this.#with
    const asked =
      step === 'evaluate' ? decode(evaluateQuestion, question) : decode(lookUpQuestion, question)
    const counted = (error: unknown): never => {
      this.#metrics.refused.inc()
      throw error
    }
    // The question travels to the other voters while their attestations travel here.
    const committed = await searchPermit(parts, asked.search, 'committed').catch(counted)
    const answer = async (): Promise<SignedAnswer> => {
      const permit = await searchPermit(parts, asked.search).catch(counted)
      const body =
        'query' in asked
          ? encode(lookUpAnswer, await responder.lookUp(permit, asked).catch(counted))
          : encode(evaluations, await responder.evaluate(permit, asked).catch(counted))
      this.#metrics.answered.inc()
      const signed = { node: responder.node, body }
      return {
        ...signed,
        signature: signer.sign(answerBytes(parts.rules.chain, step, question, signed)),
      }
    }
    return { permit: committed, isRepeated: 'query' in asked && asked.round > 0, answer }
  }
}
