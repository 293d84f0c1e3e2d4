/** Says to which nodes a new dealing goes. Contracts, nodes and writers apply the same rule. */
import type { Plan } from '../calls/planned-change.ts'
import { releaseQuorum } from '../signed-head.ts'

export interface DealingTarget {
  readonly threshold: number
  /** The voters that get a share of their own. */
  readonly voters: readonly number[]
  /** A node that will take the place of the voter `replaces`. It gets a copy of that share. */
  readonly incoming?: IncomingNode | undefined
}

export interface IncomingNode {
  readonly node: number
  readonly attestationKey: Uint8Array
  readonly replaces: number
}

/** Returns the present voters, or the voters as they will be after a planned change. */
export function dealingTarget(
  voters: readonly number[],
  plan?: Pick<Plan, 'node' | 'incoming'>,
): DealingTarget {
  const present = { threshold: releaseQuorum(voters.length), voters }
  if (plan === undefined || !voters.includes(plan.node)) return present
  if (plan.incoming !== null)
    return { ...present, incoming: { ...plan.incoming, replaces: plan.node } }
  const remaining = voters.filter((node) => node !== plan.node)
  const threshold = releaseQuorum(remaining.length)
  // With the same threshold, the leaving node stays a spare holder for as long as it serves.
  return threshold === present.threshold ? present : { threshold, voters: remaining }
}

/** Whether a dealing has the target's threshold, and names all its nodes. */
export function reachesTarget(
  { threshold, holders }: { readonly threshold: number; readonly holders: readonly number[] },
  target: DealingTarget,
): boolean {
  if (threshold !== target.threshold) return false
  if (target.incoming !== undefined && !holders.includes(target.incoming.node)) return false
  return target.voters.every((node) => holders.includes(node))
}
