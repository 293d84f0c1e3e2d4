/** The progress of a repair: the node knows what is left, and the custodian how fast it goes. */
import { packsToRepair, progressOf } from '../../../custodian-api/messages/repair-pace.ts'
import { SteleError } from '../../../primitives/error.ts'
import type { openDesk } from '../../support/command-options.ts'
import { say } from '../../support/output.ts'

type Repair = Awaited<ReturnType<typeof readStatus>>['repair']

export async function readStatus({
  client,
  custodian,
  member,
}: Awaited<ReturnType<typeof openDesk>>) {
  const whole = await client.callSigned('custody_status', { consistency: 'local' })
  const left = packsToRepair(whole, member)
  if (left === 0) return { whole, repair: null }
  const pace = await custodian.repairPace().catch((error: unknown) => {
    if (!(error instanceof SteleError)) throw error
    say(`the custodian could not be asked for its progress: ${error.code}`)
    return undefined
  })
  const unknown = { dealt: null, packsPerMinute: null, left, remainingSeconds: null }
  return { whole, repair: pace ? progressOf(pace, left) : unknown }
}

/** The members' state, and why a planned change waits for this member, if it does. */
export async function readPlan({
  client,
  custodian,
  member,
}: Awaited<ReturnType<typeof openDesk>>) {
  const membership = await client.call('cluster_membership', {})
  if (!membership.plan?.awaited.includes(member)) return { membership, obstacle: null }
  const obstacle = await custodian.planObstacle().catch((error: unknown) => {
    if (!(error instanceof SteleError)) throw error
    return `its custodian cannot be asked (${error.code}); start it, with the same software as the node`
  })
  return { membership, obstacle: obstacle ?? 'its custodian has not finished its first check' }
}

export function formatRepair(repair: Repair): string[] {
  if (repair === null) return []
  const { dealt, left, packsPerMinute, remainingSeconds } = repair
  if (dealt === null) return [`repair: ${left} packs left`]
  const done = `repair: ${dealt} of ${dealt + left} packs dealt again`
  if (remainingSeconds === null) return [`${done}, none in the last minute`]
  const minutes = Math.ceil(remainingSeconds / 60)
  const hours = minutes < 60 ? '' : `${Math.floor(minutes / 60)} h `
  return [`${done}, ${packsPerMinute} a minute; about ${hours}${minutes % 60} min left`]
}
