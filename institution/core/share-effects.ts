/**
 * Works out what a change of members does to the key shares of every member's packs.
 *
 * A pack's keys are split among nodes, its holders, and it opens while `threshold` of them have
 * their shares. `live` lists the holders that have theirs now. The keeper is the member whose
 * custodian can repair the pack by dealing its keys again. A box keeps an absent node's shares
 * until it fetches them. The leaver is the member that leaves, if one does.
 */
import { toHex } from '../../primitives/bytes.ts'
import type { MembershipChange } from '../../primitives/calls/membership.ts'
import type { ChangeTerms } from '../../primitives/calls/planned-change.ts'
import { PLANS_PROTOCOL, runsProtocol } from '../../primitives/protocol.ts'
import type { RpcCustodyStatus, RpcMembership } from '../../primitives/rpc-types.ts'
import { releaseQuorum } from '../../primitives/signed-head.ts'
import { leavingNode } from './preflight.ts'

/** Packs of one custodian that have the same holders. */
type Group = RpcCustodyStatus['groups'][number]

export interface Loss {
  /** The member that keeps the packs. */
  readonly member: number
  /** What would be lost, and what to do first. */
  readonly text: string
  /** Whether a holder that answers late, or fetches its boxes, could still avert it. */
  readonly isUncertain: boolean
}

export interface ShareEffects {
  /** The change is refused unless the operator accepts each of these. */
  readonly losses: readonly Loss[]
  /** With any of these, the change is possible but not safe. */
  readonly risks: readonly string[]
  readonly notes: readonly string[]
}

export interface ShareSituation {
  readonly membership: RpcMembership
  readonly custody: RpcCustodyStatus
  readonly nowMs: number
}

/** A node whose shares go, and its member if that leaves too. */
interface Discard {
  readonly node: number
  readonly leaver: number | undefined
}

export const NO_EFFECTS: ShareEffects = { losses: [], risks: [], notes: [] }

export const packsIn = (groups: readonly Group[]): number =>
  groups.reduce((sum, { packs }) => sum + packs, 0)

const canSpareHolder = (voters: number): boolean => voters > releaseQuorum(voters)

/** The node that leaves or gets a new attestation key, which opens no old share. */
export function affectedNode(
  change: MembershipChange,
  membership: RpcMembership,
): number | undefined {
  if (change.kind !== 'rotateNode') return leavingNode(change, membership)
  const { node, attestationKey } = change.value
  const formerKey = membership.nodes.find((each) => each.node === node)?.attestationKey
  return formerKey === toHex(attestationKey) ? undefined : node
}

/** Whether these packs are inherited from a departed member, whose succession has not finished. */
function awaitsSuccession(
  group: Group,
  membership: RpcMembership,
  custody: RpcCustodyStatus,
): boolean {
  const isKeeper = ({ successor }: { readonly successor?: number | null }): boolean =>
    successor === group.custodian
  // A node of an earlier release reports neither successions nor which packs are inherited, so then
  // all packs of a successor count as inherited.
  const isInherited = custody.successions
    ? group.inherited === true
    : custody.members.some(isKeeper)
  if (!isInherited) return false
  if (membership.successions?.some(isKeeper)) return true
  const hasLeft = (holder: number): boolean => membership.nodes.every(({ node }) => node !== holder)
  return group.holders.some(hasLeft)
}

/** Says why no custodian could deal these packs again, and what to do about it. */
function whyUnrepairable(
  group: Group,
  { leaver }: Discard,
  { membership, custody, nowMs }: ShareSituation,
): string | undefined {
  const keeper = custody.members.find(({ member }) => member === group.custodian)!
  if (keeper.member === leaver)
    return 'no custodian would be left to repair them: first let that member deal them to the nodes that stay, as a planned departure on protocol 5 does'
  if (!keeper.present)
    return 'that member has left: first name its successor with `stele custody vote-successor`'
  if (awaitsSuccession(group, membership, custody))
    return "they are a departed member's, whose succession has not finished: first let the successor recover and repair them"
  if (keeper.recovery !== null && nowMs < keeper.recovery.until)
    return 'its custodian is still recovering its keys: first finish `stele custody recover` there, or run `stele custody cancel` if it has its keys'
  // In a small network every pack needs every node, and a custodian is not seen without its node.
  // So there, a custodian that is not seen does not stand in the way of a replacement.
  const isOnlyWay = leaver === undefined && !canSpareHolder(custody.voters.length)
  if (keeper.custodianRunning || isOnlyWay) return undefined
  return 'its custodian is not running to repair them: first start it and its node'
}

/** The old node of an immediate replacement, which waits for nothing but its new node. */
function nodeAboutToGo({ underWay, plan, nodes }: RpcMembership): number | undefined {
  if (underWay?.stage !== 'swap' || underWay.proposal === plan?.proposal) return undefined
  const owner = nodes.find(({ node }) => node === underWay.node)?.member
  return nodes.find(({ member, role }) => member === owner && role === 'voter')?.node
}

/** The effects on `groups` of discarding a node's shares before the packs are dealt again. */
function discardEffects(
  groups: readonly Group[],
  discard: Discard,
  situation: ShareSituation,
): ShareEffects {
  const { voters } = situation.custody
  const departingNodes = [discard.node, nodeAboutToGo(situation.membership)]
  const stays = (node: number): boolean => !departingNodes.includes(node) && voters.includes(node)
  const spareHolders = ({ live, threshold }: Group): number => live.filter(stays).length - threshold
  const affected = groups.filter(
    ({ lost, holders, custodian }) =>
      !lost && (holders.includes(discard.node) || custodian === discard.leaver),
  )
  const belowThreshold = affected.filter((group) => spareHolders(group) < 0)
  const obstacle = (group: Group): string | undefined => whyUnrepairable(group, discard, situation)
  const losses: Loss[] = []
  const risks: string[] = []
  for (const sameCause of Map.groupBy(
    belowThreshold,
    (group) => `${group.custodian} ${obstacle(group)}`,
  ).values()) {
    const member = sameCause[0]!.custodian
    const why = obstacle(sameCause[0]!)
    const packs = `${packsIn(sameCause)} packs of member ${member} would have too few holders to open`
    const isUncertain = sameCause.every(
      ({ holders, threshold }) => holders.filter(stays).length >= threshold,
    )
    if (why !== undefined) losses.push({ member, text: `${packs}, and ${why}`, isUncertain })
    else
      risks.push(
        `${packs} until its custodian has dealt them again, which can take hours; meanwhile only that custodian's folder has their keys`,
      )
  }
  const withoutSpare = packsIn(affected.filter((group) => spareHolders(group) === 0))
  const votersAfter = discard.leaver === undefined ? voters.length : voters.length - 1
  if (withoutSpare > 0 && canSpareHolder(votersAfter))
    risks.push(
      `${withoutSpare} packs would need every remaining holder until they are dealt again; meanwhile no node may be stopped, and one lost machine can destroy records`,
    )
  return { losses, risks, notes: [] }
}

/** Returns a risk for the nodes that still check their shares, and for those that still copy. */
function unfinishedWork({ checking, copying = [] }: RpcCustodyStatus): string[] {
  const risks: string[] = []
  if (checking.length > 0)
    risks.push(
      `nodes ${checking.join(', ')} are still checking their key shares, so packs may have fewer holders than they report`,
    )
  if (copying.length > 0)
    risks.push(
      `nodes ${copying.join(', ')} are still copying ciphertext after the last change, so records may have too few copies`,
    )
  return risks
}

/** Returns a risk if the leaver keeps packs, which would need a successor. */
function missingSuccessor(
  leaver: number | undefined,
  { membership, custody }: ShareSituation,
): string[] {
  const packsKept = packsIn(custody.groups.filter(({ custodian }) => custodian === leaver))
  if (packsKept === 0) return []
  const inProposal = runsProtocol(membership, PLANS_PROTOCOL)
    ? 'in the proposal with --successor, or '
    : ''
  return [
    `member ${leaver} keeps ${packsKept} packs, which nobody could repair after it has left; name a successor ${inProposal}afterwards with \`stele custody vote-successor\``,
  ]
}

/** Returns a note for each keeper of packs whose custodian is not running. */
function absentCustodians({ groups, members }: RpcCustodyStatus): string[] {
  return members
    .filter(
      ({ member, custodianRunning }) =>
        !custodianRunning && groups.some(({ custodian }) => custodian === member),
    )
    .map(({ member, present }) =>
      present
        ? `the change will wait for the custodian of member ${member}, which is not running`
        : `the change will wait until member ${member}, which has left, has a successor`,
    )
}

/** Lists the losses and risks that a proposed change of members would bring. */
export function changeEffects(
  change: MembershipChange,
  { isPlanned, successor }: ChangeTerms,
  situation: ShareSituation,
): ShareEffects {
  const { membership, custody } = situation
  const node = affectedNode(change, membership)
  if (node === undefined) return NO_EFFECTS
  const isAnswering = custody.answering.includes(node)
  const hasPlans = runsProtocol(membership, PLANS_PROTOCOL)
  if (change.kind === 'rotateNode' && hasPlans && isAnswering) {
    // The node carries its shares over, but its new keys open no box that still waits for it. So
    // only the packs whose shares it has not fetched are affected.
    const unfetched = custody.groups.filter(({ live }) => !live.includes(node))
    return discardEffects(unfetched, { node, leaver: undefined }, situation)
  }

  const leaver = change.kind === 'remove' ? change.value.member : undefined
  const successorRisks = successor === null ? missingSuccessor(leaver, situation) : []
  // A planned change waits until the packs are dealt again, and so loses none. The exception is a
  // node that has gone silent, which the leader replaces without waiting.
  if (isPlanned && (isAnswering || change.kind === 'remove'))
    return { losses: [], risks: successorRisks, notes: absentCustodians(custody) }

  const { losses, risks } = discardEffects(custody.groups, { node, leaver }, situation)
  const advice = hasPlans
    ? `node ${node} answers; unless it is hostile or its key is stolen, a planned change would avoid this risk`
    : 'unless this is urgent, first switch to protocol 5 with `stele member upgrade`, where the change leaves no such window'
  const isAvoidable = isAnswering && losses.length + risks.length > 0
  return {
    losses,
    risks: [...risks, ...successorRisks, ...unfinishedWork(custody)],
    notes: isAvoidable ? [advice] : [],
  }
}

/** The effects of letting the planned change go on without the confirmation of `member`. */
export function waiverEffects(member: number, situation: ShareSituation): ShareEffects {
  const { node, incoming, successor, waived, member: owner } = situation.membership.plan!
  const leaver = incoming === null ? owner : undefined
  /** Whether the waiver lets the node go before these packs are dealt again. */
  const isExposed = ({ custodian, holders }: Group): boolean => {
    if (incoming !== null && holders.includes(incoming)) return false
    if (custodian !== leaver || successor === null) return custodian === member
    // The node serves until the leaver or its successor has dealt these packs.
    const dealers = [leaver, successor]
    return (
      dealers.includes(member) && dealers.every((each) => each === member || waived.includes(each))
    )
  }
  return discardEffects(situation.custody.groups.filter(isExposed), { node, leaver }, situation)
}
