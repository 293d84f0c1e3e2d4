/** What a node knows about all packs of the network, and what follows from it for a change of members. */
import { reachesTarget, type DealingTarget } from '../../primitives/custody/dealing-target.ts'
import { isLost, needsEveryHolder } from '../../primitives/custody/pack-health.ts'
import type { PackGroup } from '../records/pack-index.ts'

export interface SurveyedGroup extends PackGroup {
  readonly custodian: number
  readonly repairable: boolean
  readonly atRisk: boolean
}

export interface Survey {
  readonly voters: readonly number[]
  readonly answering: readonly number[]
  readonly target: DealingTarget
  /** The voters that have not finished checking their shares, or reporting their losses. */
  readonly checking: readonly number[]
  /** The members whose custodian is running. */
  readonly custodians: readonly number[]
  /** The most endangered first. */
  readonly groups: readonly SurveyedGroup[]
  /** The groups have every pack up to this block. Undefined while the map of packs is being built. */
  readonly height: number | undefined
}

export const countPacks = (groups: readonly PackGroup[]): number =>
  groups.reduce((sum, { count }) => sum + count, 0)

/** Counts the packs of all members that would not open if one more of their holders stopped. */
export const countNeedingEveryHolder = ({ groups, voters }: Survey): number =>
  countPacks(groups.filter((group) => needsEveryHolder(group, voters)))

/** Counts a member's packs, and those that are dealt to the target and have reached `nodes`. */
export function dealingProgress(
  { groups, target }: Survey,
  member: number,
  nodes: readonly number[] = [],
): { readonly packs: number; readonly dealt: number } {
  const kept = groups.filter((group) => group.custodian === member && !isLost(group))
  const dealt = kept.filter(
    (group) => reachesTarget(group, target) && nodes.every((node) => group.live.includes(node)),
  )
  return { packs: countPacks(kept), dealt: countPacks(dealt) }
}
