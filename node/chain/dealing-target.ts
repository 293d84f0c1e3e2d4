/** The nodes to which key shares go, by the committed rules. */
import { dealingTarget, type DealingTarget } from '../../primitives/custody/dealing-target.ts'
import type { ChainRules } from './chain-rules.ts'

export function currentTarget({
  members,
  plan,
}: Pick<ChainRules, 'members' | 'plan'>): DealingTarget {
  const voters = members.voters.map(({ node }) => node)
  return dealingTarget(voters, plan)
}

/** Lists the voters, without those whose risk the members have accepted for the planned change. */
export function awaitedVoters({ members, plan }: Pick<ChainRules, 'members' | 'plan'>): number[] {
  return members.voters
    .filter(({ member }) => !plan?.waived.includes(member))
    .map(({ node }) => node)
}
