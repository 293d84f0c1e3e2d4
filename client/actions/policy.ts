/** Reads the consortium's policy, and proposes and votes on a new one. Needs no Cedar engine. */
import { equalBytes } from '../../primitives/bytes.ts'
import { ballotBytes } from '../../primitives/calls/membership.ts'
import type { VoteReason } from '../../primitives/calls/membership.ts'
import {
  certifiedRow,
  policyProposalRow,
  policyVersionRow,
  proposalState,
} from '../../primitives/calls/policy.ts'
import type { ConsortiumPolicy, PolicyProposalState } from '../../primitives/calls/policy.ts'
import { chainParameters } from '../../primitives/genesis.ts'
import { defaultPolicy } from '../../primitives/policy/policy-default.ts'
import { formatPolicyFile, parsePolicyFile } from '../../primitives/policy/policy-file.ts'
import { policyKeys } from '../../primitives/policy/policy-keys.ts'
import type { Signer } from '../../primitives/signature.ts'
import type { Client, SignedOptions } from '../create-client.ts'
import { clientError } from '../errors.ts'
import { provenPolicyRows } from '../policy-rows.ts'
import type { SendOptions } from './send-transaction.ts'
import { sendAndWait } from './wait-for-receipt.ts'
import type { ConfirmedReceipt, WaitOptions } from './wait-for-receipt.ts'

export interface ShownPolicy extends ConsortiumPolicy {
  /** The policy as a file that can be edited and proposed. */
  readonly source: string
}

export interface PolicyInfo extends ShownPolicy {
  /** 0 is the default, which is generated from the current chain parameters. */
  readonly version: number
  /** The block in which it came into force; null for the default. */
  readonly height: number | null
  readonly inForce: boolean
}

export interface PolicyProposal extends ShownPolicy {
  readonly id: Uint8Array
  readonly member: number
  readonly state: PolicyProposalState
  readonly replaces: number
  readonly untilMs: number
  readonly yes: readonly number[]
  readonly no: readonly number[]
}

const shown = (policy: ConsortiumPolicy): ShownPolicy => ({
  ...policy,
  source: formatPolicyFile(policy),
})

/**
 * The proven policy in force, or an earlier `version`. Any account may ask.
 * Throws `CLIENT_POLICY_UNKNOWN` and `UPGRADE_VOTE_MISSING`.
 */
export async function getPolicy(
  client: Client,
  { version, ...options }: SignedOptions & { readonly version?: number } = {},
): Promise<PolicyInfo> {
  const { current, parameters } = policyKeys
  const key = version === undefined ? current : policyKeys.version(version)
  const read = await provenPolicyRows(client, [current, key, parameters], options)
  const newest = read(policyVersionRow, current)?.version ?? 0
  const row = read(policyVersionRow, key)
  if (row !== undefined) {
    const inForce = row.version === newest
    return { version: row.version, height: Number(row.height), inForce, ...shown(row.policy) }
  }
  if ((version ?? 0) !== 0)
    throw clientError('CLIENT_POLICY_UNKNOWN', { details: { version, newest } })
  const policy = defaultPolicy(read(chainParameters, parameters)!.policy)
  return { version: 0, height: null, inForce: newest === 0, ...shown(policy) }
}

/** Each member's latest proposal, proven. Expiry is judged by the client's clock. */
export async function listPolicyProposals(
  client: Client,
  options: SignedOptions = {},
): Promise<PolicyProposal[]> {
  const { members } = await client.call('cluster_membership', {}, options)
  const keys = members.map(({ member }) => policyKeys.proposal(member))
  const read = await provenPolicyRows(client, [policyKeys.current, ...keys], options)
  const inForce = read(policyVersionRow, policyKeys.current)?.version ?? 0
  return members.flatMap(({ member }, i) => {
    const row = read(policyProposalRow, keys[i]!)
    if (row === undefined) return []
    const { id, replaces, until, yes, no, policy } = row
    const state = proposalState(row, inForce, BigInt(client.nowMs()))
    return [{ id, member, state, replaces, untilMs: Number(until), yes, no, ...shown(policy) }]
  })
}

/**
 * Proposes a policy file, without its comments; the client signs as an institution. The receipt's id
 * is the proposal's. Only `stele policy check` checks the rules against the schema.
 * `replaces` is the version that the file was written against, by default the one in force.
 * Throws `POLICY_INVALID`, `UPGRADE_VOTE_MISSING` and `CLIENT_TX_FAILED`.
 */
export async function proposePolicy(
  client: Client,
  {
    source,
    untilMs,
    replaces,
  }: { readonly source: string; readonly untilMs: number; readonly replaces?: number },
  options: SendOptions & WaitOptions = {},
): Promise<ConfirmedReceipt> {
  const { policy } = parsePolicyFile(source)
  const read = await provenPolicyRows(client, [policyKeys.current], options)
  const inForce = read(policyVersionRow, policyKeys.current)?.version ?? 0
  const args = { policy, replaces: replaces ?? inForce, until: BigInt(untilMs) }
  return sendAndWait(client, { contract: 'policy', call: 'propose', args }, options)
}

export interface PolicyVote {
  readonly proposal: Uint8Array
  readonly vote: 'yes' | 'no'
  /** Default: `agreed` for yes, `policy` for no. */
  readonly reason?: VoteReason
  readonly governanceKey: Signer
}

/**
 * Casts the institution's vote, and returns the state of the proposal after it.
 * Throws `CLIENT_POLICY_UNKNOWN`, `UPGRADE_VOTE_MISSING` and `CLIENT_TX_FAILED`.
 */
export async function votePolicy(
  client: Client,
  { proposal, vote, reason = vote === 'yes' ? 'agreed' : 'policy', governanceKey }: PolicyVote,
  options: SendOptions & WaitOptions = {},
): Promise<{ readonly state: PolicyProposalState; readonly receipt: ConfirmedReceipt }> {
  const found = (await listPolicyProposals(client, options)).find(({ id }) =>
    equalBytes(id, proposal),
  )
  if (found === undefined) throw clientError('CLIENT_POLICY_UNKNOWN')
  const ballot = { proposal, vote, reason, text: null }
  const signature = governanceKey.sign(ballotBytes(client.chain.id, ballot))
  const args = { proposer: found.member, ballot, signature }
  const receipt = await sendAndWait(client, { contract: 'policy', call: 'vote', args }, options)
  if (!receipt.events.some(({ name }) => name === 'decided')) return { state: 'open', receipt }
  return { state: vote === 'yes' ? 'passed' : 'rejected', receipt }
}

/** Withdraws the institution's own open proposal. */
export function withdrawPolicyProposal(
  client: Client,
  proposal: Uint8Array,
  options?: SendOptions & WaitOptions,
): Promise<ConfirmedReceipt> {
  return sendAndWait(client, { contract: 'policy', call: 'withdraw', args: { proposal } }, options)
}

/** The declared attributes that are certified for an account, proven, including expired ones. */
export async function getDeclaredAttributes(
  client: Client,
  account: Uint8Array,
  options: SignedOptions = {},
): Promise<{ readonly name: string; readonly value: string; readonly untilMs: number }[]> {
  const key = policyKeys.certified(account)
  const read = await provenPolicyRows(client, [key], options)
  return (read(certifiedRow, key) ?? []).map(({ name, value, until }) => ({
    name,
    value,
    untilMs: Number(until),
  }))
}
