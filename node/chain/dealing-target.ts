/** The nodes to which key shares go, by the committed rules. */
import { dealingTarget, type DealingTarget } from '../../primitives/dealing-target.ts'
import type { ChainRules } from './chain-rules.ts'

export function currentTarget({
  members,
  plan,
}: Pick<ChainRules, 'members' | 'plan'>): DealingTarget {
  const voters = members.voters.map(({ node }) => node)
  return dealingTarget(voters, plan)
}
