/** Merges the accounts that one patient has at one institution (docs/reference/spec/merges.md). */
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import { releaseApproval, type MergePair } from '../../primitives/calls/merges.ts'
import type { Purpose } from '../../primitives/calls/purposes.ts'
import { errorCode } from '../../primitives/error.ts'
import type { RpcMergeEntry, RpcMergeStatus } from '../../primitives/rpc-types.ts'
import type { Signer } from '../../primitives/signature.ts'
import { signedOf } from '../charts/sources.ts'
import type { Client, SignedOptions } from '../create-client.ts'
import { bytesOf } from '../hex.ts'
import { sendLinkCall } from '../staff/link-calls.ts'
import type { SendOptions } from './send-transaction.ts'
import type { ConfirmedReceipt, WaitOptions } from './wait-for-receipt.ts'

export interface MergedAccounts {
  /** The account whose Patient leads. For a reader, the first that it may open. */
  readonly survivor: Uint8Array
  /** The survivor first. */
  readonly accounts: readonly Uint8Array[]
}

type Sending = SendOptions & WaitOptions

const FRESH = { consistency: 'linearizable' } as const

/** A node that does not know the method runs no protocol with merges. */
function ignoreOldNode(error: unknown): undefined {
  if (errorCode(error) !== 'RPC_METHOD_UNKNOWN') throw error
}

/** A reader gets only the accounts that it may open for `purpose`. The node's word, not a proof. */
export async function mergedAccounts(
  client: Client,
  account: Uint8Array,
  options: SignedOptions & {
    readonly purpose?: Purpose | undefined
    readonly minHeight?: number
  } = {},
): Promise<MergedAccounts> {
  const { purpose = 'TREAT', minHeight } = options
  const params = { subject: toHex(account), purpose, ...FRESH, ...(minHeight && { minHeight }) }
  const answer = await client
    .callSigned('merge_accounts', params, signedOf(options))
    .catch(ignoreOldNode)
  const accounts = answer?.merged?.map((id) => bytesOf('merged', id, 32)) ?? [account]
  return { survivor: accounts[0]!, accounts }
}

/** For the patient, her representatives and her institution. */
export async function getMergeStatus(
  client: Client,
  account: Uint8Array,
  options: SignedOptions & { readonly from?: number; readonly consistency?: 'linearizable' } = {},
): Promise<RpcMergeStatus> {
  const params = { subject: toHex(account), from: options.from ?? 0 }
  const answer = await client
    .callSigned('merge_status', { ...params, ...(options.consistency && FRESH) }, signedOf(options))
    .catch(ignoreOldNode)
  return answer ?? { revision: 0, questions: [], inherited: 0, kept: 0, changes: 0, history: [] }
}

/** Every merge and unmerge that concerned the account, oldest first. */
export async function listMergeHistory(
  client: Client,
  account: Uint8Array,
  options: SignedOptions = {},
): Promise<RpcMergeEntry[]> {
  for (const all: RpcMergeEntry[] = []; ;) {
    const page = await getMergeStatus(client, account, { ...options, from: all.length })
    if (all.push(...page.history) >= page.changes || page.history.length === 0) return all
  }
}

/**
 * The client signs as the institution. Two claimed accounts are `waiting` until both have called
 * `agreeToMerge`. Safe to repeat. Throws `UPGRADE_VOTE_MISSING` and `CLIENT_TX_FAILED`.
 */
export async function mergeAccounts(
  client: Client,
  { from, into }: MergePair,
  options: Sending = {},
): Promise<MergedAccounts & { readonly status: 'merged' | 'waiting' }> {
  await sendLinkCall(client, 'merge', { from, into }, options)
  const merged = await mergedAccounts(client, into, options)
  const isMerged = merged.accounts.some((id) => equalBytes(id, from))
  return { ...merged, status: isMerged ? 'merged' : 'waiting' }
}

/**
 * Takes `from` out, with the accounts that were merged into it, or cancels a merge that waits. Each
 * side keeps the other's present refusals until `releaseRefusals`. Safe to repeat.
 */
export function unmergeAccounts(
  client: Client,
  { from, into }: MergePair,
  options: Sending = {},
): Promise<ConfirmedReceipt> {
  return sendLinkCall(client, 'unmerge', { from, into }, options)
}

/** The signing patient states that `other` is her account too, or with `agrees: false` that it is not. */
export async function agreeToMerge(
  client: Client,
  { other, agrees = true }: { readonly other: Uint8Array; readonly agrees?: boolean },
  options: Sending = {},
): Promise<ConfirmedReceipt> {
  const own = client.signer(options.account).id
  const { revision } = await getMergeStatus(client, own, { ...options, ...FRESH })
  return sendLinkCall(client, 'answerMerge', { revision, other, agrees }, options)
}

/** Ends the refusals that an unmerge has left. The account signs, or its institution with the key. */
export async function releaseRefusals(
  client: Client,
  { account, governanceKey }: { readonly account: Uint8Array; readonly governanceKey?: Signer },
  options: Sending = {},
): Promise<ConfirmedReceipt> {
  const { revision } = await getMergeStatus(client, account, { ...options, ...FRESH })
  const approval = governanceKey?.sign(releaseApproval(client.chain.id, account, revision)) ?? null
  return sendLinkCall(client, 'releaseRefusals', { account, revision, approval }, options)
}
