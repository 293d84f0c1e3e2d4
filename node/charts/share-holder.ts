/**
 * This node as a holder of key shares: it takes them from custodians and releases them to readers.
 *
 * `accept` runs before the dealing is on the ledger. It takes shares only from the member that
 * keeps the chart, and signs its receipt only once they are on disk. `acceptBox` runs after a
 * dealing that this node missed, and takes only shares whose root the ledger names. Both read the
 * state under the pack's lock, so a late delivery cannot bring back an erased share. A new set
 * never displaces one that the ledger names.
 *
 * `release` gives out only the slots and the part that a permit lists, in this order:
 *
 * 1. It requires a final permit.
 * 2. It requires the audit details, addressed to every recipient in the permit, and keeps a copy.
 * 3. It seals the shares to the reader's key in the permit. A node that relays them cannot read
 *    them, so it does not matter who asks.
 * 4. It checks the permit again at the newest block, and that this node votes, and signs. Nothing
 *    may be awaited in between.
 */
import { partOf } from '../../contracts/access/chart-decision.ts'
import { keptFinder } from '../../contracts/charts/kept-packs.ts'
import { isRetired } from '../../contracts/charts/placement.ts'
import { custodianMember } from '../../contracts/charts/read.ts'
import { dealings, heads, packs as packRows } from '../../contracts/charts/tables.ts'
import { readAccount, readerOf } from '../../contracts/index.ts'
import type { Reader } from '../../contracts/index.ts'
import { members } from '../../contracts/membership/tables.ts'
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import type { OpenedPack } from '../../primitives/calls/charts/chart-requests.ts'
import { dealingHash, shareReceiptBytes } from '../../primitives/calls/charts/charts.ts'
import type { Dealing } from '../../primitives/calls/charts/charts.ts'
import { newcomerId, type Newcomer } from '../../primitives/calls/charts/newcomers.ts'
import { isIdInChart } from '../../primitives/calls/charts/pack-labels.ts'
import { roundReceiptBytes, type HeldRound } from '../../primitives/calls/charts/rounds.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import { poll } from '../../primitives/async/retry.ts'
import { createSigner } from '../../primitives/signature.ts'
import type { Signer } from '../../primitives/signature.ts'
import { recipientsOf } from '../../privacy/audit-details.ts'
import { releaseShares, rootsOf } from '../../privacy/packs/key-shares.ts'
import { boxKeys, openBox } from '../../privacy/packs/share-box.ts'
import type { ShareBox } from '../../privacy/packs/share-box.ts'
import {
  holderKeyBytes,
  holderKeys,
  openRound,
  openShareSet,
  sealRelease,
  shareAnswerBytes,
} from '../../privacy/packs/share-messages.ts'
import type { ShareAnswer } from '../../privacy/packs/share-messages.ts'
import type { SealKeyPair } from '../../privacy/seal.ts'
import { keepSlots, SETS_PER_PACK_MAX } from '../../vault/shares/held-pack.ts'
import type { HeldSet } from '../../vault/shares/held-pack.ts'
import type { ShareStore } from '../../vault/shares/share-store.ts'
import type { VaultService } from '../records/vault-service.ts'
import type { NodeParts } from '../runtime/node-parts.ts'
import { finalPermit, releaseRefused, requireInForce } from './permits.ts'
import type { EntryPermit, PermitParts } from './permits.ts'

export type HolderParts = PermitParts & Pick<NodeParts, 'config' | 'rules'>

/** An enrolment is final before every node has it, and the first records follow at once. */
const ENROLMENT_WAIT = { attempts: 500, pauseMs: 10 } as const

/** A gateway may send a permit's audit details and its request for shares at the same time. */
const DETAILS_WAIT = { attempts: 50, pauseMs: 5 } as const

/** One holder's sealed shares of one dealing. */
export interface Delivery {
  readonly subject: Uint8Array
  readonly pack: Uint8Array
  readonly number: number
  readonly sealed: Uint8Array
}

/** One holder's sealed shares of a round. The lists are parallel. */
interface RoundDelivery {
  readonly subjects: readonly Uint8Array[]
  readonly newcomers: readonly (Newcomer | null)[]
  readonly sealed: Uint8Array
}

/** The dealing that a decision named, while the ledger still has it. */
export function dealingOf(reader: Reader, { pack, dealing }: OpenedPack): Dealing | undefined {
  const row = reader.get(dealings, pack)
  return (
    [row?.current, row?.previous].find((each) => each && equalBytes(dealingHash(each), dealing)) ??
    undefined
  )
}

export function dealingByNumber(
  reader: Reader,
  pack: Uint8Array,
  number: number,
): Dealing | undefined {
  const row = reader.get(dealings, pack)
  return [row?.current, row?.previous].find((each) => each?.number === number) ?? undefined
}

export const rootIn = (dealing: Dealing | undefined, node: number): Uint8Array | undefined =>
  dealing?.holders.find((holder) => holder.node === node)?.root

export const refusal = (pack: Uint8Array, message: string): SteleError =>
  new SteleError({ code: 'SHARES_REFUSED', message, details: { pack: toHex(pack) } })

interface HolderCollaborators {
  readonly parts: HolderParts
  readonly store: ShareStore
  readonly vault: Pick<VaultService, 'mailbox' | 'office'>
  /** Asks the other voters for this node's boxes of these packs, until `isDone` or all have tried. */
  readonly fetchBoxes: (packs: Uint8Array[], isDone: () => Promise<boolean>) => Promise<void>
}

export class ShareHolder {
  /** This node's sealing key, signed with its attestation key. */
  readonly announcement: { readonly key: Uint8Array; readonly signature: Uint8Array }
  readonly #parts: HolderParts
  readonly #store: ShareStore
  readonly #vault: Pick<VaultService, 'mailbox' | 'office'>
  readonly #signer: Signer
  readonly #keys: SealKeyPair
  readonly #boxKeys: SealKeyPair
  readonly #fetchBoxes: HolderCollaborators['fetchBoxes']

  constructor(
    attestationSeed: Uint8Array,
    { parts, store, vault, fetchBoxes }: HolderCollaborators,
  ) {
    this.#parts = parts
    this.#store = store
    this.#vault = vault
    this.#signer = createSigner(attestationSeed)
    this.#keys = holderKeys(attestationSeed)
    this.#boxKeys = boxKeys(attestationSeed)
    this.#fetchBoxes = fetchBoxes
    const key = this.#keys.publicKey
    const signature = this.#signer.sign(holderKeyBytes(parts.rules.chain, parts.config.node, key))
    this.announcement = { key, signature }
  }

  get #reader(): Reader {
    return readerOf(this.#parts.executor.tip.layer ?? this.#parts.world.view())
  }

  /** Stores shares that the node of `member` sent, and signs a receipt. Throws `SHARES_REFUSED`. */
  async accept(member: number, { subject, pack, number, sealed }: Delivery): Promise<Uint8Array> {
    const { rules } = this.#parts
    await this.#requireKeeper(member, subject, pack)
    const set = await openShareSet(this.#keys, { chain: rules.chain, pack, number }, sealed)
    if (!equalBytes(set.pack, pack) || set.number !== number || set.erased.length > 0) {
      throw refusal(pack, 'the shares are of another dealing')
    }
    const roots = rootsOf(set)
    await this.#add(subject, { set, roots })
    return this.#signer.sign(shareReceiptBytes(rules.chain, pack, set, roots.root))
  }

  /**
   * As `accept`, for all the packs of a round. The receipt also covers the blobs that `keepBlobs`
   * stores. If it refuses items, it returns their positions in place of a receipt.
   */
  async acceptRound(
    member: number,
    { subjects, newcomers, sealed }: RoundDelivery,
    keepBlobs: () => Promise<HeldRound['blobs']>,
  ): Promise<{ signature: Uint8Array | null; refused: number[] }> {
    const { chain } = this.#parts.rules
    const sets = await openRound(this.#keys, chain, sealed)
    const { pack, threshold } = sets[0]!
    const packs = sets.map((set) => set.pack)
    const isOneDealing =
      sets.length === subjects.length &&
      new Set(packs.map(toHex)).size === sets.length &&
      sets.every(
        (set) => set.number === 1 && set.threshold === threshold && set.erased.length === 0,
      )
    if (!isOneDealing) throw refusal(pack, 'the shares are of another dealing')
    const held = sets.map((set) => ({ set, roots: rootsOf(set) }))
    const refused: number[] = []
    // All writes start together, so that they share a sync.
    const taking = subjects.map(async (subject, at) => {
      try {
        const newcomer = newcomers[at]
        if (newcomer && readAccount(this.#reader, subject) === undefined)
          this.#requireEnroller(member, subject, packs[at]!, newcomer)
        else await this.#requireKeeper(member, subject, packs[at]!)
        await this.#add(subject, held[at]!)
      } catch (error) {
        if (errorCode(error) !== 'SHARES_REFUSED') throw error
        refused.push(at)
      }
    })
    const [blobs] = await Promise.all([keepBlobs(), ...taking])
    if (refused.length > 0) return { signature: null, refused }
    const roots = held.map((each) => each.roots.root)
    const message = roundReceiptBytes(chain, { member, threshold, packs, roots, blobs })
    return { signature: this.#signer.sign(message), refused }
  }

  #requireEnroller(member: number, subject: Uint8Array, pack: Uint8Array, fields: Newcomer): void {
    const sender = this.#reader.get(members, member)?.account
    const id = sender && newcomerId(this.#parts.rules.chain, sender, fields)
    if (id === undefined || !equalBytes(id, subject) || !isIdInChart(subject, pack))
      throw refusal(pack, 'the sender does not enrol the patient of this pack')
  }

  async #requireKeeper(member: number, subject: Uint8Array, pack: Uint8Array): Promise<void> {
    const enroller = await poll(async () => readAccount(this.#reader, subject)?.member, {
      ...ENROLMENT_WAIT,
      until: (found) => found !== undefined,
    })
    if (
      enroller === undefined ||
      custodianMember(this.#reader, enroller) !== member ||
      !isIdInChart(subject, pack)
    ) {
      throw refusal(pack, 'the sender does not keep the chart of this pack')
    }
  }

  /**
   * Stores the shares in a box, whoever sent it, if the ledger names their root for this node in
   * dealing `number`. Throws `SHARES_REFUSED`, and as `openBox` does.
   */
  async acceptBox(pack: Uint8Array, number: number, box: ShareBox): Promise<void> {
    const { config, rules } = this.#parts
    const root = rootIn(dealingByNumber(this.#reader, pack, number), config.node)
    const subject = this.#reader.get(packRows, pack)?.subject
    if (root === undefined || subject === undefined)
      throw refusal(pack, 'the ledger names no such shares for this node')
    if ((await this.#store.find(pack, root)) !== undefined) return
    const set = await openBox(this.#boxKeys, { chain: rules.chain, pack }, box)
    const roots = rootsOf(set)
    if (!equalBytes(roots.root, root)) throw refusal(pack, 'the shares are of another dealing')
    await this.#add(subject, { set, roots })
  }

  #add(subject: Uint8Array, { set, roots }: Pick<HeldSet, 'set' | 'roots'>): Promise<void> {
    const { pack } = set
    return this.#store.update(pack, (held) => {
      // The state is read under the pack's lock, so that no erasure can come in between.
      const reader = this.#reader
      if (reader.get(heads, subject)?.erased === true) throw refusal(pack, 'the chart was erased')
      if (isRetired(reader, pack)) throw refusal(pack, 'a compaction has retired the pack')
      const isKnown = reader.get(packRows, pack) !== undefined
      const kept = new Set(isKnown ? keptFinder(reader)(pack) : set.slots)
      // The root would not show that a keeper has left an entry out.
      if (set.erased.some((slot) => kept.has(slot)))
        throw refusal(pack, 'the shares lack an entry that is not erased')
      const same = held?.sets.find((each) => equalBytes(each.roots.root, roots.root))
      const others = (held?.sets ?? []).filter((each) => each !== same)
      const added = { ...same, set, roots, storedAtMs: BigInt(this.#parts.clock.nowMs()) }
      const left = isKnown ? keepSlots(added, kept) : added
      return { subject, sets: [...this.#worthKeeping(pack, others), left] }
    })
  }

  /** Makes room for one more set: those on the ledger stay, then the newest attempts. */
  #worthKeeping(pack: Uint8Array, sets: readonly HeldSet[]): HeldSet[] {
    const row = this.#reader.get(dealings, pack)
    const named = [row?.current, row?.previous].flatMap((each) => each?.holders ?? [])
    const isNamed = ({ roots }: HeldSet): boolean =>
      named.some(({ root }) => equalBytes(root, roots.root))
    const attempts = sets.filter((each) => !isNamed(each))
    const dropped = new Set(attempts.slice(0, Math.max(0, sets.length + 1 - SETS_PER_PACK_MAX)))
    return sets.filter((each) => !dropped.has(each))
  }

  /** This node's shares of what a permit opened, sealed to its reader. Throws `RELEASE_REFUSED`. */
  async release(request: Uint8Array): Promise<ShareAnswer> {
    const { config, rules } = this.#parts
    const { node } = config
    const permit = await finalPermit(this.#parts, request)
    const { decision, opened } = permit
    if (decision.decision !== 'permit') throw releaseRefused(request, 'PERMIT_NONE')
    await this.requireDetails(permit)
    const sets = await this.#setsOf(opened.packs)
    const packs = opened.packs.map(({ slots }, i) => {
      const held = sets[i]
      return (held && releaseShares(held.set, held.roots, partOf(decision), slots)) ?? null
    })
    const place = { chain: rules.chain, request, readerKey: decision.readerKey, node }
    const sealed = await sealRelease(place, packs)
    // The check comes last, so that a revocation during the work above still counts.
    await requireInForce(this.#parts, permit)
    // A node that waits to replace another has that node's shares, and attests to no revocation.
    if (!rules.members.voters.some((voter) => voter.node === node))
      throw releaseRefused(request, 'SHARES_NODE_BEHIND', true)
    const signature = this.#signer.sign(shareAnswerBytes(place, sealed))
    return { node, held: packs.map((each) => each !== null), sealed, signature }
  }

  /** A reader does not wait for the boxes that this node has yet to get: they are fetched now. */
  async #setsOf(packs: readonly OpenedPack[]): Promise<(HeldSet | undefined)[]> {
    const roots = packs.map((each) =>
      rootIn(dealingOf(this.#reader, each), this.#parts.config.node),
    )
    const sets: (HeldSet | undefined)[] = []
    const findMissing = async (): Promise<Uint8Array[]> => {
      const finding = packs.map(async ({ pack }, i) => {
        const found = sets[i] ?? (roots[i] && (await this.#store.find(pack, roots[i])))
        sets[i] ??= found
      })
      await Promise.all(finding)
      return packs.filter((_, i) => roots[i] && !sets[i]).map(({ pack }) => pack)
    }
    const missing = await findMissing()
    if (missing.length > 0)
      await this.#fetchBoxes(missing, async () => (await findMissing()).length === 0)
    return sets
  }

  /** Waits briefly until this node has a permit's details, so that they reach the holders first. */
  async awaitDetails(request: Uint8Array): Promise<void> {
    const address = { request, section: 0, kind: 'details' } as const
    const hasArrived = (): Promise<boolean> =>
      this.#vault.mailbox.get(address).then(Boolean, (error: unknown) => {
        // The other holders have their own copies, and `release` reports this node's fault.
        if (!(error instanceof SteleError)) throw error
        return true
      })
    await poll(hasArrived, { ...DETAILS_WAIT, until: Boolean })
  }

  /** Keeps its own copy of the details, so that they outlast the node that they came from. */
  async requireDetails({ decision: { request }, opened }: EntryPermit): Promise<void> {
    const address = { request, section: 0, kind: 'details' } as const
    const missing = (): SteleError => releaseRefused(request, 'SHARES_DETAILS_MISSING', true)
    const entry = await this.#vault.office.get(address).catch((error: unknown) => {
      throw errorCode(error) === 'MAILBOX_NOT_FOUND' ? missing() : error
    })
    const sealedTo = new Set(recipientsOf(entry.sealed).map(toHex))
    if (!opened.recipients.every((key) => sealedTo.has(toHex(key)))) throw missing()
    await this.#vault.mailbox.put(entry)
  }
}
