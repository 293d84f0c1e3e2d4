/**
 * Takes a filled folder through the vote and the key recovery. Each turn reads the ledger and the
 * folder, and does the one thing that they lack, so a run may end anywhere.
 */
import { SteleError } from '../../../primitives/error.ts'
import type { GenesisMember } from '../../../primitives/genesis.ts'
import { CHARTS_PROTOCOL, runsProtocol } from '../../../primitives/protocol.ts'
import type { RpcMembership, RpcProposal } from '../../../primitives/rpc-types.ts'
import { isReadyToSwap } from '../../support/membership-progress.ts'
import { MEMBERS_FOR_A_SPARE } from '../../support/small-network.ts'
import { requireNotCancelled } from '../member/wait.ts'
import { bringsNode, isOldNodeRunning, standingOf, type Standing } from './restore-standing.ts'

/** Why a turn had nothing to do. */
export type Wait =
  | Extract<Standing, { kind: 'pending' | 'open' | 'held-up' }>
  /** Another member has yet to send the proposal. */
  | { readonly kind: 'sponsor' }
  /** The replacement is planned, and the custodians still deal key shares for the new node. */
  | { readonly kind: 'dealing' }

export interface RestorePorts {
  membership(): Promise<RpcMembership>
  /** The folder's member.json. */
  card(): GenesisMember
  hasNodeStarted(): boolean
  /** Gives the folder new node keys and the next free number. */
  renumber(membership: RpcMembership): Promise<void>
  /** Whether the ledger has the folder's operator key. Without that, nothing can be sent. */
  isOperatorKnown(): Promise<boolean>
  /** Says how another member sends the proposal, while the operator key is unknown. */
  askSponsor(membership: RpcMembership): Promise<void>
  /** Announces the key recovery, unless it is open or the keys are back. */
  announce(): Promise<void>
  /** Proposes the card's node, and votes for it. */
  propose(membership: RpcMembership): Promise<void>
  vote(proposal: RpcProposal, membership: RpcMembership): Promise<void>
  /** Shows the progress, and pauses. */
  wait(reason: Wait, membership: RpcMembership): Promise<void>
}

/** In a smaller network a record needs every node's key shares, and those of the lost one are gone. */
export const canRecoverKeys = (membership: RpcMembership): boolean =>
  membership.voters.length >= MEMBERS_FOR_A_SPARE && runsProtocol(membership, CHARTS_PROTOCOL)

/** An old node that still runs must go on until the key shares are dealt for the new one. */
const isDealing = ({ member, nodes: [node] }: GenesisMember, membership: RpcMembership): boolean =>
  membership.plan?.incoming === node!.node &&
  isOldNodeRunning(member, membership) &&
  !isReadyToSwap(membership)

const hasVoted = ({ member }: GenesisMember, { ballots }: RpcProposal): boolean =>
  ballots.some((ballot) => ballot.member === member)

/**
 * The standing of a card whose operator key the ledger lacks. Only a proposal with the member's own
 * ballot brings that key. Another member could also propose the card's node alone, at any address.
 */
function standingWithoutKey(card: GenesisMember, membership: RpcMembership): Standing {
  const standing = standingOf(card, membership)
  const newest = membership.proposals.find((each) => bringsNode(card, each))
  const isForeign = newest !== undefined && !hasVoted(card, newest)
  if (standing.kind === 'admitted' && isForeign) return { kind: 'spent' }
  const isInTheWay = standing.kind === 'held-up' || (standing.kind === 'open' && isForeign)
  if (!isInTheWay || membership.open === null) return standing
  const reason = `proposal ${membership.open} is open, and is not this restore's; the other members must decide it first`
  return { kind: 'held-up', reason, by: undefined }
}

/** Equal for two readings unless something has happened that changes the next turn. */
function positionOf(card: GenesisMember, membership: RpcMembership): string {
  const own = membership.proposals.find((each) => bringsNode(card, each))
  return [standingOf(card, membership).kind, own?.proposal, own && hasVoted(card, own)].join(' ')
}

/**
 * Returns once the new node may start. Throws `PROPOSAL_NOT_ACCEPTED` if the proposal that it
 * follows fails, since only the operator may ask again. Throws `RESTORE_NUMBER_SPENT`.
 */
export async function admitNode(ports: RestorePorts): Promise<RpcMembership> {
  /** The proposals that had ended when this run began. */
  let earlier: string[] | undefined
  let isSponsorAsked = false
  let isAnnounced = false
  for (;;) {
    const membership = await ports.membership()
    const card = ports.card()
    const canSend = await ports.isOperatorKnown()
    const standing = (canSend ? standingOf : standingWithoutKey)(card, membership)
    const { proposals } = membership
    earlier ??= proposals.filter(({ state }) => state !== 'open').map(({ proposal }) => proposal)
    const own = proposals.find((each) => bringsNode(card, each))?.proposal
    if (own !== undefined && !earlier.includes(own)) requireNotCancelled(membership, own)

    /** A failure is none if a rival, or a killed run's transaction, has changed the position. */
    const send = async (step: () => Promise<void>): Promise<void> => {
      try {
        if (canRecoverKeys(membership)) await ports.announce()
        await step()
      } catch (error) {
        const isSame = positionOf(card, await ports.membership()) === positionOf(card, membership)
        if (isSame || !(error instanceof SteleError)) throw error
      }
    }

    if (standing.kind === 'admitted') {
      // The data is then an old copy, or gone. A node that started on it could vote twice.
      if (standing.hasRun && !ports.hasNodeStarted())
        throw numberSpent(card, 'has run, but not on the data that this folder has now')
      if (!canSend) await ports.wait({ kind: 'pending' }, membership)
      else if (isDealing(card, membership)) await ports.wait({ kind: 'dealing' }, membership)
      else return membership
    } else if (standing.kind === 'spent') {
      if (ports.hasNodeStarted())
        throw numberSpent(
          card,
          'has run in this folder, and the ledger does not list it with the keys of member.json',
        )
      await ports.renumber(membership)
      isSponsorAsked = false
    } else if (standing.kind === 'free' && canSend) {
      await send(() => ports.propose(membership))
    } else if (standing.kind === 'free') {
      if (!isSponsorAsked) await ports.askSponsor(membership)
      isSponsorAsked = true
      await ports.wait({ kind: 'sponsor' }, membership)
    } else if (standing.kind === 'open') {
      if (!canSend || hasVoted(card, standing.proposal)) await ports.wait(standing, membership)
      else await send(() => ports.vote(standing.proposal, membership))
    } else {
      // The delay can run while another change is in the way.
      if (canSend && !isAnnounced && canRecoverKeys(membership)) await ports.announce()
      isAnnounced = canSend
      await ports.wait(standing, membership)
    }
  }
}

function numberSpent({ nodes: [node] }: GenesisMember, why: string): SteleError {
  return new SteleError({
    code: 'RESTORE_NUMBER_SPENT',
    message: `node ${node!.node} ${why}; nothing was changed`,
  })
}
