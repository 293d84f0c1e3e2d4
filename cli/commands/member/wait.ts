/** `stele member wait`: follows a change of members, and prints each step when its time has come. */
import { setTimeout as sleep } from 'node:timers/promises'
import { SteleError } from '../../../primitives/error.ts'
import { believedHeight } from '../../../primitives/member-set.ts'
import type { RpcMembership } from '../../../primitives/rpc-types.ts'
import {
  isReadyToSwap,
  nextSteps,
  nextText,
  planProgress,
} from '../../support/membership-progress.ts'
import { print, printJson, say } from '../../support/output.ts'
import { ownFiles } from '../../support/own-files.ts'
import type { NodeConnection } from '../../support/rpc-connection.ts'
import type { Step } from '../../support/text/steps.ts'
import { reachability } from './reachability.ts'

export const POLL_MS = 500

export interface WaitOptions {
  readonly seconds: number
  readonly tlsFrom?: string
  readonly dealt?: boolean
  readonly json?: boolean
}

/** Returns a function that prints the progress and the next steps, each only when it has changed. */
export function progressPrinter(): (progress: readonly string[], steps: readonly Step[]) => void {
  let shown: string[] = []
  return (progress, steps) => {
    const texts = [progress.join('\n'), nextText(steps).join('\n')]
    for (const text of texts) if (text !== '' && !shown.includes(text)) say(text)
    shown = texts
  }
}

function stageLines({ underWay, nodes }: RpcMembership): string[] {
  if (underWay === null) return []
  const lag = nodes.find(({ node }) => node === underWay.node)?.lag ?? 'unknown'
  return [`${underWay.stage} node ${underWay.node}, lag ${lag}`]
}

function isOver(membership: RpcMembership, { dealt }: WaitOptions): boolean {
  const { plan, underWay, open, proposals } = membership
  if (!dealt) return plan === undefined && underWay === null
  if (plan !== undefined) return isReadyToSwap(membership)
  // The dealing has not even begun while the members still vote on the plan.
  return !proposals.some(({ proposal, terms }) => proposal === open && terms?.isPlanned)
}

/** Throws if the change that was followed has ended without effect, since its node must then stay. */
export function requireNotCancelled(
  { proposals }: RpcMembership,
  proposal: string | undefined,
): void {
  const state = proposals.find((each) => each.proposal === proposal)?.state
  if (state === undefined || state === 'open' || state === 'passed') return
  const message = 'the members did not accept the proposal, or have cancelled it'
  throw new SteleError({ code: 'PROPOSAL_NOT_ACCEPTED', message, details: { proposal, state } })
}

export async function waitForChange(node: NodeConnection, options: WaitOptions): Promise<void> {
  const deadline = Date.now() + 1_000 * options.seconds
  // A node that is still catching up knows of no change that came later than its own state.
  const { nodes, quorum } = await reachability(node)
  const newest = believedHeight(
    nodes.flatMap(({ height }) => height ?? []),
    quorum.voters,
  )
  const rpc = ['--rpc', node.url, ...(options.tlsFrom ? ['--tls-from', options.tlsFrom] : [])]
  const own = ownFiles(options.tlsFrom)
  const showPlan = progressPrinter()
  const showNode = progressPrinter()
  let followed: string | undefined
  for (;;) {
    const membership = await node.call('cluster_membership', {})
    const { voters, epoch, asOf, underWay, plan, proposals } = membership
    const isBehind = asOf.height < newest
    const next = nextSteps(membership, { own, rpc })
    if (options.dealt && !isBehind) {
      followed ??=
        plan?.proposal ?? (proposals[0]?.terms?.isPlanned ? proposals[0].proposal : undefined)
      requireNotCancelled(membership, followed)
    }
    if (!isBehind && isOver(membership, options)) {
      if (options.json === true) return printJson({ voters, epoch, next })
      print(`voters ${voters.join(', ')}`)
      return showPlan(planProgress(membership, own), next)
    }
    showNode(isBehind ? [`the node is catching up to block ${newest}`] : stageLines(membership), [])
    if (!isBehind) showPlan(planProgress(membership, own), next)
    if (Date.now() > deadline) {
      const { stage, node: about } = underWay ?? plan ?? {}
      throw new SteleError({
        code: 'CLIENT_TIMED_OUT',
        message: isBehind
          ? 'the node that was asked is still catching up'
          : 'the change is not complete yet',
        details: isBehind
          ? { height: asOf.height, newest }
          : { stage, node: about, awaited: plan?.awaited },
        retryable: true,
      })
    }
    await sleep(POLL_MS)
  }
}
