/**
 * Lets one institution's concurrent writes share their work. In `register` they share a dealing and
 * a transaction. Before protocol 4, and for large imports, `stage` and `commit` share only requests.
 * All three handle only the good case: a write that they leave unfinished goes on alone, and gets
 * its own retries and its own error.
 *
 * A dealing splits a pack's keys among the voters, who are then its holders. To stage a pack is to
 * deliver those shares and its ciphertext, before the transaction. A box keeps the shares of an
 * absent voter. A round is one batch of concurrent calls, and each call is an item of it.
 */
import { toBase64, toHex } from '../../primitives/bytes.ts'
import { ROUND_ITEMS_MAX, signersOf } from '../../primitives/calls/charts/charts.ts'
import type { RegisterPackArgs } from '../../primitives/calls/charts/charts.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import { GROUP_LIMITS } from '../../primitives/custody/group-limits.ts'
import type {
  RpcKeptBox,
  RpcParams,
  RpcStagedPack,
  RpcStagedPacks,
  RpcTxStatus,
} from '../../primitives/rpc-types.ts'
import type { Transaction } from '../../primitives/transaction.ts'
import type { Account } from '../account.ts'
import { commitTransaction } from '../actions/commit-transaction.ts'
import type { Client, SignedOptions } from '../create-client.ts'
import { clientError } from '../errors.ts'
import { bytesOf } from '../hex.ts'
import { buildTransaction } from '../transaction.ts'
import {
  areHoldersOutdated,
  checkReceipts,
  completeDealing,
  findHolders,
  isBeforeHandoff,
  sealShares,
  sendBoxes,
} from './deal-keys.ts'
import type { Holders, PackKeys } from './deal-keys.ts'
import { atOwnNode } from './own-node.ts'
import { Rounds } from './rounds.ts'
import { commitRound, estimateFractionOfRound, stageRound } from './send-round.ts'
import type { RoundOffer, RoundOutcome, SignedRound, StagedRound } from './send-round.ts'

/** Sizes count characters of JSON. A node takes 1 MiB in a request. */
const LIMITS = {
  itemsMax: GROUP_LIMITS.packsMax,
  bytesMax: 960_000,
  patienceMs: 250,
  runningMax: 4,
  waitingMax: 32,
} as const
/** A round costs as much as several packs in it, so under load fewer rounds finish more writes. */
const GATHER_MS = 150
/** A round that is overtaken gathers nobody, so this must outlast a commit on a busy network. */
const REGISTER_PATIENCE_MS = 1_000
/** The JSON around one share. */
const SHARE_OVERHEAD_BYTES = 32
/** After this, a node that did not know the methods is asked again. */
const OLD_NODE_MS = 60_000
/** With these refusals, a holder shows that it has another key by now. */
const KEY_CHANGED = ['SEAL_OPEN_FAILED', 'RECEIPT_INVALID']
/** After these errors, a write leaves its group and continues by itself. */
const GOES_ON_ALONE = ['CLIENT_HOLDERS_TOO_FEW', 'RPC_BODY_TOO_LARGE']
/** After these, a round's items go alone. The ledger takes a pack's id once, so none is doubled. */
const ROUND_FAILED = ['CLIENT_TX_FAILED', 'TX_COST_TOO_HIGH', 'TX_PROOF_INVALID']
/** How long a staged round waits for the first item's keys to be kept, and then for the others. */
const KEYS_WAIT_MS = { first: 10_000, others: 1_000 } as const

/** The dealings of a pack are numbered from 1. */
const FIRST_DEALING = 1
const SIGNATURE_BYTES = 64

const hasCodeIn = (codes: readonly string[], error: unknown): boolean =>
  codes.includes(errorCode(error) ?? '')

export interface Registration extends RoundOffer {
  /** Resolves once the key store has the keys. */
  readonly kept: Promise<void>
  readonly signal: AbortSignal | undefined
}

export interface Registered {
  readonly transaction: Uint8Array
  readonly height: number
}

/** An item's position in a round that was sent, and the result of the first attempt. */
interface RoundPosition {
  readonly round: SignedRound
  readonly at: number
  readonly sent: Promise<RoundOutcome>
}

type Offer = RpcParams<'chart_stage'>['packs'][number]
type Staged = RpcStagedPack & Omit<RpcStagedPacks, 'items'>

const groups = new WeakMap<Client, WeakMap<Account, GroupCommit>>()

/** The group that a client shares among all calls for one account. */
export function groupOf(
  client: Client,
  { account = client.signer(), signal: _, ...limits }: SignedOptions,
): GroupCommit {
  // A call's own timeout or retries must not apply to others.
  if (Object.keys(limits).length > 0) return new GroupCommit(client, { account, ...limits })
  if (!groups.has(client)) groups.set(client, new WeakMap())
  const byAccount = groups.get(client)!
  if (!byAccount.has(account)) byAccount.set(account, new GroupCommit(client, { account }))
  return byAccount.get(account)!
}

export class GroupCommit {
  readonly #client: Client
  readonly #signed: SignedOptions
  readonly #holderLookups = new Rounds<null, Holders>(LIMITS, async (callers, signal) => {
    const holders = this.#holders ?? (await this.#findHolders(signal))
    return callers.map(() => holders)
  })
  readonly #registering = new Rounds<Registration, RoundPosition | undefined>(
    { ...LIMITS, itemsMax: ROUND_ITEMS_MAX, gatherMs: GATHER_MS, patienceMs: REGISTER_PATIENCE_MS },
    (all, signal) => this.#registerAll(all, signal),
  )
  readonly #staging = new Rounds<Offer, Staged | undefined>(
    { ...LIMITS, gatherMs: GATHER_MS },
    (offers, signal) => this.#stageAll(offers, signal),
  )
  readonly #boxDeliveries = new Rounds<string, RpcKeptBox | undefined>(LIMITS, (offers, signal) =>
    sendBoxes(this.#client, offers, { ...this.#signed, signal }),
  )
  readonly #committing = new Rounds<Transaction, number | undefined>(
    LIMITS,
    (transactions, signal) => this.#commitAll(transactions, signal),
  )
  /** Kept only while every voter is among them. */
  #holders: Holders | undefined
  /** Until this time, the node is taken not to know `chart_stage` and `chart_commit`. */
  #nodeOldUntilMs = 0
  /** Until this time, the node or the network is taken not to have protocol 4. */
  #noRoundsUntilMs = 0

  constructor(client: Client, signed: SignedOptions) {
    this.#client = client
    this.#signed = signed
  }

  /**
   * Returns the cached share holders, or looks them up once for all callers. Throws as
   * `findHolders` does.
   */
  async holders(signal?: AbortSignal): Promise<Holders> {
    return this.#holders ?? this.#holderLookups.join(null, 0, signal)
  }

  /** Makes the next call of `holders` ask the node. */
  forgetHolders(): void {
    this.#holders = undefined
  }

  /**
   * Stores and registers a pack as an item of a round. Undefined if it must go on alone. `attempt`
   * runs each step that is safe to repeat. Throws `CLIENT_TX_FAILED` if the contract refuses the item.
   */
  async register(
    registration: Registration,
    { voters, planned }: Holders,
    attempt: <T>(step: () => Promise<T>) => Promise<T>,
  ): Promise<Registered | undefined> {
    const holderCount = voters.length + (planned?.incoming ? 1 : 0)
    const fractionOfRound = estimateFractionOfRound(registration, holderCount, LIMITS.bytesMax)
    if (fractionOfRound > 1 || this.#client.nowMs() < this.#noRoundsUntilMs) return undefined
    const { signal } = registration
    const bytes = Math.ceil(fractionOfRound * LIMITS.bytesMax)
    const position = await attempt(() => this.#registering.join(registration, bytes, signal))
    if (position === undefined) return undefined
    const signed = { ...this.#signed, ...(signal && { signal }) }
    let attempts = 0
    const awaitOrResend = (): Promise<RoundOutcome> => {
      attempts++
      return attempts === 1 ? position.sent : commitRound(this.#client, position.round, signed)
    }
    const outcome = await attempt(awaitOrResend).catch((error: unknown) => {
      if (!hasCodeIn(ROUND_FAILED, error)) throw error
      this.#holders = undefined
    })
    if (outcome === undefined) return undefined
    const result = outcome.results[position.at]
    if (result === 'ALONE') return undefined
    const { id, key } = position.round.transaction
    if (result === 'OK') return { transaction: id, height: outcome.height }
    throw clientError('CLIENT_TX_FAILED', { details: { id: key, result, height: outcome.height } })
  }

  /**
   * Deals a new pack's keys, and stores `blob` if that is all of its ciphertext. Returns what
   * succeeded. If the dealing is missing, the next call of `holders` asks the node. Safe to repeat.
   */
  async stage(
    keys: PackKeys,
    holders: Holders,
    blob: Uint8Array | undefined,
    signal?: AbortSignal,
  ): Promise<Partial<Pick<RegisterPackArgs, 'dealing' | 'receipts'>>> {
    const { dealt, deliveries } = await sealShares(this.#client, keys, FIRST_DEALING, holders)
    const shares = deliveries.map(({ node, sealed }) => ({ node, sealed: toBase64(sealed) }))
    const offer = {
      subject: toHex(keys.subject),
      pack: toHex(keys.pack),
      shares,
      ...(blob && { blob: toBase64(blob) }),
    }
    const bytes = shares.reduce(
      (sum, { sealed }) => sum + sealed.length + SHARE_OVERHEAD_BYTES,
      offer.blob?.length ?? 0,
    )
    const canJoin = !this.#isNodeOld && bytes <= LIMITS.bytesMax
    const staged = canJoin ? await this.#staging.join(offer, bytes, signal) : undefined
    if (staged === undefined) {
      this.#holders = undefined
      return {}
    }
    const { signers, refusals } = checkReceipts(this.#client, dealt, staged.shares)
    const isOutdated =
      areHoldersOutdated(holders, staged) || refusals.some(({ code }) => KEY_CHANGED.includes(code))
    if (isOutdated || signers.length < holders.voters.length) this.#holders = undefined
    const receipts = staged.copies.map(({ node, signature }) => ({
      node,
      signature: bytesOf('copies.signature', signature, SIGNATURE_BYTES),
    }))
    const stored = receipts.length > 0 ? { receipts } : {}
    if (isOutdated || signers.length < holders.threshold) return stored
    const send = (box: string) => this.#boxDeliveries.join(box, box.length, signal)
    const signed = { ...this.#signed, ...(signal && { signal }) }
    try {
      const dealing = await completeDealing(this.#client, { dealt, signers }, send, signed)
      return { ...stored, dealing }
    } catch (error) {
      if (!hasCodeIn(GOES_ON_ALONE, error)) throw error
      return stored
    }
  }

  /** Commits a transaction, in one request with others if possible, and returns its block height. */
  async commit(transaction: Transaction, signal?: AbortSignal): Promise<number> {
    if (this.#isNodeOld) return commitTransaction(this.#client, transaction, signal)
    const hexLength = 2 * transaction.bytes.length
    const height = await this.#committing.join(transaction, hexLength, signal)
    return height ?? commitTransaction(this.#client, transaction, signal)
  }

  get #isNodeOld(): boolean {
    return this.#client.nowMs() < this.#nodeOldUntilMs
  }

  /** Asks the node for the holders, and caches them if every voter is among them. */
  async #findHolders(signal: AbortSignal): Promise<Holders> {
    const holders = await findHolders(this.#client, { ...this.#signed, signal })
    if (holders.nodes.length === holders.voters.length) this.#holders = holders
    return holders
  }

  /**
   * Stages the packs and sends them as one transaction. An item without a result must go on alone.
   * Throws only before it has sent a transaction. The next round gathers until this one commits.
   */
  async #registerAll(
    all: readonly Registration[],
    signal: AbortSignal,
  ): Promise<(RoundPosition | undefined)[]> {
    const client = this.#client
    // A receipt covers every item, so the rest is staged again if one drops out.
    for (let items = all; items.length > 0;) {
      const { args, refused } = await this.#stageRound(items, signal)
      // A staged round goes on with the items whose keys are kept, and a failed one with those that
      // were not at fault.
      const remaining = args
        ? await awaitStoredKeys(items)
        : items.filter((_, i) => !refused.includes(i))
      if (remaining.length < items.length) {
        items = remaining
        continue
      }
      if (args === undefined) break
      const from = { chain: client.chain.id, account: client.signer(this.#signed.account) }
      const call = { ...from, contract: 'charts', call: 'registerRound', args } as const
      const round = { args, transaction: buildTransaction(call, client) }
      const sent = commitRound(client, round, { ...this.#signed, signal })
      await Promise.allSettled([sent])
      const positions = all.map((each) => remaining.indexOf(each))
      return positions.map((at) => (at < 0 ? undefined : { round, at, sent }))
    }
    return []
  }

  /**
   * Stages one round. The result has no `args` if it failed. If a voter did not sign and no item
   * was at fault, the cached holders are dropped.
   */
  async #stageRound(offers: readonly RoundOffer[], signal: AbortSignal): Promise<StagedRound> {
    const holders = await this.holders(signal)
    const sendBox = (box: string) => this.#boxDeliveries.join(box, box.length, signal)
    try {
      const signed = { ...this.#signed, signal }
      const staged = await stageRound(this.#client, offers, { holders, sendBox }, signed)
      const signers = staged.args ? signersOf(staged.args).length : 0
      if (staged.refused.length === 0 && signers < holders.voters.length) this.#holders = undefined
      return staged
    } catch (error) {
      if (isBeforeHandoff(error)) this.#noRoundsUntilMs = this.#client.nowMs() + OLD_NODE_MS
      else if (hasCodeIn(GOES_ON_ALONE, error)) this.#holders = undefined
      else throw error
      return { refused: [] }
    }
  }

  /** Stages the packs in one request. An empty result sends each on alone, as at an old node. */
  async #stageAll(packs: readonly Offer[], signal: AbortSignal): Promise<Staged[]> {
    const options = { timeoutMs: GROUP_LIMITS.stageMsMax, ...this.#signed, signal }
    try {
      const { items, ...holders } = await atOwnNode(this.#client, (node) =>
        node.callSigned('chart_stage', { packs: [...packs] }, options),
      )
      return items.map((item) => ({ ...item, ...holders }))
    } catch (error) {
      const code = errorCode(error)
      if (code === 'RPC_METHOD_UNKNOWN') this.#nodeOldUntilMs = this.#client.nowMs() + OLD_NODE_MS
      else if (code !== 'RPC_BODY_TOO_LARGE' && code !== 'RPC_PARAMS_INVALID') throw error
      return []
    }
  }

  /** Commits the transactions in one request. One without a height must be sent again alone. */
  async #commitAll(
    all: readonly Transaction[],
    signal: AbortSignal,
  ): Promise<(number | undefined)[]> {
    if (all.length === 1) return [await commitTransaction(this.#client, all[0]!, signal)]
    const transactions = all.map(({ bytes }) => toHex(bytes))
    const options = { ...this.#signed, retries: 0, signal }
    try {
      const { items } = await atOwnNode(this.#client, (node) =>
        node.callSigned('chart_commit', { transactions }, options),
      )
      return items.map(committedHeight)
    } catch (error) {
      // Any node takes them one by one.
      if (error instanceof SteleError) return []
      throw error
    }
  }
}

/** The items whose keys are kept in time, and whose callers still wait. */
async function awaitStoredKeys(items: readonly Registration[]): Promise<Registration[]> {
  const ready = new Set<Registration>()
  const keeping = items.map((each) => each.kept.then(() => ready.add(each)))
  await waitAtMost(KEYS_WAIT_MS.first, [Promise.any(keeping)])
  await waitAtMost(KEYS_WAIT_MS.others, keeping)
  return items.filter((each) => ready.has(each) && each.signal?.aborted !== true)
}

async function waitAtMost(ms: number, all: readonly Promise<unknown>[]): Promise<void> {
  let timer: ReturnType<typeof setTimeout> | undefined
  const timeout = new Promise((resolve) => (timer = setTimeout(resolve, ms)))
  await Promise.race([Promise.allSettled(all), timeout])
  clearTimeout(timer)
}

/** Returns the block height of a transaction that is committed, and otherwise undefined. */
function committedHeight(txStatus: RpcTxStatus | null): number | undefined {
  if (txStatus?.status !== 'committed' && txStatus?.status !== 'final') return undefined
  return txStatus.height ?? undefined
}
