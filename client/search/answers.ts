/** Asks the voters one question of a search through a node, and checks their signatures. */
import { toHex } from '../../primitives/bytes.ts'
import { decode } from '../../primitives/codec.ts'
import type { Schema } from '../../primitives/codec.ts'
import { SteleError } from '../../primitives/error.ts'
import { verify } from '../../primitives/signature.ts'
import { answerBytes, signedAnswer } from '../../privacy/search/messages.ts'
import type { SearchStep } from '../../privacy/search/messages.ts'
import type { Client, SignedOptions } from '../create-client.ts'
import { bytesOf } from '../hex.ts'
import { beginningWith } from '../node-order.ts'
import { searchClientError } from './errors.ts'
import type { SearchFault } from './types.ts'

const METHODS = { evaluate: 'search_evaluate', lookUp: 'search_lookup' } as const
/** Above the time for which a node waits for the others. */
const TIMEOUT_MS = 20_000

function maybeDecode<T>(schema: Schema<T>, bytes: Uint8Array): T | undefined {
  try {
    return decode(schema, bytes)
  } catch (error) {
    if (error instanceof SteleError) return undefined
    throw error
  }
}

/** The signed answers to one question. */
export class Answers<T> {
  /** By node. Undefined if the node signed something malformed. */
  readonly signed = new Map<number, T | undefined>()
  /** These are the word of the node that was asked, so they blame nobody. */
  readonly #refusals = new Map<number, string>()
  readonly #errors: SteleError[] = []
  readonly #step: SearchStep
  readonly #question: Uint8Array
  readonly #schema: Schema<T>

  constructor(step: SearchStep, question: Uint8Array, schema: Schema<T>) {
    this.#step = step
    this.#question = question
    this.#schema = schema
  }

  /** Asks one node once, while the permit is pending. `gather` asks again for what is missing. */
  async askEarly(client: Client, options: SignedOptions): Promise<void> {
    await this.#ask(client, { ...options, retries: 0 })
  }

  /** Asks until `isEnough`. A node may hold answers back, so each node gets a turn. */
  async gather(client: Client, isEnough: () => boolean, options: SignedOptions): Promise<void> {
    const nodes = client.transport.nodes()
    for (let turn = 0; turn < nodes.length; turn++) {
      const relay = turn === 0 ? client : beginningWith(client, nodes, turn)
      try {
        // At first a node returns with a quorum. Asked again, it waits for the rest.
        for (let heard = -1; heard < this.signed.size;) {
          heard = this.signed.size
          await this.#ask(relay, options)
          if (isEnough()) return
          if (heard > 0 || this.signed.size >= client.chain.members.voters.length) break
        }
      } catch (error) {
        if (options.signal?.aborted === true || !(error instanceof SteleError)) throw error
        this.#errors.push(error)
      }
      if (this.signed.size >= client.chain.members.voters.length) return
    }
  }

  /** For too few answers. Where no node answered, a refusal names the cause best. */
  failure(faults: readonly SearchFault[]): SteleError {
    const error = this.#errors.find(({ retryable }) => !retryable) ?? this.#errors[0]
    if (this.signed.size === 0 && error !== undefined) return error
    const refusals = [...this.#refusals].map(([node, code]) => ({ node, code }))
    return searchClientError('CLIENT_SEARCH_UNANSWERED', {
      answered: this.signed.size,
      faults,
      refusals,
    })
  }

  async #ask(client: Client, options: SignedOptions): Promise<void> {
    const { chain } = client
    const params = { question: toHex(this.#question), without: [...this.signed.keys()] }
    const asking = { timeoutMs: TIMEOUT_MS, ...options }
    const { answers, refusals } = await client.callSigned(METHODS[this.#step], params, asking)
    for (const { node, code } of refusals) this.#refusals.set(node, code)
    for (const hex of answers) {
      const answer = decode(signedAnswer, bytesOf('answers', hex))
      const { node, body, signature } = answer
      if (this.signed.has(node)) continue
      const key = chain.members.voters.find((voter) => voter.node === node)?.attestationKey
      const message = answerBytes(chain.id, this.#step, this.#question, answer)
      if (key !== undefined && verify(key, message, signature)) {
        this.signed.set(node, maybeDecode(this.#schema, body))
        this.#refusals.delete(node)
      } else this.#refusals.set(node, 'SHARE_UNSIGNED')
    }
  }
}
