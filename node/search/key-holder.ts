/** This node as a holder of search keys, and as the carrier of its own institution's dealings. */
import { join } from 'node:path'
import { readerOf } from '../../contracts/index.ts'
import { indexes } from '../../contracts/search/tables.ts'
import { toHex } from '../../primitives/bytes.ts'
import { keyDealing, keyReceiptBytes } from '../../primitives/calls/search.ts'
import type { KeyDealing } from '../../primitives/calls/search.ts'
import {
  boolean,
  decode,
  encode,
  fixedBytes,
  struct,
  text,
  variant,
} from '../../primitives/codec.ts'
import type { Infer } from '../../primitives/codec.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import type { Logger } from '../../primitives/ports.ts'
import { createSigner } from '../../primitives/signature.ts'
import type { Signer } from '../../primitives/signature.ts'
import { holderKeys, shareStoreKey } from '../../privacy/packs/share-messages.ts'
import type { SealKeyPair } from '../../privacy/seal.ts'
import { loadGroup } from '../../privacy/search/group.ts'
import { areSharesOf, openKeyShares, sealedKeyShares } from '../../privacy/search/key-messages.ts'
import type { Gathered } from '../charts/share-network.ts'
import type { NodeParts } from '../runtime/node-parts.ts'
import { SearchKeyStore } from './key-store.ts'

const METHOD = 'search-keys'
const TIMEOUT_MS = { deliver: 10_000, holds: 1_500 } as const

/** Both are about the keys of the sender's institution. */
const question = variant({
  deliver: struct({ dealing: keyDealing, sealed: sealedKeyShares }),
  holds: keyDealing,
})
type Question = Infer<typeof question>

const answer = variant({
  deliver: fixedBytes(64),
  holds: boolean,
  refused: text({ max: 64, pattern: /^[A-Z_]+$/ }),
})
type Answer = Infer<typeof answer>
type ValueOf<K> = Extract<Answer, { kind: K }>['value']

type HolderParts = Pick<NodeParts, 'config' | 'network' | 'rules' | 'world'>

export class SearchKeyHolder {
  readonly store: SearchKeyStore
  readonly #parts: HolderParts
  readonly #keys: SealKeyPair
  readonly #signer: Signer
  readonly #logger: Logger

  constructor(attestationSeed: Uint8Array, parts: HolderParts, logger: Logger) {
    this.#parts = parts
    this.#keys = holderKeys(attestationSeed)
    this.#signer = createSigner(attestationSeed)
    this.#logger = logger
    // Inside the folder of the pack shares, so that both are deleted after a key rotation.
    const folder = toHex(this.#keys.publicKey.subarray(0, 8))
    const directory = join(parts.config.dataDir, 'shares', folder, 'search')
    this.store = new SearchKeyStore({ directory }, shareStoreKey(attestationSeed))
  }

  async start(): Promise<void> {
    await this.store.start()
    this.#parts.network.sync.handle(METHOD, async (from, body) =>
      encode(answer, await this.#answer(from, decode(question, body))),
    )
  }

  /** Hands each holder its sealed shares, and returns their receipts. */
  deliver(
    dealing: KeyDealing,
    shares: readonly { readonly node: number; readonly sealed: Uint8Array }[],
  ): Promise<Gathered<Uint8Array>> {
    return this.#gather(
      'deliver',
      shares.map(({ node, sealed }) => [node, { kind: 'deliver', value: { dealing, sealed } }]),
    )
  }

  /** Asks every voter whether it has shares of this dealing. */
  survey(dealing: KeyDealing): Promise<Gathered<boolean>> {
    const { voters } = this.#parts.rules.members
    return this.#gather(
      'holds',
      voters.map(({ node }) => [node, { kind: 'holds', value: dealing }]),
    )
  }

  async #gather<K extends Question['kind']>(
    kind: K,
    questions: readonly (readonly [number, Question])[],
  ): Promise<Gathered<ValueOf<K>>> {
    const results = await Promise.all(
      questions.map(async ([node, asked]) => ({ node, got: await this.#ask(node, asked) })),
    )
    return {
      answers: results.flatMap(({ node, got }) =>
        got.kind === kind ? [{ node, value: got.value as ValueOf<K> }] : [],
      ),
      refusals: results.flatMap(({ node, got }) =>
        got.kind === kind
          ? []
          : [{ node, code: got.kind === 'refused' ? got.value : 'UNREACHABLE' }],
      ),
    }
  }

  async #ask(node: number, asked: Question): Promise<Answer> {
    const { config, network } = this.#parts
    if (node === config.node) return this.#answer(node, asked)
    try {
      const options = { timeoutMs: TIMEOUT_MS[asked.kind] }
      const body = await network.sync.request(node, METHOD, encode(question, asked), options)
      return decode(answer, body)
    } catch (error) {
      this.#logger.debug({ node, code: errorCode(error) }, 'a holder of search keys did not answer')
      return { kind: 'refused', value: 'UNREACHABLE' }
    }
  }

  async #answer(from: number, asked: Question): Promise<Answer> {
    const member = this.#parts.rules.members.voters.find(({ node }) => node === from)?.member
    if (member === undefined) return { kind: 'refused', value: 'SHARES_REFUSED' }
    try {
      if (asked.kind === 'deliver')
        return { kind: 'deliver', value: await this.#accept(member, asked.value) }
      return { kind: 'holds', value: (await this.store.shares(member, asked.value)) !== undefined }
    } catch (error) {
      if (!(error instanceof SteleError)) throw error
      this.#logger.warn({ code: error.code, from }, 'shares of search keys could not be stored')
      return { kind: 'refused', value: error.code }
    }
  }

  async #accept(
    member: number,
    { dealing, sealed }: Extract<Question, { kind: 'deliver' }>['value'],
  ): Promise<Uint8Array> {
    const { config, rules, world } = this.#parts
    const shares = await openKeyShares(this.#keys, { chain: rules.chain, member, dealing }, sealed)
    const isValid = areSharesOf(await loadGroup(), dealing, config.node, shares)
    const current = readerOf(world.view()).get(indexes, member)?.dealing
    if (!isValid || dealing.number <= (current?.number ?? 0)) {
      const message = 'the shares do not match their commitments, or their dealing is outdated'
      throw new SteleError({ code: 'SHARES_REFUSED', message, details: { member } })
    }
    await this.store.put(member, { dealing, shares }, current)
    return this.#signer.sign(keyReceiptBytes(rules.chain, member, dealing))
  }
}
