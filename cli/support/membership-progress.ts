/** Says how far a change of members has come, and who must run which command next. */
import { membershipChange, type MembershipChange } from '../../primitives/calls/membership.ts'
import { fromJson } from '../../primitives/codec.ts'
import type {
  RpcMembership,
  RpcPlannedChange,
  RpcWaitingSuccession,
} from '../../primitives/rpc-types.ts'
import { MANUAL_FILES, voteCommand, type OwnFiles } from './own-files.ts'
import { commandText } from './text/command-text.ts'
import { step, stepsText, type Step } from './text/steps.ts'
import { timeText } from './usage.ts'
import { describeOpenSuccession } from '../../primitives/custody/open-succession.ts'
import type { ChangeTerms } from '../../primitives/calls/planned-change.ts'
import { HANDED_OVER } from '../../custodian-api/messages/handover-report.ts'
import { awaitsHandover } from '../../institution/core/departure-effects.ts'
import { affectedNode } from '../../institution/core/share-effects.ts'

export interface StepContext {
  /** How the printed commands name a member's files. */
  readonly own: OwnFiles
  /** The options with which the printed commands reach the node that was asked. */
  readonly rpc?: readonly string[]
  /** From `custody_status`, which also knows the successions from before protocol 5. */
  readonly successions?: readonly RpcWaitingSuccession[] | undefined
}

const by = (members: readonly number[], what: Step): Step => ({ ...what, by: members })

const activeMembers = ({ members }: RpcMembership): number[] =>
  members.filter(({ active }) => active).map(({ member }) => member)

export const memberText = ({ members }: RpcMembership, member: number): string =>
  `member ${member} (${members.find((each) => each.member === member)?.name ?? 'unknown'})`

export const nextText = (steps: readonly Step[]): string[] =>
  steps.length === 0 ? [] : ['next:', stepsText(steps)]

export const repairStep = (own: OwnFiles): Step =>
  step(
    'shares',
    'Stop or change no other node, and wipe no disk, until this exits with 0:',
    ...['custody', 'status', '--all', ...own.config],
  )

export function planProgress(membership: RpcMembership, own: OwnFiles): string[] {
  const { plan } = membership
  if (plan === undefined) return []
  const owner = memberText(membership, plan.member)
  const heir =
    plan.successor === null
      ? 'no successor'
      : `${memberText(membership, plan.successor)} as its successor`
  const what =
    plan.incoming === null
      ? `${owner} leaves, with ${heir}`
      : `node ${plan.incoming} replaces node ${plan.node} of ${owner}`
  const keepers = plan.keepers.map(({ member, percentDealt }) => {
    const dealt = percentDealt === null ? 'packs not counted yet' : `${percentDealt}% dealt`
    const state = keeperState(plan, member, membership.needed)
    // The node's count may be older than the confirmation.
    const progress = state === 'confirmed' ? state : `${dealt}, ${state}`
    return `  ${memberText(membership, member)}: ${progress}`
  })
  const lines = [`planned change: ${what}; stage: ${plan.stage}`, ...keepers]
  if (awaitsHandover(plan))
    lines.push(`  last, the gateway of ${owner}, if it has one, passes on ${HANDED_OVER}`)
  if (plan.stage === 'dealing')
    lines.push(
      `  to cancel it: ${commandText(['member', 'withdraw', plan.proposal, ...own.config])}`,
    )
  if (plan.cancelling.length > 0)
    lines.push(
      `  ${plan.cancelling.length} of the ${membership.needed} members needed have asked to cancel it`,
    )
  if (membership.open !== null) lines.push('  it also waits for the vote on the open proposal')
  return lines
}

function keeperState(plan: RpcPlannedChange, member: number, needed: number): string {
  if (plan.waived.includes(member)) return 'its risk is accepted'
  if (!plan.awaited.includes(member)) return 'confirmed'
  const votes = plan.riskVotes.find((each) => each.member === member)?.voters.length
  return `waiting for its custodian${votes ? ` (${votes} of ${needed} votes accept its risk)` : ''}`
}

/** The voters besides the plan's old node that are away, and whose risk nobody has accepted. */
function absentVoters({ nodes }: RpcMembership, plan: RpcPlannedChange): number[] {
  return nodes
    .filter(
      ({ role, node, member }) =>
        role === 'voter' && node !== plan.node && !plan.waived.includes(member),
    )
    .filter(({ connected, refused }) => !connected || refused !== null)
    .map(({ node }) => node)
}

/** Whether a planned replacement waits only for its new node. */
export function isReadyToSwap(membership: RpcMembership): boolean {
  const { plan, open, underWay } = membership
  if (plan === undefined || plan.awaited.length > 0 || open !== null) return false
  const isNext = underWay?.proposal === plan.proposal && underWay.stage === 'swap'
  return isNext && absentVoters(membership, plan).length === 0
}

function startSteps(member: number, node: number, context: StepContext): Step[] {
  // That member's own node may be lost, so it names one.
  const { rpc = MANUAL_FILES.node } = context
  return [
    step(
      'peers',
      `Member ${member} lists the peers for node ${node}:`,
      ...['member', 'peers', ...rpc, '--out', 'peers.json'],
    ),
    step(
      'start-new',
      `It installs the new node.json. In config.yaml it sets \`node\` to ${node}, \`dataDir\` to a new folder, and \`p2p.peers\` to peers.json; \`stele restore\` does that itself. Then it starts node ${node}, which votes once it has caught up.`,
    ),
  ].map((each) => by([member], each))
}

function swapSteps(
  membership: RpcMembership,
  plan: RpcPlannedChange,
  context: StepContext,
): Step[] {
  const [peers, start] = startSteps(plan.member, plan.incoming!, context)
  const others = membership.nodes.filter(
    ({ role, node, connected }) => role === 'voter' && connected && node !== plan.node,
  )
  if (others.length < membership.needed) {
    const text = `The network cannot go on without node ${plan.node}. Keep it running, and give the new node its own folder and ports.`
    return [by([plan.member], step('keep', text)), peers!, start!]
  }
  const dealt =
    plan.waived.length === 0
      ? 'All is dealt.'
      : `All is dealt, except at the members whose risk is accepted (${plan.waived.join(', ')}).`
  const stop = step(
    'stop-old',
    `${dealt} Member ${plan.member} now stops node ${plan.node}, and keeps its disk and its old node.json until node ${plan.incoming} votes and \`stele custody status --all\` exits with 0.`,
  )
  return [peers!, by([plan.member], stop), start!]
}

function lostNodeSteps(
  { node, member, incoming, successor }: RpcPlannedChange,
  context: StepContext,
): Step[] {
  const text = `Node ${node} does not answer, and the change still needs it. Start it again. Only if it is lost,`
  if (incoming !== null)
    return [
      by(
        [member],
        step(
          'old-away',
          `${text} go on with the next steps. If the new node then gets no vote, some packs still need the old one, and only a replacement with --now gives it up.`,
        ),
      ),
      ...startSteps(member, incoming, context),
    ]
  const heir = successor === null ? [] : ['--successor', String(successor)]
  return [
    step(
      'old-away',
      `${text} remove its member at once:`,
      ...['member', 'remove', '--member', String(member), '--now', ...heir, ...context.own.keys],
    ),
  ]
}

function waitStep(node: number, isReplaced: boolean, { own, rpc = own.node }: StepContext): Step {
  const keep = `Keep node ${node} and its member's custodian running until`
  const wait = ['member', 'wait', ...rpc, '--seconds', '86400']
  if (isReplaced) return step('wait', `${keep} this says to stop the node:`, ...wait, '--dealt')
  return step('wait', `${keep} this no longer lists that node as a voter:`, ...wait)
}

function planSteps(
  membership: RpcMembership,
  plan: RpcPlannedChange,
  context: StepContext,
): Step[] {
  if (plan.stage === 'leaving') return []
  if (isReadyToSwap(membership)) return swapSteps(membership, plan, context)
  const isAway = membership.nodes.some(({ node, connected }) => node === plan.node && !connected)
  const steps = isAway
    ? lostNodeSteps(plan, context)
    : [waitStep(plan.node, plan.incoming !== null, context)]
  for (const node of absentVoters(membership, plan))
    steps.push(
      step(
        'node-away',
        `Node ${node} does not answer. Start it, or restore its machine if that is lost.`,
      ),
    )
  if (plan.awaited.length === 0) return steps
  const why = step(
    'obstacle',
    'A member that the change waits for sees the reason with:',
    'custody',
    'status',
    ...context.own.theirs,
  )
  const waive = step(
    'accept-risk',
    `Only if such a member will never confirm, ${membership.needed} members can go on without it:`,
    ...['member', 'accept-risk', '--member', 'MEMBER', ...context.own.keys],
  )
  return [...steps, by(plan.awaited, why), waive]
}

export function successionStep(
  { departed, successor, waitsFor, delayEnds }: RpcWaitingSuccession,
  own: OwnFiles,
): Step {
  const waits = `The succession of member ${departed} waits`
  const vote = [
    'custody',
    'vote-successor',
    '--departed',
    String(departed),
    '--successor',
    String(successor ?? 'MEMBER'),
    ...own.keys,
  ]
  if (successor === null)
    return step(
      'vote-successor',
      `${waits} until the members name a successor. That member and the others each run:`,
      ...vote,
    )
  if (waitsFor === 'key')
    return by(
      [successor],
      step(
        'name-key',
        `${waits} until member ${successor} names its key. With its custodian running, it runs:`,
        ...vote,
      ),
    )
  if (waitsFor === 'custodian')
    return by(
      [successor],
      step(
        'succession',
        `${waits} until the custodian of member ${successor} has recovered the keys, which it does by itself while it runs.`,
      ),
    )
  const text =
    delayEnds === null
      ? `${waits} until member ${successor} has repaired the packs. Unless it has recovered their keys already, it runs:`
      : `${waits} until ${timeText(delayEnds)}. From then on, member ${successor} stops its custodian, runs this, and starts it again:`
  return by([successor], step('recover', text, 'custody', 'recover', ...own.keys))
}

function voteSteps(membership: RpcMembership, own: OwnFiles): Step[] {
  const open = membership.proposals.find(({ proposal }) => proposal === membership.open)
  if (open === undefined) return []
  const undecided = activeMembers(membership).filter((member) =>
    open.ballots.every((ballot) => ballot.member !== member),
  )
  const yes = open.ballots.filter(({ vote }) => vote === 'yes').length
  const successor = undecided.find((member) => member === open.terms?.successor)
  const first =
    successor === undefined
      ? ''
      : ` The successor, member ${successor}, must vote too, with its custodian running.`
  const text = `The proposal has ${yes} of the ${membership.needed} votes it needs.${first} Members ${undecided.join(', ')} can vote, each with its own files:`
  return [by(undecided, step('vote', text, ...voteCommand(open.proposal, own)))]
}

/** What the proposer must know before the vote has passed. */
export function stepsAfterProposing(
  change: MembershipChange,
  { isPlanned }: ChangeTerms,
  membership: RpcMembership,
  own: OwnFiles,
): Step[] {
  const node = affectedNode(change, membership)
  if (node === undefined) return []
  if (change.kind === 'rotateNode') {
    const text = `Keep node ${node} running until the vote has passed. It then exits with NODE_KEYS_ROTATED.`
    return [step('keep', text), installKeysStep(node), repairStep(own)]
  }
  if (isPlanned) return [waitStep(node, change.kind === 'replace', { own })]
  return [
    step('list', 'After the vote, this prints the next steps:', 'member', 'list', ...own.node),
  ]
}

const installKeysStep = (node: number): Step =>
  step(
    'install-keys',
    `Once node ${node} has exited because of its new keys, install the new node.json, and start it on the same data folder.`,
  )

/** Reminds of the new key file during the day after the vote, unless the node is back. */
function rekeySteps({ proposals: [last], nodes }: RpcMembership): Step[] {
  if (last?.state !== 'passed' || last.until < Date.now()) return []
  const { kind, value } = fromJson(membershipChange, last.change as never)
  if (kind !== 'rotateNode') return []
  const away = nodes.filter(({ node, connected }) => node === value.node && !connected)
  return away.map(({ node, member }) => by([member], installKeysStep(node)))
}

/** The steps of an immediate replacement, which waits only for its new node. */
function replacementSteps({ underWay, plan, nodes }: RpcMembership, context: StepContext): Step[] {
  if (underWay?.stage !== 'swap' || underWay.proposal === plan?.proposal) return []
  const incoming = nodes.find(({ node }) => node === underWay.node)
  return incoming?.connected === false ? startSteps(incoming.member, incoming.node, context) : []
}

export function nextSteps(membership: RpcMembership, context: StepContext): Step[] {
  const { own, successions } = context
  const waiting = successions ?? (membership.successions ?? []).map(describeOpenSuccession)
  return [
    ...voteSteps(membership, own),
    ...replacementSteps(membership, context),
    ...rekeySteps(membership),
    ...waiting.map((each) => successionStep(each, own)),
    ...(membership.plan ? planSteps(membership, membership.plan, context) : []),
  ]
}
