/**
 * The custodian's calls to the network for its search index: it reads the index's state, deals
 * shares of the search keys to the nodes, and uploads segments.
 *
 * A segment is an encrypted piece of the index. A dealing is one split of the keys into shares, one
 * for each voting node, and a node that has stored its share signs a receipt. A box is the share of
 * an absent node, sealed for it and left with the others.
 */
import { followMembers } from '../../client/actions/follow-members.ts'
import { uploadRecord } from '../../client/actions/register-record.ts'
import { sendAndWait } from '../../client/actions/wait-for-receipt.ts'
import { memorySpool } from '../../client/cipher-spool.ts'
import type { Client } from '../../client/create-client.ts'
import { bytesOf } from '../../client/hex.ts'
import { findHolders, isBeforeHandoff, tooFew } from '../../client/packs/deal-keys.ts'
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import {
  indexRow,
  keyDealing,
  keyReceiptBytes,
  SEGMENT_RECEIPT_VERSION,
  segmentRecord,
} from '../../primitives/calls/search.ts'
import type { searchCalls, SearchIndex, StoredSegment } from '../../primitives/calls/search.ts'
import { decode, encode } from '../../primitives/codec.ts'
import type { Infer } from '../../primitives/codec.ts'
import { rootOfHashes } from '../../primitives/merkle.ts'
import type { RpcIndexCharts, RpcIndexState, RpcParams } from '../../primitives/rpc-types.ts'
import { verify } from '../../primitives/signature.ts'
import { BLOB_LIMITS, blobId, chunkCount, chunkHash } from '../../privacy/blob.ts'
import { boxKeyOf, canTakeBox } from '../../privacy/packs/share-box.ts'
import { loadGroup } from '../../privacy/search/group.ts'
import { digestRecipients, sealKeyShares } from '../../privacy/search/key-messages.ts'
import { splitKey } from '../../privacy/search/oprf.ts'
import type { DealingNote } from './index-progress.ts'
import { judgeDealing, type KeySurvey } from './key-survey.ts'

/** Accounts in one request. */
export const CHARTS_AT_ONCE = 1_000

export type ChartState = RpcIndexCharts['items'][number]

/** A dealing whose shares are at the nodes, and that is not on the ledger yet. */
export interface DeliveredKeys {
  readonly args: Infer<typeof searchCalls.deal>
  readonly recipients: string
}

export interface LedgerIndex {
  readonly row: SearchIndex | undefined
  /** Undefined before protocol 3. */
  readonly details: RpcIndexState['details']
  /** Undefined before protocol 5. */
  readonly hasNameKey?: boolean | undefined
}

const parseRow = (row: string | null): SearchIndex | undefined =>
  row === null ? undefined : decode(indexRow, bytesOf('row', row))

/** Whether these are the keys that the dealing commits to. */
export async function keysMatchDealing(
  keys: readonly bigint[],
  row: Pick<SearchIndex, 'dealing'>,
): Promise<boolean> {
  const group = await loadGroup()
  return row.dealing.commitments.every(([key], i) => equalBytes(group.base(keys[i]!), key!))
}

export class IndexLedger {
  readonly #client: Client
  readonly #member: number
  readonly #callOptions: { readonly signal: AbortSignal }

  constructor(client: Client, member: number, signal: AbortSignal) {
    this.#client = client
    this.#member = member
    this.#callOptions = { signal }
  }

  /** Reads the index's row and details. `row` is undefined before the first dealing. */
  async state(): Promise<LedgerIndex> {
    const params = { consistency: 'linearizable' } as const
    const options = { ...this.#callOptions, retries: 1 }
    const { row, details, hasNameKey } = await this.#client.callSigned(
      'index_state',
      params,
      options,
    )
    return { row: parseRow(row), details, hasNameKey }
  }

  /** Reads each account's chart state, which is null if the account is not to be indexed. */
  async charts(subjects: readonly string[]): Promise<Map<string, ChartState>> {
    const states = new Map<string, ChartState>()
    for (let at = 0; at < subjects.length; at += CHARTS_AT_ONCE) {
      const batch = subjects.slice(at, at + CHARTS_AT_ONCE)
      const params = { subjects: batch, consistency: 'linearizable' } as const
      const options = { ...this.#callOptions, retries: 1 }
      const { items } = await this.#client.callSigned('index_charts', params, options)
      batch.forEach((name, i) => states.set(name, items[i] ?? null))
    }
    return states
  }

  /** Asks the voters about the dealing on the ledger. Undefined if there is none. */
  async survey(noted: DealingNote | undefined): Promise<KeySurvey | undefined> {
    const options = { ...this.#callOptions, retries: 0 }
    const state = await this.#client.callSigned('index_state', { survey: true }, options)
    const row = parseRow(state.row)
    return row === undefined ? undefined : judgeDealing(row, state, noted)
  }

  /**
   * Gives fresh shares to the voters, including one that a planned change will add. They take
   * effect once the caller sends the result as a `deal`. Throws `CLIENT_HOLDERS_TOO_FEW`.
   */
  async deliver(keys: readonly bigint[], number: number): Promise<DeliveredKeys> {
    const client = this.#client
    // A box must be sealed to an absent voter's present key, so the members are read first.
    await followMembers(client, this.#callOptions)
    const { threshold, voters, nodes, planned } = await findHolders(client, this.#callOptions)
    const group = await loadGroup()
    const holders = planned?.incoming ? [...voters, planned.incoming] : voters
    const ids = holders.map(({ node }) => node)
    const splits = keys.map((key) => splitKey(group, key, threshold, ids, client.random))
    const dealing = { number, threshold, commitments: splits.map((each) => each.commitments) }
    const shareContext = { chain: client.chain.id, member: this.#member, dealing }
    const sealFor = async (recipients: readonly { node: number; key: Uint8Array }[]) => {
      const sealing = recipients.map(async ({ node, key }) => {
        const nodeShares = splits.map((each) => each.shares[ids.indexOf(node)]!)
        return { node, sealed: toHex(await sealKeyShares(key, shareContext, nodeShares)) }
      })
      return { dealing: toHex(encode(keyDealing, dealing)), shares: await Promise.all(sealing) }
    }
    const answer = await client.callSigned('index_deal', await sealFor(nodes), this.#callOptions)
    const message = keyReceiptBytes(shareContext.chain, shareContext.member, dealing)
    const receipts = nodes
      .flatMap(({ node, attestationKey }) => {
        const receipt = answer.receipts.find((each) => each.node === node)
        if (receipt === undefined) return []
        const signature = bytesOf('signature', receipt.signature, 64)
        return verify(attestationKey, message, signature) ? [{ node, signature }] : []
      })
      .sort((a, b) => a.node - b.node)
    if (receipts.length < threshold) throw tooFew(receipts.length, threshold, answer.refusals)
    const absentVoters = holders
      .filter((voter) => receipts.every(({ node }) => node !== voter.node))
      .filter(canTakeBox)
      .map(({ node, attestationKey }) => ({ node, key: boxKeyOf(attestationKey) }))
    if (absentVoters.length > 0) await this.#leaveBoxes(await sealFor(absentVoters), threshold)
    const args = { dealing, receipts, handleKey: client.random.bytes(32) }
    return { args, recipients: digestRecipients(holders) }
  }

  /**
   * Leaves sealed shares (boxes) for absent voters with the other nodes, so that the index can be
   * searched after this machine is lost.
   */
  async #leaveBoxes(params: RpcParams<'index_keep'>, needed: number): Promise<void> {
    try {
      const { keepers, refusals } = await this.#client.callSigned(
        'index_keep',
        params,
        this.#callOptions,
      )
      if (keepers.length < needed) throw tooFew(keepers.length, needed, refusals)
    } catch (error) {
      // A network that cannot keep boxes yet goes without them.
      if (!isBeforeHandoff(error)) throw error
    }
  }

  /** Stores a segment, a part or a head as a blob at the nodes, and returns their receipts. */
  async upload(id: Uint8Array, bytes: Uint8Array): Promise<StoredSegment> {
    const size = BigInt(bytes.length)
    const { chunkBytes } = BLOB_LIMITS
    const chunks = Array.from({ length: chunkCount(size) }, (_, i) =>
      bytes.subarray(i * chunkBytes, (i + 1) * chunkBytes),
    )
    const root = rootOfHashes(chunks.map(chunkHash))
    const blob = blobId(root, size)
    const register = {
      record: segmentRecord(this.#member, id),
      version: SEGMENT_RECEIPT_VERSION,
      sections: [{ blob, size }],
      custodians: [this.#member],
    }
    const spool = memorySpool()
    for (const [i, chunk] of chunks.entries()) await spool.put(0, i, chunk)
    const upload = { register, chunkRoots: [root] }
    return {
      id,
      blob,
      size,
      receipts: await uploadRecord(this.#client, upload, spool, this.#callOptions),
    }
  }

  /**
   * Sends a call of the `search` contract. It resolves when that is final, because searchers prove
   * the row.
   */
  async send<C extends keyof typeof searchCalls>(
    call: C,
    args: Infer<(typeof searchCalls)[C]>,
  ): Promise<void> {
    const sent = { contract: 'search', call, args } as Parameters<typeof sendAndWait>[1]
    await sendAndWait(this.#client, sent, this.#callOptions)
  }
}
