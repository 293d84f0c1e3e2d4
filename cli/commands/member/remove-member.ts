/** `stele member remove`: proposes a removal or finds it on the ledger, and follows it to its end. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Institution } from '../../../institution/core/institution.ts'
import { packsIn } from '../../../institution/core/share-effects.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { membershipChange } from '../../../primitives/calls/membership.ts'
import { fromJson } from '../../../primitives/codec.ts'
import { SteleError } from '../../../primitives/error.ts'
import { needsEveryHolder } from '../../../primitives/custody/pack-health.ts'
import { CHARTS_PROTOCOL, runsProtocol } from '../../../primitives/protocol.ts'
import type { RpcCustodyStatus, RpcMembership, RpcProposal } from '../../../primitives/rpc-types.ts'
import { stopNoNodeText } from '../../support/text/custody-text.ts'
import { nextSteps, nextText, planProgress, repairStep } from '../../support/membership-progress.ts'
import { print, printJson, say } from '../../support/output.ts'
import { ownFiles, type OwnFiles } from '../../support/own-files.ts'
import { describeProposal } from './membership-text.ts'
import { leaverWatcher } from './patients-way-in.ts'
import { membershipUsage, type TermsOptions } from './terms.ts'
import { POLL_MS, progressPrinter, requireNotCancelled } from './wait.ts'

export interface RemovalOptions extends TermsOptions {
  readonly config: string
  readonly member: number
  readonly json?: boolean
}

export interface RemovalActions {
  /** Returns the proposal's id. */
  propose(): Promise<Uint8Array>
  /** Undefined without a governance key. */
  readonly vote: ((proposal: Uint8Array) => Promise<unknown>) | undefined
}

type Shares = Pick<RpcCustodyStatus, 'groups' | 'successions'>

const lastStep = (own: OwnFiles, isLeaver: boolean) => ({
  ...repairStep(isLeaver ? { ...own, config: own.theirs } : own),
  text: 'Stop or change no other node, and wipe no disk, until this exits with 0 at a remaining member:',
})

function removes({ change }: { readonly change: unknown }, member: number): boolean {
  const { kind, value } = fromJson(membershipChange, change as never)
  return kind === 'remove' && value.member === member
}

const isActive = ({ members }: RpcMembership, member: number): boolean =>
  members.some((each) => each.member === member && each.active)

const isGone = ({ nextMember, nodes }: RpcMembership, member: number): boolean =>
  member < nextMember && nodes.every((each) => each.member !== member)

/** The newest proposal that has removed the member, or may still do so. */
function findRemoval(membership: RpcMembership, member: number): RpcProposal | undefined {
  const { proposals, open, plan, underWay } = membership
  const pending = [open, plan?.proposal, underWay?.proposal]
  const counts = ({ proposal, state }: RpcProposal): boolean =>
    isActive(membership, member) ? pending.includes(proposal) : state === 'passed'
  return proposals.find((each) => removes(each, member) && counts(each))
}

/** Returns the id of the proposal to follow. A removal long ago may have none. */
async function proposeOrResume(
  desk: Institution,
  membership: RpcMembership,
  { member, now, successor }: RemovalOptions,
  actions: RemovalActions,
): Promise<string | undefined> {
  const found = findRemoval(membership, member)
  const hasLostVote = found !== undefined && !isActive(membership, member)
  if (hasLostVote || isGone(membership, member)) return found?.proposal
  if (found === undefined || (now && found.terms?.isPlanned)) {
    const proposal = toHex(await actions.propose())
    say(`proposed ${proposal}; waiting for the votes, and until the member is removed`)
    return proposal
  }
  const described = `proposal ${found.proposal}: ${describeProposal(found, membership)}`
  const inherits = membership.plan?.stage === 'succession' ? membership.plan.successor : null
  if (successor !== undefined && successor !== (found.terms?.successor ?? inherits))
    throw membershipUsage(
      `--successor does not match ${described}. First end it with \`stele member withdraw\``,
    )
  say(`following ${described}`)
  // An earlier run may have stopped between its proposal and its vote.
  const hasVoted = found.ballots.some((ballot) => ballot.member === desk.member)
  if (found.state === 'open' && found.member === desk.member && !hasVoted)
    await actions.vote?.(fromHex(found.proposal))
  return found.proposal
}

/** The leaver's own node may hear no more than that the block which took its vote is final. */
async function hasLeft(
  desk: Institution,
  member: number,
  membership: RpcMembership,
): Promise<boolean> {
  if (isGone(membership, member)) return true
  const { underWay } = membership
  if (desk.member !== member || underWay?.stage !== 'drop' || !removes(underWay, member))
    return false
  return (await desk.client.call('chain_head', {})).final.height >= underWay.since
}

/** Waits until the member has left. `isDealt` says that every custodian confirmed beforehand. */
async function follow(
  desk: Institution,
  options: RemovalOptions,
  first: string | undefined,
  own: OwnFiles,
) {
  const { member } = options
  const show = progressPrinter()
  const showLeaver = progressPrinter()
  const watchLeaver = leaverWatcher(desk, options)
  let proposal = first
  let isDealt = true
  for (;;) {
    const membership = await desk.client.call('cluster_membership', {})
    // An urgent removal may take the place of the planned one.
    const found = findRemoval(membership, member)
    proposal = found?.proposal ?? proposal
    if (membership.plan?.riskVotes.length) isDealt = false
    if (await hasLeft(desk, member, membership))
      return { membership, proposal, isDealt: isDealt && found?.terms?.isPlanned === true }
    requireNotCancelled(membership, proposal)
    show(planProgress(membership, own), nextSteps(membership, { own }))
    showLeaver(await watchLeaver(membership), [])
    await sleep(POLL_MS)
  }
}

/** Undefined if the node does not tell. */
async function readShares(
  { client }: Institution,
  membership: RpcMembership,
): Promise<Shares | undefined> {
  if (!runsProtocol(membership, CHARTS_PROTOCOL)) return { groups: [] }
  try {
    const status = await client.callSigned('custody_status', {})
    return status.isPartial ? undefined : status
  } catch (error) {
    if (!(error instanceof SteleError)) throw error
    say(`warning: the key shares could not be checked: ${error.code}`)
    return undefined
  }
}

/** Says why the operator may not be told to stop the node. */
export function whyNotStoppable(
  shares: Shares | undefined,
  voters: readonly number[],
): string | undefined {
  if (shares === undefined)
    return 'stop no node yet: run this again at a remaining member, to check the key shares'
  const fragile = shares.groups.filter((group) => {
    const left = group.holders.filter((node) => voters.includes(node))
    return !group.lost && (left.length < group.threshold || needsEveryHolder(group, voters))
  })
  return fragile.length === 0 ? undefined : stopNoNodeText(packsIn(fragile))
}

export async function removeMember(
  desk: Institution,
  options: RemovalOptions,
  actions: RemovalActions,
): Promise<void> {
  const { member } = options
  const own = ownFiles(options.config)
  const before = await desk.client.call('cluster_membership', {})
  const node = before.nodes.find((each) => each.member === member)?.node
  // A member that has left may no longer ask about the shares.
  const isLeaver = desk.member === member
  const earlier = isLeaver && isActive(before, member) ? await readShares(desk, before) : undefined
  const first = await proposeOrResume(desk, before, options, actions)
  const { membership, proposal, isDealt } = await follow(desk, options, first, own)

  const shares = isLeaver
    ? earlier && { groups: isDealt ? [] : earlier.groups }
    : await readShares(desk, membership)
  const obstacle = whyNotStoppable(shares, membership.voters)
  const successions = shares?.successions
  const next = [...nextSteps(membership, { own, successions }), lastStep(own, isLeaver)]
  if (options.json === true)
    return printJson({ proposal, member, node, stoppable: obstacle === undefined, next })
  const stoppable = `${node === undefined ? 'its node' : `node ${node}`} may be stopped`
  print(`member ${member} is removed; ${obstacle ?? stoppable}`)
  if ((successions ?? membership.successions)?.some(({ departed }) => departed === member))
    say(
      `keep the custodian of member ${member}, with its folder and master key, until its succession has ended`,
    )
  say(
    `keep the gateway of member ${member} running until its patients have moved, since the accounts in their browsers open only there; \`stele gateway --config gateway.yaml\` runs it alone`,
  )
  say(nextText(next).join('\n'))
  say(
    `after that, and once a successor has recovered its charts and then made a backup, member ${member} destroys its custodian's folder and its gateway's data, which no erasure reaches any more`,
  )
}
