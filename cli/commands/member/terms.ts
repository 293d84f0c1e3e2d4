/** Decides whether a removal or replacement is planned or immediate, and who succeeds the member. */
import type { Command } from 'commander'
import type { Institution } from '../../../institution/core/institution.ts'
import { leavingNode, NO_TERMS } from '../../../institution/core/preflight.ts'
import type { MembershipChange } from '../../../primitives/calls/membership.ts'
import type { ChangeTerms } from '../../../primitives/calls/planned-change.ts'
import { SteleError } from '../../../primitives/error.ts'
import { PLANS_PROTOCOL, runsProtocol } from '../../../primitives/protocol.ts'
import { poll } from '../../../primitives/async/retry.ts'
import type { RpcMembership, RpcProposal } from '../../../primitives/rpc-types.ts'
import { memberText } from '../../support/membership-progress.ts'
import { say } from '../../support/output.ts'
import { memberNumber } from '../../support/names/references.ts'
import { reachability } from './reachability.ts'
import { doesOldNodeAnswer } from './thief-alarm.ts'

/** A node that stays silent for this long is taken as lost, and not as restarting. */
const RESTART_SECONDS = 30
const QUEUE_WARNING =
  'warning: an immediate removal loses the HL7 v2 messages that the member has acknowledged but not yet charted. If its gateway can run, stop its senders first, and wait until `stele feed status` there shows no queued messages'

export interface TermsOptions {
  readonly now?: boolean
  readonly successor?: number
}

export const termsOptions = (command: Command): Command =>
  command
    .option(
      '--successor <member>',
      "for a removal: the member that takes over the leaver's charts",
      memberNumber,
    )
    .option(
      '--now',
      'remove or replace the node before its key shares are dealt again; for a lost node, a hostile member or a stolen key',
    )

export const membershipUsage = (message: string): SteleError =>
  new SteleError({ code: 'USAGE_MEMBERSHIP', message })

function chooseSuccessor(
  change: MembershipChange,
  membership: RpcMembership,
  successor: number | undefined,
): number | null {
  if (successor === undefined) return null
  if (change.kind !== 'remove') throw membershipUsage('--successor is only for a removal')
  if (!runsProtocol(membership, PLANS_PROTOCOL))
    throw membershipUsage(
      '--successor needs protocol 5: first run `stele member upgrade`, or name the successor after the removal with `stele custody vote-successor`',
    )
  const { plan, members } = membership
  if (plan?.member === change.value.member && plan.stage === 'succession') {
    // Custody has passed already, and the contract refuses to pass it twice.
    if (plan.successor === successor) return null
    throw membershipUsage(`member ${plan.successor} is already the successor`)
  }
  const isLeaving =
    successor === change.value.member || (plan?.incoming === null && plan.member === successor)
  if (isLeaving || !members.some(({ member, active }) => member === successor && active))
    throw membershipUsage('--successor must name an active member that stays')
  return successor
}

/** With `awaitsRestart`, a silent node gets some time to answer before the change becomes immediate. */
export async function chooseTerms(
  { client }: Institution,
  change: MembershipChange,
  membership: RpcMembership,
  options: TermsOptions & { readonly awaitsRestart: boolean },
): Promise<ChangeTerms> {
  const successor = chooseSuccessor(change, membership, options.successor)
  const old = membership.nodes.find(({ node }) => node === leavingNode(change, membership))
  if (old === undefined && options.now)
    throw membershipUsage('--now is only for a removal or a replacement')
  if (old === undefined || !runsProtocol(membership, PLANS_PROTOCOL)) return NO_TERMS
  const termsOf = (isPlanned: boolean): ChangeTerms => {
    if (!isPlanned && change.kind === 'remove') say(QUEUE_WARNING)
    return { isPlanned, successor }
  }
  if (options.now || old.refused !== null) return termsOf(false)

  const answers = async (): Promise<boolean> =>
    (await reachability(client)).nodes.some(({ node, reachable }) => node === old.node && reachable)
  const isAnswering = await answers()
  if (isAnswering || !options.awaitsRestart) return termsOf(isAnswering)
  say(
    `node ${old.node} does not answer; waiting ${RESTART_SECONDS} seconds in case it is restarting. If it can come back, press Ctrl-C and start it first. If it is lost, --now skips this wait`,
  )
  const deadline = Date.now() + 1_000 * RESTART_SECONDS
  const isPlanned = await poll(answers, {
    pauseMs: 500,
    until: (isBack) => isBack || Date.now() > deadline,
  })
  return termsOf(isPlanned)
}

/** The words that follow the description of a removal or a replacement. */
export function describeTerms(
  change: MembershipChange,
  { isPlanned, successor }: ChangeTerms,
  membership: RpcMembership,
): string {
  if (change.kind !== 'remove' && change.kind !== 'replace') return ''
  const when = isPlanned
    ? '; planned: the old node serves until the key shares are dealt again'
    : '; immediate: the old node is cut off before the key shares are dealt again'
  if (successor === null) return when
  return `${when}; ${memberText(membership, successor)} succeeds it, and gets the keys of all its charts`
}

/** The words that set a rebuild apart from another replacement. The fingerprint is not among them, because a voter must hear it. */
export function describeRebuild(
  { operator, state }: RpcProposal,
  change: MembershipChange,
  membership: RpcMembership,
): string {
  if (operator === undefined || change.kind !== 'replace') return ''
  const alarm =
    state === 'open' && doesOldNodeAnswer(change, membership)
      ? '; ITS OLD NODE STILL ANSWERS, so the request may come from a thief of its offline folder'
      : ''
  return `; a rebuild without a backup, which also replaces its operator key${alarm}`
}

/** The key that the successor's yes ballot must hold. Undefined for any other voter. */
export async function successorBallotText(
  { member, custodian }: Institution,
  change: MembershipChange,
  { successor }: ChangeTerms,
  textHash?: Uint8Array,
): Promise<Uint8Array | undefined> {
  if (change.kind !== 'remove' || successor !== member) return undefined
  if (textHash !== undefined)
    throw membershipUsage(
      "the successor's ballot holds its recovery key, so it has no room for --text-hash",
    )
  say(
    'you are the successor, so your vote names a recovery key, which your running custodian provides',
  )
  return custodian.successionKey({ departed: change.value.member })
}
