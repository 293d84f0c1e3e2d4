/** This node as a holder of search keys, and as the carrier of its own institution's dealings. */
import { join } from 'node:path'
import { readerOf } from '../../contracts/index.ts'
import { protocolAt } from '../../contracts/membership/protocol.ts'
import { dealingOf } from '../../contracts/search/version-3.ts'
import { keyDealing, keyReceiptBytes } from '../../primitives/calls/search.ts'
import type { KeyDealing } from '../../primitives/calls/search.ts'
import {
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
import { HANDOFF_PROTOCOL } from '../../primitives/protocol.ts'
import { createSigner } from '../../primitives/signature.ts'
import type { Signer } from '../../primitives/signature.ts'
import { boxKeys } from '../../privacy/packs/share-box.ts'
import { holderKeys, shareStoreKey } from '../../privacy/packs/share-messages.ts'
import type { SealKeyPair } from '../../privacy/seal.ts'
import { loadGroup } from '../../privacy/search/group.ts'
import {
  areSharesOf,
  keyBoxes,
  openKeyShares,
  sealedKeyShares,
} from '../../privacy/search/key-messages.ts'
import type { KeyBoxes } from '../../privacy/search/key-messages.ts'
import type { EarlierFolder } from '../../storage/rekeyed-files.ts'
import type { Gathered } from '../charts/share-network.ts'
import { shareDirectory } from '../membership/store-key-handover.ts'
import type { NodeParts } from '../runtime/node-parts.ts'
import { SearchKeyStore } from './key-store.ts'

const METHOD = 'search-keys'
/** Inside the folder of the pack shares, so that a key rotation treats both alike. */
const FOLDER = 'search'
const TIMEOUT_MS = { deliver: 10_000, keep: 10_000, holds: 1_500, box: 1_000 } as const

/** All but `box` are about the keys of the sender's institution. */
const question = variant({
  deliver: struct({ dealing: keyDealing, sealed: sealedKeyShares }),
  holds: keyDealing,
  keep: struct({ dealing: keyDealing, boxes: keyBoxes }),
  box: struct({ member: u32, dealing: keyDealing }),
})
type Question = Infer<typeof question>

const answer = variant({
  deliver: fixedBytes(64),
  holds: boolean,
  refused: text({ max: 64, pattern: /^[A-Z_]+$/ }),
  keep: boolean,
  box: sealedKeyShares,
})
type Answer = Infer<typeof answer>
type ValueOf<K> = Extract<Answer, { kind: K }>['value']
type Delivery = Extract<Question, { kind: 'deliver' }>['value']

const REFUSED: Answer = { kind: 'refused', value: 'SHARES_REFUSED' }
const refusal = (member: number, message: string): SteleError =>
  new SteleError({ code: 'SHARES_REFUSED', message, details: { member } })

type HolderParts = Pick<NodeParts, 'config' | 'network' | 'rules' | 'world'>

export class SearchKeyHolder {
  readonly store: SearchKeyStore
  readonly #parts: HolderParts
  readonly #keys: SealKeyPair
  readonly #boxKeys: SealKeyPair
  readonly #signer: Signer
  readonly #logger: Logger

  constructor(attestationSeed: Uint8Array, parts: HolderParts, logger: Logger) {
    this.#parts = parts
    this.#keys = holderKeys(attestationSeed)
    this.#boxKeys = boxKeys(attestationSeed)
    this.#signer = createSigner(attestationSeed)
    this.#logger = logger
    const directory = join(shareDirectory(parts.config.dataDir, attestationSeed), FOLDER)
    this.store = new SearchKeyStore({ directory }, shareStoreKey(attestationSeed))
  }

  /** `earlier` has the share folders of this node's earlier keys. */
  async start(earlier: readonly EarlierFolder[] = []): Promise<void> {
    await this.store.start(
      earlier.map(({ directory, key }) => ({ directory: join(directory, FOLDER), key })),
    )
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

  /**
   * Has the holders of a dealing keep the boxes of the other recipients. A node that is being
   * replaced does not get the box of its successor, with which its member would have two shares.
   */
  keep(dealing: KeyDealing, boxes: KeyBoxes): Promise<Gathered<boolean>> {
    const { members, plan } = this.#parts.rules
    const keepers = members.voters.filter((voter) => boxes.every(({ node }) => node !== voter.node))
    const boxesAt = (keeper: number): KeyBoxes =>
      keeper === plan?.node ? boxes.filter(({ node }) => node !== plan.incoming?.node) : boxes
    return this.#gather(
      'keep',
      keepers.map(({ node }) => [node, { kind: 'keep', value: { dealing, boxes: boxesAt(node) } }]),
    )
  }

  /** This node's shares of the ledger's dealing. If it missed that, it fetches its box first. */
  async shares(member: number, dealing: KeyDealing): Promise<readonly bigint[] | undefined> {
    const { rules, world } = this.#parts
    const held = await this.store.shares(member, dealing)
    if (held !== undefined) return held
    if (protocolAt(readerOf(world.view()), BigInt(world.height)) < HANDOFF_PROTOCOL)
      return undefined
    const { answers } = await this.#gather(
      'box',
      rules.members.voters.map(({ node }) => [node, { kind: 'box', value: { member, dealing } }]),
    )
    for (const { node, value: sealed } of answers) {
      try {
        const shares = await this.#open(this.#boxKeys, member, { dealing, sealed })
        await this.store.put(member, { dealing, shares }, this.#current(member))
        return shares
      } catch (error) {
        if (!(error instanceof SteleError)) throw error
        this.#logger.warn({ code: error.code, from: node }, 'a box of search keys was not taken')
      }
    }
    return undefined
  }

  sharesByNumber(member: number, number: number): Promise<readonly bigint[] | undefined> {
    return this.store.sharesByNumber(member, number)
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
    if (member === undefined) return REFUSED
    try {
      switch (asked.kind) {
        case 'deliver':
          return { kind: 'deliver', value: await this.#accept(member, asked.value) }
        case 'holds':
          return {
            kind: 'holds',
            value: (await this.store.shares(member, asked.value)) !== undefined,
          }
        case 'keep': {
          const isKept = await this.store.keep(member, asked.value.dealing, asked.value.boxes)
          return isKept ? { kind: 'keep', value: true } : REFUSED
        }
        case 'box': {
          const boxes = await this.store.boxes(asked.value.member, asked.value.dealing)
          const box = boxes.find(({ node }) => node === from)
          return box ? { kind: 'box', value: box.sealed } : REFUSED
        }
      }
    } catch (error) {
      if (!(error instanceof SteleError)) throw error
      this.#logger.warn({ code: error.code, from }, 'shares of search keys could not be stored')
      return { kind: 'refused', value: error.code }
    }
  }

  async #accept(member: number, { dealing, sealed }: Delivery): Promise<Uint8Array> {
    const shares = await this.#open(this.#keys, member, { dealing, sealed })
    // A search under way may name the dealing that this one replaces, so its box is fetched first.
    const replaced = this.#current(member)
    if (replaced !== undefined) await this.shares(member, replaced)
    const current = this.#current(member)
    if (dealing.number <= (current?.number ?? 0)) throw refusal(member, 'the dealing is outdated')
    await this.store.put(member, { dealing, shares }, current)
    return this.#signer.sign(keyReceiptBytes(this.#parts.rules.chain, member, dealing))
  }

  async #open(keys: SealKeyPair, member: number, { dealing, sealed }: Delivery): Promise<bigint[]> {
    const { config, rules } = this.#parts
    const shares = await openKeyShares(keys, { chain: rules.chain, member, dealing }, sealed)
    if (areSharesOf(await loadGroup(), dealing, config.node, shares)) return shares
    throw refusal(member, 'the shares do not match their commitments')
  }

  #current(member: number): KeyDealing | undefined {
    return dealingOf(readerOf(this.#parts.world.view()), member)
  }
}
