/** Tells every member's operator what endangers the packs of any member. */
import { recoveries, successionKeys, successors } from '../../contracts/charts/tables.ts'
import type { Reader } from '../../contracts/index.ts'
import { isLost } from '../../primitives/custody/pack-health.ts'
import type { NetworkShares, WaitingSuccession } from '../../rpc/shapes/planned-change.ts'
import { countNeedingEveryHolder, type Survey } from '../charts/survey.ts'
import { listOpenSuccessions } from './planned-change.ts'
import { describeOpenSuccession } from '../../primitives/custody/open-succession.ts'

/**
 * Lists the successions that need a recovery by hand. The ledger does not record their end, so one
 * counts as waiting while its packs still name a node that has left.
 */
function listManual(reader: Reader, survey: Survey, nowMs: number): WaitingSuccession[] {
  const { groups, voters, target } = survey
  const hasLeft = (node: number): boolean =>
    !voters.includes(node) && node !== target.incoming?.node
  const undealt = groups.filter(
    (group) => group.custodian !== group.enroller && !isLost(group) && group.holders.some(hasLeft),
  )
  const keepers = new Map(undealt.map(({ enroller, custodian }) => [enroller, custodian]))
  return [...keepers].flatMap(([departed, successor]): WaitingSuccession[] => {
    const named = reader.get(successionKeys, departed, reader.get(successors, departed) ?? 0)
    if (named !== undefined) return []
    const recovery = reader.get(recoveries, successor)
    const isAnnounced = recovery !== undefined && nowMs < recovery.until
    const delayEnds = isAnnounced ? Number(recovery.from) : null
    return [{ departed, successor, waitsFor: 'recovery', delayEnds }]
  })
}

export function describeShares(reader: Reader, survey: Survey, nowMs: number): NetworkShares {
  const open = listOpenSuccessions(reader).map(describeOpenSuccession)
  const manual = listManual(reader, survey, nowMs).filter(({ departed }) =>
    open.every((each) => each.departed !== departed),
  )
  return { needingEveryHolder: countNeedingEveryHolder(survey), successions: [...open, ...manual] }
}
