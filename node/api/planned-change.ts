/** Describes the planned change and the open successions, for operators and custodians. */
import { openSuccessions, successionKeys, successors } from '../../contracts/charts/tables.ts'
import { readNode, readRoster, type Reader } from '../../contracts/index.ts'
import { planTable, riskVotes } from '../../contracts/membership/plan-tables.ts'
import { awaitedMembers, chartKeepers, readDealingTarget } from '../../contracts/membership/plan.ts'
import { toHex } from '../../primitives/bytes.ts'
import type { CustodyStatus } from '../../rpc/shapes/custody.ts'
import type { OpenSuccession, PlannedChange } from '../../rpc/shapes/planned-change.ts'
import { dealingProgress, type Survey } from '../charts/survey.ts'
import { allMembers } from '../records/pack-inventory.ts'

/** Anyone may read the result, so it has percentages and no counts. */
export function describePlan(reader: Reader, survey: Survey | undefined): { plan?: PlannedChange } {
  const plan = reader.get(planTable)
  if (plan === undefined) return {}
  // The survey may be from before the vote.
  const target = readDealingTarget(reader)
  function percentDealt(member: number): number | null {
    if (survey?.height === undefined) return null
    const { packs, dealt } = dealingProgress({ ...survey, target }, member)
    return packs === 0 ? 100 : Math.floor((100 * dealt) / packs)
  }
  return {
    plan: {
      ...plan,
      proposal: toHex(plan.proposal),
      incoming: plan.incoming?.node ?? null,
      since: Number(plan.since),
      awaited: plan.stage === 'leaving' ? [] : awaitedMembers(reader, plan),
      keepers: chartKeepers(reader).map((member) => ({
        member,
        percentDealt: percentDealt(member),
      })),
      riskVotes: allMembers(reader).flatMap((member) => {
        const voters = reader.get(riskVotes, plan.proposal, member)
        return voters === undefined ? [] : [{ member, voters }]
      }),
    },
  }
}

export function listOpenSuccessions(reader: Reader): OpenSuccession[] {
  const keepers = chartKeepers(reader)
  const { members } = readRoster(reader)
  return allMembers(reader).flatMap((departed): OpenSuccession[] => {
    if (keepers.includes(departed))
      return members.includes(departed) ? [] : [{ departed, successor: null, key: null }]
    if (reader.get(openSuccessions, departed) === undefined) return []
    const successor = reader.get(successors, departed)!
    // If the successor has left too, its own succession covers these charts.
    if (!members.includes(successor) || !keepers.includes(successor)) return []
    const named = reader.get(successionKeys, departed, successor)
    return [{ departed, successor, key: named ? toHex(named.key) : null }]
  })
}

/** What keeps the custodian of `member` from confirming the planned change. */
export function findObstacles(
  reader: Reader,
  member: number,
  { survey, copying }: { readonly survey: Survey; readonly copying: readonly number[] },
): Pick<CustodyStatus, 'plan'> {
  const plan = reader.get(planTable)
  if (plan === undefined) return {}
  const target = readDealingTarget(reader)
  const isAwaited = (node: number): boolean =>
    !plan.waived.includes(readNode(reader, node)?.member ?? 0)
  const staying = target.voters.filter((node) => node !== plan.node && isAwaited(node))
  const { packs, dealt } = dealingProgress({ ...survey, target }, member, staying)
  return {
    plan: {
      proposal: toHex(plan.proposal),
      since: Number(plan.since),
      height: survey.height ?? null,
      undealt: packs - dealt,
      silent: staying.filter(
        (node) => !survey.answering.includes(node) || survey.checking.includes(node),
      ),
      copying: copying.filter(isAwaited),
    },
  }
}
