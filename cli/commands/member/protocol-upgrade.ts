/**
 * One member's part in switching a network to the newest protocol: propose or vote, and after the
 * deciding vote fill the blocks up to the activation. Every step starts from the ledger, so the
 * whole can be repeated or interrupted.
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
import { NEWEST_PROTOCOL, PROTOCOL_CONTRACT } from '../../../primitives/protocol.ts'
import { poll } from '../../../primitives/retry.ts'
import type { RpcClusterStatus, RpcMembership, RpcProposal } from '../../../primitives/rpc-types.ts'
import type { Signer } from '../../../primitives/signature.ts'
import { DAY_MS } from '../../../primitives/time.ts'
import { mustBeGovernanceKey } from '../../support/membership-checks.ts'
import { describeProposal } from './membership-text.ts'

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
  readonly onProgress: (line: string) => void
}

export type UpgradeStatus =
  | { readonly state: 'active'; readonly protocol: number; readonly height: number }
  | {
      readonly state: 'voting'
      readonly protocol: number
      /** The first block of the protocol, if the vote passes. */
      readonly height: number
      readonly proposal: string
      readonly needed: number
      readonly yes: readonly number[]
      readonly no: readonly number[]
      readonly waitingFor: readonly { readonly member: number; readonly name: string }[]
      /** The proposal lapses when this many more blocks have passed. */
      readonly blocksLeft: number
    }

/** Throws `UPGRADE_NODES_NOT_READY`, `PREFLIGHT_UNSAFE` and `PROPOSAL_NOT_ACCEPTED`. */
export async function upgradeProtocol(
  voter: Voter,
  { wait, onProgress }: UpgradeOptions,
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
    const activation = membership.activations.find(isNewestProtocol)
    if (activation !== undefined) {
      await fillBlocks(client, membership.asOf.height, activation.height, report)
      await membershipFrom(client, activation.height)
      return { state: 'active', protocol: activation.version, height: activation.height }
    }
    requireNotRefused(membership, followed)
    const open = openUpgrade(membership)
    followed = open?.proposal ?? followed
    if (open?.ballots.some((ballot) => ballot.member === member) === true) {
      const status = votingStatus(open, membership)
      if (!wait) return status
      report(`waiting for votes: ${status.yes.length} of ${status.needed}`)
      await sleep(POLL_MS)
      continue
    }
    requireReady(await client.call('cluster_status', {}))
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
        : propose(client, membership, report)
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
const membershipFrom = (client: Client, height: number): Promise<RpcMembership> =>
  poll(() => client.call('cluster_membership', {}), {
    until: ({ asOf }) => asOf.height >= height,
    pauseMs: 50,
  })

function isNewestProtocol(each: { readonly contract: string; readonly version: number }): boolean {
  return each.contract === PROTOCOL_CONTRACT && each.version >= NEWEST_PROTOCOL
}

/** The first block of the newest protocol, if that is what the proposal is about. */
function upgradeHeight({ change }: RpcProposal): number | undefined {
  const { kind, value } = fromJson(membershipChange, change as never)
  const isUpgrade =
    kind === 'activate' && value.contract === PROTOCOL_CONTRACT && value.version === NEWEST_PROTOCOL
  return isUpgrade ? Number(value.height) : undefined
}

/** The open proposal to upgrade. Throws if another change is in the way. */
function openUpgrade(membership: RpcMembership): RpcProposal | undefined {
  const open = membership.proposals.find(({ proposal }) => proposal === membership.open)
  const blocked = (reason: string): SteleError =>
    new SteleError({
      code: 'PREFLIGHT_UNSAFE',
      message: 'another change must end before the upgrade',
      details: { reasons: [reason] },
    })
  if (membership.underWay !== null) {
    throw blocked(`the change of node ${membership.underWay.node} is not complete`)
  }
  if (open !== undefined && upgradeHeight(open) === undefined) {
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

/** A node that lacks the protocol would stop at its first block. */
function requireReady({ nodes, protocol }: RpcClusterStatus): void {
  const refuse = (message: string, details: Record<string, unknown>): SteleError =>
    new SteleError({ code: 'UPGRADE_NODES_NOT_READY', message, details })
  // Release 0.1.0 reports no protocol, neither its own nor those of other nodes.
  if (protocol === undefined) {
    throw refuse(`this member's own node runs software without protocol ${NEWEST_PROTOCOL}`, {})
  }
  const unreachable = nodes.filter(({ reachable }) => !reachable)
  const outdated = nodes.filter(
    ({ reachable, newestProtocol }) => reachable && (newestProtocol ?? 1) < NEWEST_PROTOCOL,
  )
  const lacks = `runs software without protocol ${NEWEST_PROTOCOL}`
  const reasons = [
    ...outdated.map(({ node, name }) => `node ${node} (${name}) ${lacks}`),
    ...unreachable.map(({ node, name }) => `node ${node} (${name}) does not answer`),
  ]
  if (reasons.length === 0) return
  throw refuse(reasons.join('; '), {
    outdated: outdated.map(({ node }) => node),
    unreachable: unreachable.map(({ node }) => node),
  })
}

function votingStatus(
  open: RpcProposal,
  { members, needed, asOf }: RpcMembership,
): Extract<UpgradeStatus, { state: 'voting' }> {
  const height = upgradeHeight(open)!
  const who = (vote: string): number[] =>
    open.ballots.filter((ballot) => ballot.vote === vote).map(({ member }) => member)
  return {
    state: 'voting',
    protocol: NEWEST_PROTOCOL,
    height,
    proposal: open.proposal,
    needed,
    yes: who('yes'),
    no: who('no'),
    waitingFor: members
      .filter(({ member, active }) => active && open.ballots.every((it) => it.member !== member))
      .map(({ member, name }) => ({ member, name })),
    blocksLeft: height - Number(ACTIVATION_NOTICE_BLOCKS) - asOf.height,
  }
}

async function propose(
  client: Client,
  { proposals: [last] }: RpcMembership,
  report: (line: string) => void,
): Promise<ConfirmedReceipt> {
  const room = await votingBlocks(client)
  const height = BigInt((await committedHeight(client)) + room) + ACTIVATION_NOTICE_BLOCKS
  if (last?.state === 'expired' && upgradeHeight(last) !== undefined) {
    report('the last proposal lapsed, so every member must vote again; --wait does that')
  }
  report(`proposing protocol ${NEWEST_PROTOCOL} from block ${height}`)
  const value = { contract: PROTOCOL_CONTRACT, version: NEWEST_PROTOCOL, height }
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
