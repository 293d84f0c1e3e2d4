/**
 * Stores the packs of several patients with one dealing and one transaction (ADR 0122).
 *
 * 1. `stageRound` splits each item's keys, seals all of a holder's shares in one message, and
 *    verifies the one receipt that each holder returns.
 * 2. `commitRound` sends the transaction, and reads each item's result.
 *
 * An item is one pack, and a newcomer is a patient whose account its item also creates. A holder is
 * a node that gets key shares. An item that a round leaves out has changed nothing on the ledger.
 */
import { toBase64, toHex } from '../../primitives/bytes.ts'
import type { chartsEvents } from '../../primitives/calls/charts/charts.ts'
import { newcomer } from '../../primitives/calls/charts/newcomers.ts'
import {
  columnsOf,
  revealResults,
  roundReceiptBytes,
} from '../../primitives/calls/charts/rounds.ts'
import type { RoundArgs, RoundItem } from '../../primitives/calls/charts/rounds.ts'
import { encode, type Infer } from '../../primitives/codec.ts'
import { SteleError } from '../../primitives/error.ts'
import { GROUP_LIMITS } from '../../primitives/custody/group-limits.ts'
import type { RpcParams } from '../../primitives/rpc-types.ts'
import { verify } from '../../primitives/signature.ts'
import { TRANSACTION_LIMITS, type Transaction } from '../../primitives/transaction.ts'
import { rootsOf, splitKeys, type ShareSet } from '../../privacy/packs/key-shares.ts'
import { sealRound } from '../../privacy/packs/share-messages.ts'
import { sendRawTransaction } from '../actions/send-transaction.ts'
import { waitForReceipt } from '../actions/wait-for-receipt.ts'
import type { Client, SignedOptions } from '../create-client.ts'
import { bytesOf } from '../hex.ts'
import {
  areHoldersOutdated,
  completeDealing,
  withIncoming,
  type Holders,
  type PackKeys,
  type SendBox,
} from './deal-keys.ts'
import { atOwnNode } from './own-node.ts'

export interface RoundOffer {
  readonly item: RoundItem
  readonly keys: PackKeys
  readonly blob: Uint8Array
}

const SIGNATURE_BYTES = 64
/** The most bytes that each part takes in the transaction's arguments. */
const ARGUMENT_BYTES = {
  round: 256,
  holder: 112,
  item: 179,
  newcomer: 130,
  root: 34,
  tag: 18,
  entry: 26,
} as const
/** The most bytes that each part takes in the staging request, before base64. */
const REQUEST_BYTES = { item: 80, newcomer: 220, set: 256, entry: 68 } as const

/**
 * Estimates the fraction of a round that an offer fills, by the size of the transaction or of the
 * request, whichever is tighter. An offer above 1 fits in no round.
 */
export function estimateFractionOfRound(
  { item, blob }: RoundOffer,
  voters: number,
  requestMax: number,
): number {
  const { round, holder, root, tag, entry } = ARGUMENT_BYTES
  const { tags, keys, indexes } = item.labels
  const indexBytes = indexes.flat().reduce((sum, index) => sum + (index < 128 ? 1 : 3), 0)
  const labelBytes = tag * tags.length + entry * keys.length + indexBytes
  const argumentRoom = TRANSACTION_LIMITS.argumentBytesMax - round - holder * voters
  const shareBytes = voters * (REQUEST_BYTES.set + REQUEST_BYTES.entry * keys.length)
  const fixedBytesOf = (bytes: { item: number; newcomer: number }): number =>
    bytes.item + (item.newcomer ? bytes.newcomer : 0)
  // The request is in base64, which takes 4 characters for 3 bytes.
  return Math.max(
    (fixedBytesOf(ARGUMENT_BYTES) + root * voters + labelBytes) / argumentRoom,
    (4 * (fixedBytesOf(REQUEST_BYTES) + blob.length + shareBytes)) / (3 * requestMax),
  )
}

/** Without `args`, the round failed. `refused` then has the positions of any items at fault. */
export interface StagedRound {
  readonly args?: RoundArgs
  readonly refused: readonly number[]
}

/** One holder's shares in a round: a set for each item. */
type HolderShares = Holders['voters'][number] & { readonly sets: readonly ShareSet[] }

/** Splits every item's keys, and builds the request that carries the sealed shares and the blobs. */
async function prepareRound(
  { chain, random }: Client,
  offers: readonly RoundOffer[],
  { threshold, voters, nodes, planned }: Holders,
): Promise<{ dealt: HolderShares[]; params: RpcParams<'chart_round'> }> {
  const sets = await Promise.all(
    offers.map(({ keys: { pack, entries } }) =>
      splitKeys({ pack, number: 1, threshold }, entries, voters.length, random),
    ),
  )
  const ofVoters = voters.map((voter, v) => ({ ...voter, sets: sets.map((each) => each[v]!) }))
  const dealt = withIncoming(ofVoters, planned)
  const sealing = nodes.map(async ({ node, key }) => {
    const holder = dealt.find((each) => each.node === node)!
    return { node, sealed: toBase64(await sealRound(chain.id, key, holder.sets)) }
  })
  const params = {
    items: offers.map(({ item, blob }) => ({
      subject: toHex(item.subject),
      blob: toBase64(blob),
      ...(item.newcomer && { newcomer: toHex(encode(newcomer, item.newcomer)) }),
    })),
    shares: await Promise.all(sealing),
  }
  return { dealt, params }
}

/**
 * Delivers the shares and blobs, verifies the receipts, and returns the transaction's arguments.
 * Throws what the request throws, and `CLIENT_HOLDERS_TOO_FEW` if too few holders keep a box.
 */
export async function stageRound(
  client: Client,
  offers: readonly RoundOffer[],
  { holders: currentHolders, sendBox }: { holders: Holders; sendBox: SendBox },
  signed: SignedOptions,
): Promise<StagedRound> {
  const { chain, random } = client
  const { threshold } = currentHolders
  const items = offers.map(({ item }) => item)
  const { dealt, params } = await prepareRound(client, offers, currentHolders)
  const options = { timeoutMs: GROUP_LIMITS.stageMsMax, ...signed }
  const response = await atOwnNode(client, (node) =>
    node.callSigned('chart_round', params, options),
  )

  const shared = { member: response.member, threshold, packs: items.map(({ pack }) => pack) }
  const checked = dealt.map(({ node, attestationKey, sets: holderSets }) => {
    const roots = holderSets.map((set) => rootsOf(set).root)
    const receipt = response.receipts.find((each) => each.node === node)
    const keepsBlobs = receipt?.keepsBlobs === true
    // A holder without a receipt gets a signature of zeros.
    const signature = receipt
      ? bytesOf('signature', receipt.signature, SIGNATURE_BYTES)
      : new Uint8Array(SIGNATURE_BYTES)
    const receiptContent = { ...shared, roots, blobs: keepsBlobs ? items : [] }
    const isSigned =
      receipt && verify(attestationKey, roundReceiptBytes(chain.id, receiptContent), signature)
    return { holder: { node, keepsBlobs, roots, signature }, isSigned }
  })
  const signers = checked.filter(({ isSigned }) => isSigned).map(({ holder }) => holder)
  const hasInvalidReceipt = signers.length < response.receipts.length
  const hasTooFewSigners = signers.length < threshold
  if (areHoldersOutdated(currentHolders, response) || hasInvalidReceipt || hasTooFewSigners)
    return { refused: response.refused }
  // Holders keep a box of an absent voter's shares only for an account that exists. So while a
  // voter is absent, newcomers cannot be in a round.
  const newcomers = items.flatMap((item, at) => (item.newcomer ? at : []))
  if (signers.length < dealt.length && newcomers.length > 0) return { refused: newcomers }

  // The signers keep a box of shares for each absent voter. If none is absent, this sends nothing.
  const completing = items.map((_, at) => {
    const dealing = {
      dealt: dealt.map(({ sets: holderSets, ...holder }) => ({ ...holder, set: holderSets[at]! })),
      signers: signers.map(({ node, roots, signature }) => ({ node, root: roots[at]!, signature })),
    }
    return completeDealing(client, dealing, sendBox, signed)
  })
  const dealings = await Promise.all(completing)
  const holders = checked
    .map(({ holder }) => holder)
    .filter(({ node }) => dealings.every((each) => each.holders.some((one) => one.node === node)))
  const args = { secret: random.bytes(32), threshold, holders, items: columnsOf(items) }
  return { args, refused: [] }
}

export interface SignedRound {
  readonly args: RoundArgs
  readonly transaction: Transaction
}

export interface RoundOutcome {
  readonly height: number
  /** One code for each item. */
  readonly results: readonly string[]
}

/**
 * Sends a round's transaction, and returns each item's result. Safe to repeat. Throws as
 * `waitForReceipt` does.
 */
export async function commitRound(
  client: Client,
  { args, transaction }: SignedRound,
  signed: SignedOptions,
): Promise<RoundOutcome> {
  const params = { transactions: [toHex(transaction.bytes)] }
  const response = await atOwnNode(client, (node) =>
    node.callSigned('chart_commit', params, { ...signed, retries: 0 }),
  ).catch((error: unknown) => {
    // Any other node takes the transaction too, so it is sent in the ordinary way below.
    if (!(error instanceof SteleError)) throw error
  })
  if (response?.round !== undefined) {
    const maskedResults = bytesOf('round.results', response.round.results, 64)
    return { height: response.round.height, results: revealResults(args, maskedResults) }
  }
  const abort = signed.signal && { signal: signed.signal }
  await sendRawTransaction(client, transaction, abort)
  const waitOptions = { until: 'committed', resend: transaction, ...abort } as const
  const { height, events } = await waitForReceipt(client, transaction.id, waitOptions)
  const { results } = events[0]!.data as Infer<typeof chartsEvents.round>
  return { height, results: revealResults(args, results) }
}
