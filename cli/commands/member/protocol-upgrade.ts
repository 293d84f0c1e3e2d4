/**
 * One member's part in switching a network to the newest protocol: it proposes or votes. From
 * protocol 5 on, the switch follows the deciding vote. Before that, the proposal names a block, and
 * the last voter fills the blocks up to it. Every step starts from the ledger, so the whole can be
 * repeated or interrupted.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { sendAndWait } from '../../../client/actions/index.ts'
import type { ConfirmedReceipt } from '../../../client/actions/wait-for-receipt.ts'
import type { Client } from '../../../client/create-client.ts'
import { resultOf } from '../../../client/failed-call.ts'
import { buildTransaction } from '../../../client/transaction.ts'
import { ACTIVATION_NOTICE_BLOCKS } from '../../../contracts/index.ts'
import { PROPOSAL_MS_MAX } from '../../../contracts/membership/contract.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { ballotBytes, membershipChange } from '../../../primitives/calls/membership.ts'
import { fromJson } from '../../../primitives/codec.ts'
import { SteleError } from '../../../primitives/error.ts'
import {
  AFTER_DECIDING_VOTE,
  NEWEST_PROTOCOL,
  PLANS_PROTOCOL,
  PROTOCOL_CONTRACT,
  runsProtocol,
} from '../../../primitives/protocol.ts'
import { poll } from '../../../primitives/async/retry.ts'
import type { RpcMembership, RpcProposal } from '../../../primitives/rpc-types.ts'
import type { Signer } from '../../../primitives/signature.ts'
import { DAY_MS } from '../../../primitives/time.ts'
import { mustBeGovernanceKey } from '../../support/membership-checks.ts'
import { describeProposal } from './membership-text.ts'
import { requireReady } from '../../../institution/core/upgrade-readiness.ts'

/**
 * Blocks that may pass during the vote. Too few, and the proposal lapses. Those that are not used
 * must be filled afterwards.
 */
const VOTING_BLOCKS = { min: 100, max: 3_200 } as const
const POLL_MS = 1_000
/** Results that mean that another member, or the chain, got there first. */
const OVERTAKEN: readonly unknown[] = ['PROPOSAL_OPEN', 'PROPOSAL_CLOSED', 'ALREADY_VOTED']

export interface Voter {
  readonly client: Client
  readonly member: number
  /** Called only if a vote is needed. */
  governanceKey(): Promise<Signer>
  /** What the ballot states besides its vote. Called before the member proposes or votes. */
  ballotText?(): Promise<Uint8Array | null>
}

export interface UpgradeOptions {
  /** Do not return before the network has switched. */
  readonly wait: boolean
  /** By default, the newest that this program knows. */
  readonly protocol?: number
  readonly onProgress: (line: string) => void
}

export type UpgradeStatus =
  | { readonly state: 'active'; readonly protocol: number; readonly height: number }
  | {
      readonly state: 'voting'
      readonly protocol: number
      /** The first block of the protocol, if the vote passes. Null if it follows the deciding vote. */
      readonly height: number | null
      readonly proposal: string
      readonly needed: number
      readonly yes: readonly number[]
      readonly no: readonly number[]
      readonly waitingFor: readonly { readonly member: number; readonly name: string }[]
      /** The proposal lapses when this many more blocks have passed. Null if it names no block. */
      readonly blocksLeft: number | null
      /** When the proposal expires, in ms. */
      readonly until: number
    }

/** Throws `UPGRADE_NODES_NOT_READY`, `PREFLIGHT_UNSAFE` and `PROPOSAL_NOT_ACCEPTED`. */
export async function upgradeProtocol(
  voter: Voter,
  { wait, onProgress, protocol = NEWEST_PROTOCOL }: UpgradeOptions,
): Promise<UpgradeStatus> {
  const { client, member } = voter
  let key: Signer | undefined
  let text: Uint8Array | null | undefined
  let followed: string | undefined
  let lastSent = 0
  let lastLine = ''
  const report = (line: string): void => {
    if (line !== lastLine) onProgress((lastLine = line))
  }
  for (;;) {
    const membership = await membershipFrom(client, lastSent)
    const activation = membership.activations.find(
      ({ contract, version }) => contract === PROTOCOL_CONTRACT && version >= protocol,
    )
    if (activation !== undefined) {
      // After a deciding vote, the next block runs the new protocol, whoever causes it.
      const followedVote = membership.proposals.some(
        (each) => each.state === 'passed' && upgradeHeight(each, protocol) === null,
      )
      if (!followedVote) {
        await fillBlocks(client, membership.asOf.height, activation.height, report)
        await membershipFrom(client, activation.height)
      }
      return { state: 'active', protocol: activation.version, height: activation.height }
    }
    requireNotRefused(membership, followed)
    const open = openUpgrade(membership, protocol)
    followed = open?.proposal ?? followed
    if (open?.ballots.some((ballot) => ballot.member === member) === true) {
      const status = votingStatus(open, membership, protocol)
      if (!wait) return status
      report(`waiting for votes: ${status.yes.length} of ${status.needed}`)
      await sleep(POLL_MS)
      continue
    }
    requireReady(await client.call('cluster_status', {}), protocol)
    key ??= await voter.governanceKey()
    mustBeGovernanceKey(key.publicKey, member, membership)
    if (text === undefined) {
      // The operator may take a while to answer, so the proposal is looked up again.
      text = (await voter.ballotText?.()) ?? null
      continue
    }
    try {
      const sending = open
        ? voteYes(client, key, open.proposal, text)
        : propose(client, membership, protocol, report)
      lastSent = (await sending).height
    } catch (error) {
      const result = resultOf(error)
      if (result === undefined) throw error
      lastSent = Number((error as SteleError).details['height'])
      if (wait && result === 'PROPOSER_WAITS') {
        report('waiting for another member to propose')
        await sleep(10 * POLL_MS)
      } else if (!OVERTAKEN.includes(result)) throw error
    }
  }
}

/** A node's state may lag a commit that it has just reported. */
export const membershipFrom = (client: Client, height: number): Promise<RpcMembership> =>
  poll(() => client.call('cluster_membership', {}), {
    until: ({ asOf }) => asOf.height >= height,
    pauseMs: 50,
  })

/** The proposed first block of `protocol`: null if it follows the vote, undefined for another change. */
function upgradeHeight({ change }: RpcProposal, protocol: number): number | null | undefined {
  const { kind, value } = fromJson(membershipChange, change as never)
  const isUpgrade =
    kind === 'activate' && value.contract === PROTOCOL_CONTRACT && value.version === protocol
  if (!isUpgrade) return undefined
  return value.height === AFTER_DECIDING_VOTE ? null : Number(value.height)
}

/** The open proposal to upgrade. Throws if another change is in the way. */
function openUpgrade(membership: RpcMembership, protocol: number): RpcProposal | undefined {
  const open = membership.proposals.find(({ proposal }) => proposal === membership.open)
  const blocked = (reason: string): SteleError =>
    new SteleError({
      code: 'PREFLIGHT_UNSAFE',
      message: 'another change must end before the upgrade',
      details: { reasons: [reason] },
    })
  const earlier = membership.underWay ?? membership.plan
  if (earlier !== undefined) {
    throw blocked(`the change of node ${earlier.node} is not complete`)
  }
  if (open !== undefined && upgradeHeight(open, protocol) === undefined) {
    throw blocked(`proposal ${open.proposal} is open: ${describeProposal(open, membership)}`)
  }
  return open
}

/** A proposal that lapsed is renewed. One that the members ended is not. */
function requireNotRefused({ proposals }: RpcMembership, followed: string | undefined): void {
  const state = proposals.find(({ proposal }) => proposal === followed)?.state
  if (state !== 'rejected' && state !== 'withdrawn') return
  throw new SteleError({
    code: 'PROPOSAL_NOT_ACCEPTED',
    message: 'the members did not accept the upgrade',
    details: { proposal: followed, state },
  })
}

function votingStatus(
  open: RpcProposal,
  { members, needed, asOf }: RpcMembership,
  protocol: number,
): Extract<UpgradeStatus, { state: 'voting' }> {
  const height = upgradeHeight(open, protocol) ?? null
  const who = (vote: string): number[] =>
    open.ballots.filter((ballot) => ballot.vote === vote).map(({ member }) => member)
  return {
    state: 'voting',
    protocol,
    height,
    proposal: open.proposal,
    needed,
    yes: who('yes'),
    no: who('no'),
    waitingFor: members
      .filter(({ member, active }) => active && open.ballots.every((it) => it.member !== member))
      .map(({ member, name }) => ({ member, name })),
    blocksLeft: height === null ? null : height - Number(ACTIVATION_NOTICE_BLOCKS) - asOf.height,
    until: open.until,
  }
}

async function propose(
  client: Client,
  membership: RpcMembership,
  protocol: number,
  report: (line: string) => void,
): Promise<ConfirmedReceipt> {
  const height = runsProtocol(membership, PLANS_PROTOCOL)
    ? AFTER_DECIDING_VOTE
    : await chooseHeight(client)
  const [last] = membership.proposals
  if (last?.state === 'expired' && upgradeHeight(last, protocol) !== undefined) {
    report('the last proposal lapsed, so every member must vote again; --wait does that')
  }
  const when =
    height === AFTER_DECIDING_VOTE ? 'right after the deciding vote' : `from block ${height}`
  report(`proposing protocol ${protocol} ${when}`)
  const value = { contract: PROTOCOL_CONTRACT, version: protocol, height }
  // Half the limit, because the leader's clock may be behind this one.
  const until = BigInt(client.nowMs()) + PROPOSAL_MS_MAX / 2n
  const args = { change: { kind: 'activate', value }, until } as const
  return sendAndWait(client, { contract: 'membership', call: 'propose', args })
}

function voteYes(
  client: Client,
  key: Signer,
  proposal: string,
  text: Uint8Array | null,
): Promise<ConfirmedReceipt> {
  const ballot = { proposal: fromHex(proposal), vote: 'yes', reason: 'agreed', text } as const
  const args = { ballot, signature: key.sign(ballotBytes(client.chain.id, ballot)) }
  return sendAndWait(client, { contract: 'membership', call: 'vote', args })
}

async function committedHeight(client: Client): Promise<number> {
  return (await client.call('node_info', {})).asOf.height
}

async function chooseHeight(client: Client): Promise<bigint> {
  const room = await votingBlocks(client)
  return BigInt((await committedHeight(client)) + room) + ACTIVATION_NOTICE_BLOCKS
}

/** About the blocks of the last day, or a minute's at the present rate if that is more. */
async function votingBlocks(client: Client): Promise<number> {
  const { firstHeight, asOf } = await client.call('node_info', {})
  await sleep(1_000)
  const perMinute = 60 * ((await committedHeight(client)) - asOf.height)
  const isRecent = async (height: number): Promise<boolean> =>
    height >= Math.max(1, firstHeight) &&
    (await client.call('chain_block', { height })).summary.timeMs > client.nowMs() - DAY_MS
  let room: number = VOTING_BLOCKS.min
  while (room < VOTING_BLOCKS.max && (room < perMinute || (await isRecent(asOf.height - room)))) {
    room *= 2
  }
  return room
}

/**
 * An idle chain cuts no blocks. Withdrawing a proposal that does not exist gets a block and changes
 * no state.
 */
async function fillBlocks(
  client: Client,
  from: number,
  target: number,
  report: (line: string) => void,
): Promise<void> {
  if (from >= target) return
  if (target - from > 2 * VOTING_BLOCKS.max) {
    throw new SteleError({
      code: 'USAGE_MEMBERSHIP',
      message: `the members voted for block ${target}, which is too far ahead to fill; wait for it, or cancel it with \`stele member propose deactivate\``,
      details: { height: from, target },
    })
  }
  const args = { proposal: new Uint8Array(32) }
  const call = { contract: 'membership', call: 'withdraw', args } as const
  for (let height = from; height < target;) {
    report(`the vote has passed; at most ${100 * Math.ceil((target - height) / 100)} blocks to go`)
    const { bytes } = buildTransaction(
      { chain: client.chain.id, account: client.signer(), ...call },
      client,
    )
    const sent = await client.call('tx_send', { transaction: toHex(bytes), wait: 'committed' })
    if (sent.height === null) {
      throw new SteleError({
        code: 'CLIENT_TIMED_OUT',
        message: 'the vote has passed, but the network commits no blocks; run the command again',
        details: { height, target },
        retryable: true,
      })
    }
    height = sent.height
  }
}
