/** Brings the shares and small blobs of several new packs to each holder in one message. */
import { readAccount, readerOf } from '../../contracts/index.ts'
import { PACK_RECEIPT_VERSION } from '../../primitives/calls/charts/charts.ts'
import { storageReceiptBytes } from '../../primitives/calls/records.ts'
import {
  array,
  bytes,
  decode,
  encode,
  fixedBytes,
  optional,
  struct,
} from '../../primitives/codec.ts'
import type { Infer } from '../../primitives/codec.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import { GROUP_LIMITS } from '../../primitives/custody/group-limits.ts'
import type { Logger } from '../../primitives/ports.ts'
import { sealedSetBytes } from '../../privacy/packs/share-messages.ts'
import { putSmallBlob, smallBlobRef } from '../../vault/blobs/put-small-blob.ts'
import { currentTarget } from '../chain/dealing-target.ts'
import type { VaultService } from '../records/vault-service.ts'
import type { NodeParts } from '../runtime/node-parts.ts'
import { answer as holderAnswer, TIMEOUT_MS } from './share-network.ts'
import type { Question, Refusal, ShareNetwork } from './share-network.ts'

const METHOD = 'stage'

const parcel = struct({
  subject: fixedBytes(32),
  pack: fixedBytes(32),
  sealed: sealedSetBytes,
  blob: optional(bytes({ max: GROUP_LIMITS.blobBytesMax })),
})
type Parcel = Infer<typeof parcel>
const parcels = array(parcel, { max: GROUP_LIMITS.packsMax })

const outcome = struct({ share: holderAnswer, copy: optional(fixedBytes(64)) })
type Outcome = Infer<typeof outcome>
const outcomes = array(outcome, { max: GROUP_LIMITS.packsMax })

export interface NewPack extends Omit<Parcel, 'sealed'> {
  /** Sealed, by node. */
  readonly shares: ReadonlyMap<number, Uint8Array>
}

export interface Receipt {
  readonly node: number
  readonly signature: Uint8Array
}

export interface StagedPack {
  readonly shares: Receipt[]
  readonly refusals: Refusal[]
  /** All that the ledger requires, or none. */
  readonly copies: Receipt[]
}

type StagerParts = Pick<
  NodeParts,
  'config' | 'executor' | 'network' | 'rules' | 'verifier' | 'world'
>
type StagerVault = Pick<VaultService, 'peers' | 'receipts' | 'replicator' | 'store'>

const delivery = ({ subject, pack, sealed }: Parcel): Question => ({
  kind: 'deliver',
  value: { subject, pack, number: 1, sealed },
})

export class PackStager {
  readonly #parts: StagerParts
  readonly #shares: ShareNetwork
  readonly #vault: StagerVault
  readonly #logger: Logger

  constructor(parts: StagerParts, shares: ShareNetwork, vault: StagerVault, logger: Logger) {
    this.#parts = parts
    this.#shares = shares
    this.#vault = vault
    this.#logger = logger
  }

  start(): void {
    this.#parts.network.sync.handle(METHOD, async (from, body) =>
      encode(outcomes, await this.#take(from, decode(parcels, body))),
    )
  }

  /** One result for each pack. A receipt means that its signer has the bytes on disk. */
  async stage(packs: readonly NewPack[]): Promise<StagedPack[]> {
    const { config, rules } = this.#parts
    const plans = packs.map((pack) => this.#plan(pack))
    const nodes = [...new Set(plans.flatMap((plan) => [...plan.keys()]))]
    const parcelsFor = (node: number): Parcel[] => plans.flatMap((plan) => plan.get(node) ?? [])
    const peers = nodes.filter((node) => node !== config.node)
    const quorum = currentTarget(rules).threshold
    const [own, answers] = await Promise.all([
      this.#take(config.node, parcelsFor(config.node)),
      this.#shares.stragglers.gather(peers, quorum - 1, (node) =>
        this.#send(node, parcelsFor(node)),
      ),
    ])
    answers.set(config.node, own)
    for (const node of peers)
      if (this.#shares.stragglers.has(node)) this.#vault.replicator.askLast(node)

    const staging = plans.map(async (plan, i) => {
      const staged: StagedPack = { shares: [], refusals: [], copies: [] }
      for (const [node, { blob }] of plan) {
        const { share, copy } = answers.get(node)?.shift() ?? {}
        if (share?.kind === 'deliver') staged.shares.push({ node, signature: share.value })
        else
          staged.refusals.push({
            node,
            code: share?.kind === 'refused' ? share.value : 'UNREACHABLE',
          })
        if (blob && copy) staged.copies.push({ node, signature: copy })
      }
      if (!(await this.#isStored(packs[i]!, staged.copies))) return { ...staged, copies: [] }
      this.#vault.replicator.countCopies(staged.copies.length - 1)
      return staged
    })
    return Promise.all(staging)
  }

  /** What each voter gets of one pack. */
  #plan({ subject, pack, shares, blob }: NewPack): Map<number, Parcel> {
    const { config, executor, rules, world } = this.#parts
    // Holders wait for an enrolment that they have not seen, which would hold up the other packs.
    if (readAccount(readerOf(executor.tip.layer ?? world.view()), subject) === undefined)
      return new Map()
    const nodes = rules.members.voters.map(({ node }) => node).filter((node) => shares.has(node))
    const keepers = [config.node, ...this.#vault.replicator.choose(pack, nodes)]
    return new Map(
      nodes.map((node) => [
        node,
        { subject, pack, sealed: shares.get(node)!, blob: keepers.includes(node) ? blob : null },
      ]),
    )
  }

  /** The verifier remembers these signatures, so the transaction's admission gets them free. */
  async #isStored({ pack, blob }: NewPack, copies: readonly Receipt[]): Promise<boolean> {
    if (blob === null) return false
    const { rules, verifier } = this.#parts
    const message = storageReceiptBytes(rules.chain, pack, PACK_RECEIPT_VERSION, [
      smallBlobRef(blob),
    ])
    const items = copies.flatMap(({ node, signature }) => {
      const publicKey = rules.members.voters.find((each) => each.node === node)?.attestationKey
      return publicKey === undefined ? [] : [{ publicKey, message, signature }]
    })
    if (items.length < Math.max(copies.length, this.#vault.replicator.needed)) return false
    return (await verifier.verifyBatch(items)).every(Boolean)
  }

  async #send(node: number, sent: Parcel[]): Promise<Outcome[] | 'timeout' | 'failed'> {
    const options = { timeoutMs: TIMEOUT_MS.deliver }
    try {
      return decode(
        outcomes,
        await this.#parts.network.sync.request(node, METHOD, encode(parcels, sent), options),
      )
    } catch (error) {
      if (errorCode(error) !== 'P2P_METHOD_UNKNOWN') return this.#shares.unanswered(node, error)
      // An older node takes shares one by one. Its copies follow with the client's `vault_commit`.
      return Promise.all(
        sent.map(async (each) => ({
          share: await this.#shares.ask(node, delivery(each)),
          copy: null,
        })),
      )
    }
  }

  /** All writes start together, so that they share a sync. */
  #take(from: number, received: readonly Parcel[]): Promise<Outcome[]> {
    const taking = received.map(async (each) => {
      const [share, copy] = await Promise.all([
        this.#shares.answer(from, delivery(each)),
        this.#keep(from, each),
      ])
      return { share, copy }
    })
    return Promise.all(taking)
  }

  async #keep(from: number, { pack, blob }: Parcel): Promise<Uint8Array | null> {
    const { config, rules } = this.#parts
    const { peers, receipts, store } = this.#vault
    const member = rules.members.voters.find(({ node }) => node === from)?.member
    if (blob === null || member === undefined) return null
    try {
      return from === config.node
        ? await receipts.sign(pack, PACK_RECEIPT_VERSION, [await putSmallBlob(store, blob)])
        : await peers.keep(member, { record: pack, version: PACK_RECEIPT_VERSION, chunks: [blob] })
    } catch (error) {
      if (!(error instanceof SteleError)) throw error
      this.#logger.warn({ code: error.code, from }, 'the blob of a pack could not be stored')
      return null
    }
  }
}
