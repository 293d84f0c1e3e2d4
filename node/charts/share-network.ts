/** Carries key shares between nodes. It passes on sealed bytes and keeps none of them. */
import {
  array,
  boolean,
  decode,
  encode,
  fixedBytes,
  struct,
  text,
  u32,
  variant,
} from '../../primitives/codec.ts'
import type { Infer } from '../../primitives/codec.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import type { Logger } from '../../primitives/ports.ts'
import { releaseQuorum } from '../../primitives/signed-head.ts'
import { boxOffer } from '../../privacy/packs/share-box.ts'
import type { BoxOffer } from '../../privacy/packs/share-box.ts'
import { sealedSetBytes, shareAnswer } from '../../privacy/packs/share-messages.ts'
import type { ShareAnswer } from '../../privacy/packs/share-messages.ts'
import { currentTarget } from '../chain/dealing-target.ts'
import type { NodeParts } from '../runtime/node-parts.ts'
import type { BoxKeeper } from './box-keeper.ts'
import type { ErasureWorker } from './erasure-worker.ts'
import type { Delivery, ShareHolder } from './share-holder.ts'
import { Stragglers } from './stragglers.ts'

const METHOD = 'shares'
export const TIMEOUT_MS = {
  key: 1_500,
  deliver: 10_000,
  keep: 10_000,
  release: 8_000,
  erased: 2_500,
} as const

const id = fixedBytes(32)
const signature = fixedBytes(64)

const question = variant({
  key: array(u32, { max: 0 }),
  deliver: struct({ subject: id, pack: id, number: u32, sealed: sealedSetBytes }),
  release: id,
  erased: id,
  keep: boxOffer,
})
export type Question = Infer<typeof question>

export const answer = variant({
  key: struct({ key: id, signature }),
  deliver: signature,
  release: shareAnswer,
  refused: text({ max: 64, pattern: /^[A-Z_]+$/ }),
  erased: signature,
  keep: boolean,
})
type Answer = Infer<typeof answer>
type ValueOf<K> = Extract<Answer, { kind: K }>['value']

/** A node that refused, or `UNREACHABLE`. */
export interface Refusal {
  readonly node: number
  readonly code: string
}

export interface Gathered<T> {
  readonly answers: readonly { readonly node: number; readonly value: T }[]
  readonly refusals: readonly Refusal[]
}

export class ShareNetwork {
  readonly stragglers = new Stragglers()
  readonly #parts: Pick<NodeParts, 'config' | 'network' | 'rules'>
  readonly #holder: ShareHolder
  readonly #erasures: Pick<ErasureWorker, 'receipt'>
  readonly #keeper: Pick<BoxKeeper, 'keep'>
  readonly #logger: Logger

  constructor(
    parts: Pick<NodeParts, 'config' | 'network' | 'rules'>,
    holder: ShareHolder,
    {
      erasures,
      keeper,
    }: { erasures: Pick<ErasureWorker, 'receipt'>; keeper: Pick<BoxKeeper, 'keep'> },
    logger: Logger,
  ) {
    this.#erasures = erasures
    this.#keeper = keeper
    this.#parts = parts
    this.#holder = holder
    this.#logger = logger
  }

  start(): void {
    this.#parts.network.sync.handle(METHOD, async (from, body) =>
      encode(answer, await this.answer(from, decode(question, body))),
    )
  }

  /**
   * The sealing keys of the voters that answer. The timeout is short, so that a hung node delays an
   * import only a little. If too few answer for a dealing, they get a second chance.
   */
  async keys(): Promise<Gathered<ValueOf<'key'>>> {
    const voters = this.#parts.rules.members.voters.map(({ node }) => node)
    const quorum = releaseQuorum(voters.length)
    const questions = new Map<number, Question>(
      voters.map((node) => [node, { kind: 'key', value: [] }]),
    )
    const first = await this.#fromQuorum('key', questions)
    return first.answers.length >= quorum ? first : this.#fromQuorum('key', questions)
  }

  /** Once a quorum has answered, it waits only briefly for the others. */
  async #fromQuorum<K extends 'key' | 'deliver' | 'keep'>(
    kind: K,
    questions: ReadonlyMap<number, Question>,
  ): Promise<Gathered<ValueOf<K>>> {
    const nodes = [...questions.keys()]
    const { rules } = this.#parts
    // A question to all voters may be for a writer that does not know the planned change.
    const voters = rules.members.voters.length
    const quorum = nodes.length < voters ? currentTarget(rules).threshold : releaseQuorum(voters)
    const codes = new Map<number, string>()
    const answers = await this.stragglers.gather<Answer>(nodes, quorum, async (node) => {
      const got = await this.#request(node, questions.get(node)!)
      if (typeof got === 'string') return got
      if (got.kind === 'refused') codes.set(node, got.value)
      return got.kind === kind ? got : 'failed'
    })
    return {
      answers: [...answers].map(([node, { value }]) => ({ node, value: value as ValueOf<K> })),
      refusals: nodes
        .filter((node) => !answers.has(node))
        .map((node) => ({ node, code: codes.get(node) ?? 'UNREACHABLE' })),
    }
  }

  /** Hands each holder its shares, and returns their receipts. */
  deliver(
    deliveries: readonly (Delivery & { readonly node: number })[],
  ): Promise<Gathered<Uint8Array>> {
    return this.#fromQuorum(
      'deliver',
      new Map(deliveries.map(({ node, ...value }) => [node, { kind: 'deliver', value }])),
    )
  }

  /** Has the holders that the offer names keep its box. */
  keep(offer: BoxOffer): Promise<Gathered<boolean>> {
    const asked: Question = { kind: 'keep', value: offer }
    return this.#fromQuorum('keep', new Map(offer.dealing.holders.map(({ node }) => [node, asked])))
  }

  /** Asks `nodes` for their shares, until `isEnough` or until all have answered. */
  collect(
    request: Uint8Array,
    nodes: readonly number[],
    isEnough: (answers: readonly ShareAnswer[]) => boolean,
  ): Promise<Gathered<ShareAnswer>> {
    const questions = nodes.map((node): [number, Question] => [
      node,
      { kind: 'release', value: request },
    ])
    return this.#gather('release', questions, isEnough)
  }

  /** The receipts of those `nodes` that have carried out an erasure. */
  erasureReceipts(erasure: Uint8Array, nodes: readonly number[]): Promise<Gathered<Uint8Array>> {
    return this.#gather(
      'erased',
      nodes.map((node) => [node, { kind: 'erased', value: erasure }]),
    )
  }

  #gather<K extends Question['kind']>(
    kind: K,
    questions: readonly (readonly [number, Question])[],
    isEnough: (values: readonly ValueOf<K>[]) => boolean = () => false,
  ): Promise<Gathered<ValueOf<K>>> {
    const answers: { node: number; value: ValueOf<K> }[] = []
    const refusals: Refusal[] = []
    return new Promise((resolve, reject) => {
      const finish = (): void => resolve({ answers: [...answers], refusals: [...refusals] })
      const asking = questions.map(async ([node, asked]) => {
        const got = await this.ask(node, asked)
        if (got.kind === kind) answers.push({ node, value: got.value as ValueOf<K> })
        else refusals.push({ node, code: got.kind === 'refused' ? got.value : 'UNREACHABLE' })
        if (isEnough(answers.map(({ value }) => value))) finish()
      })
      Promise.all(asking).then(finish, reject)
    })
  }

  async ask(node: number, asked: Question): Promise<Answer> {
    const got = await this.#request(node, asked)
    return typeof got === 'string' ? { kind: 'refused', value: 'UNREACHABLE' } : got
  }

  async #request(node: number, asked: Question): Promise<Answer | 'timeout' | 'failed'> {
    const { config, network } = this.#parts
    if (node === config.node) return this.answer(node, asked)
    try {
      const options = { timeoutMs: TIMEOUT_MS[asked.kind] }
      return decode(
        answer,
        await network.sync.request(node, METHOD, encode(question, asked), options),
      )
    } catch (error) {
      return this.unanswered(node, error)
    }
  }

  /** Logs a failed request, and tells whether the node kept this one waiting. */
  unanswered(node: number, error: unknown): 'timeout' | 'failed' {
    const code = errorCode(error)
    this.#logger.debug({ node, code }, 'a holder of key shares did not answer')
    return code === 'P2P_TIMED_OUT' ? 'timeout' : 'failed'
  }

  async answer(from: number, asked: Question): Promise<Answer> {
    const peer = this.#parts.rules.members.voters.find(({ node }) => node === from)
    if (peer === undefined) return { kind: 'refused', value: 'SHARES_REFUSED' }
    try {
      switch (asked.kind) {
        case 'key':
          return { kind: 'key', value: this.#holder.announcement }
        case 'deliver':
          return { kind: 'deliver', value: await this.#holder.accept(peer.member, asked.value) }
        case 'keep':
          await this.#keeper.keep(peer.member, asked.value)
          return { kind: 'keep', value: true }
        case 'release':
          return { kind: 'release', value: await this.#holder.release(asked.value) }
        case 'erased': {
          const value = await this.#erasures.receipt(asked.value)
          return value ? { kind: 'erased', value } : { kind: 'refused', value: 'ERASURE_PENDING' }
        }
      }
    } catch (error) {
      if (!(error instanceof SteleError)) throw error
      if (error.code === 'RELEASE_REFUSED')
        return { kind: 'refused', value: String(error.details['reason']) }
      this.#logger.warn({ code: error.code, from }, 'key shares could not be stored or released')
      return { kind: 'refused', value: error.code }
    }
  }
}
