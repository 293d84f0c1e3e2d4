/** Brings the dealing and the ciphertext of a round to each holder, for one receipt (ADR 0122). */
import { readAccount, readerOf } from '../../contracts/index.ts'
import { ROUND_ITEMS_MAX } from '../../primitives/calls/charts/charts.ts'
import { newcomer } from '../../primitives/calls/charts/newcomers.ts'
import { array, bytes, decode, encode, fixedBytes } from '../../primitives/codec.ts'
import { optional, struct, u32, type Infer } from '../../primitives/codec.ts'
import { SteleError } from '../../primitives/error.ts'
import { GROUP_LIMITS } from '../../primitives/custody/group-limits.ts'
import type { Logger } from '../../primitives/ports.ts'
import type { BlobRef } from '../../privacy/blob.ts'
import { SEALED_ROUND_BYTES_MAX } from '../../privacy/packs/share-messages.ts'
import { putSmallBlob } from '../../vault/blobs/put-small-blob.ts'
import { currentTarget } from '../chain/dealing-target.ts'
import type { VaultService } from '../records/vault-service.ts'
import type { NodeParts } from '../runtime/node-parts.ts'
import type { ShareHolder } from './share-holder.ts'
import { TIMEOUT_MS, type ShareNetwork } from './share-network.ts'

const METHOD = 'round'
const PER_ITEM = { max: ROUND_ITEMS_MAX } as const

const parcel = struct({
  subjects: array(fixedBytes(32), { ...PER_ITEM, min: 1 }),
  newcomers: array(optional(newcomer), PER_ITEM),
  sealed: bytes({ max: SEALED_ROUND_BYTES_MAX }),
  /** One for each item, or none. */
  blobs: array(bytes({ max: GROUP_LIMITS.blobBytesMax }), PER_ITEM),
})
type Parcel = Infer<typeof parcel>

/** A holder signs for all items or for none. `refused` has the positions of those at fault. */
const outcome = struct({ signature: optional(fixedBytes(64)), refused: array(u32, PER_ITEM) })
type Outcome = Infer<typeof outcome>
const FAILED: Outcome = { signature: null, refused: [] }

export interface NewRound extends Omit<Parcel, 'sealed'> {
  /** Sealed, by node. */
  readonly shares: ReadonlyMap<number, Uint8Array>
}

export interface RoundReceipts {
  readonly receipts: { node: number; keepsBlobs: boolean; signature: Uint8Array }[]
  readonly refused: number[]
}

interface Collaborators {
  readonly parts: Pick<NodeParts, 'config' | 'executor' | 'network' | 'rules' | 'world'>
  readonly holder: Pick<ShareHolder, 'acceptRound'>
  readonly shares: Pick<ShareNetwork, 'stragglers' | 'unanswered'>
  readonly vault: Pick<VaultService, 'peers' | 'receipts' | 'replicator' | 'store'>
  readonly logger: Logger
}

export class RoundStager {
  readonly #with: Collaborators

  constructor(collaborators: Collaborators) {
    this.#with = collaborators
  }

  start(): void {
    this.#with.parts.network.sync.handle(METHOD, async (from, body) =>
      encode(outcome, await this.#take(from, decode(parcel, body))),
    )
  }

  /** Gives no receipt unless enough members have the ciphertext on disk. */
  async stage({ subjects, newcomers, blobs, shares: sealed }: NewRound): Promise<RoundReceipts> {
    const { parts, shares, vault } = this.#with
    const { config, executor, rules, world } = parts
    // Holders wait for an enrolment that they have not seen, which would hold up the other items.
    const reader = readerOf(executor.tip.layer ?? world.view())
    const unknown = subjects.flatMap((subject, at) =>
      newcomers[at] || readAccount(reader, subject) ? [] : at,
    )
    if (unknown.length > 0 || !sealed.has(config.node)) return { receipts: [], refused: unknown }

    const voters = rules.members.voters.map(({ node }) => node)
    const peers = voters.filter((node) => node !== config.node && sealed.has(node))
    // A sealed message begins with a random key, so the copies spread over the members.
    const seed = sealed.get(config.node)!.subarray(0, 32)
    const keepers = [config.node, ...vault.replicator.choose(seed, peers)]
    const parcelFor = (node: number): Parcel => ({
      subjects,
      newcomers,
      sealed: sealed.get(node)!,
      blobs: keepers.includes(node) ? blobs : [],
    })
    const [answers, own] = await Promise.all([
      shares.stragglers.gather(peers, currentTarget(rules).threshold - 1, (node) =>
        this.#send(node, parcelFor(node)),
      ),
      this.#take(config.node, parcelFor(config.node)),
    ])
    answers.set(config.node, own)
    if (own.signature === null) return { receipts: [], refused: own.refused }
    // A holder that has answered takes the copies of one that has not.
    for (const missing of keepers.filter((node) => !answers.get(node)?.signature)) {
      vault.replicator.askLast(missing)
      const free = peers.filter((node) => answers.get(node)?.signature && !keepers.includes(node))
      const [other] = vault.replicator.choose(seed, free)
      if (other === undefined) break
      keepers.splice(keepers.indexOf(missing), 1, other)
      const answer = await this.#send(other, parcelFor(other))
      answers.set(other, typeof answer === 'string' ? FAILED : answer)
    }
    const receipts = [...answers].flatMap(([node, { signature }]) =>
      signature === null ? [] : [{ node, keepsBlobs: keepers.includes(node), signature }],
    )
    if (receipts.filter(({ keepsBlobs }) => keepsBlobs).length < vault.replicator.needed)
      return { receipts: [], refused: [] }
    vault.replicator.countCopies(blobs.length * (keepers.length - 1))
    return { receipts, refused: [] }
  }

  async #send(node: number, sent: Parcel): Promise<Outcome | 'timeout' | 'failed'> {
    const { parts, shares } = this.#with
    const options = { timeoutMs: TIMEOUT_MS.deliver }
    try {
      const answer = await parts.network.sync.request(node, METHOD, encode(parcel, sent), options)
      return decode(outcome, answer)
    } catch (error) {
      return shares.unanswered(node, error)
    }
  }

  async #take(from: number, { subjects, newcomers, sealed, blobs }: Parcel): Promise<Outcome> {
    const { parts, holder, logger } = this.#with
    const member = parts.rules.members.voters.find(({ node }) => node === from)?.member
    if (member === undefined || ![0, subjects.length].includes(blobs.length)) return FAILED
    try {
      return await holder.acceptRound(member, { subjects, newcomers, sealed }, () =>
        this.#keep(from, member, blobs),
      )
    } catch (error) {
      if (!(error instanceof SteleError)) throw error
      logger.warn({ code: error.code, from }, 'a round of writes could not be stored')
      return FAILED
    }
  }

  async #keep(from: number, member: number, blobs: readonly Uint8Array[]): Promise<BlobRef[]> {
    const { peers, receipts, store } = this.#with.vault
    const kept =
      from === this.#with.parts.config.node
        ? await Promise.all(blobs.map((blob) => putSmallBlob(store, blob)))
        : await peers.put(member, blobs)
    await Promise.all(kept.map((blob) => receipts.promise([blob])))
    return kept
  }
}
