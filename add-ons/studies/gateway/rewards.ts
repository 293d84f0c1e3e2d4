/** A study's reward on the ledger: the sponsor locks it, sites check it, and anyone settles it. */
import { sendCoinCall } from '../../coin/client/payments.ts'
import { causeOf } from '../../../client/failed-call.ts'
import type { Study } from '../client/study-types.ts'
import { rewards } from '../../../contracts/coin/tables.ts'
import { releaseRequests } from '../../../contracts/anonymization/tables.ts'
import { studyError } from '../datasets/errors.ts'
import { fromHex } from '../../../primitives/bytes.ts'
import type { GatewayContext } from '../../../gateway/core/context.ts'
import { awaitLedger, readLedger } from './studies-contract.ts'
import { lockedRewards } from './stores.ts'

const CAUSES: Readonly<Record<string, string>> = {
  FEATURE_OFF: 'the members have not switched the coin on',
  COIN_BALANCE_LOW: 'your institution has too few coins for the reward',
}

/** A researcher spends the institution's coins, so its operator sets the limit. */
export function demandRewardAllowed({ config }: GatewayContext, { reward }: Study): void {
  if (reward === undefined || reward.coins <= config.studyRewardMax) return
  const message = `your institution allows a reward of at most ${config.studyRewardMax} coins`
  throw studyError('STUDY_REWARD_REFUSED', message)
}

export async function lockReward(
  context: GatewayContext,
  { reward }: Study,
  request: string,
): Promise<void> {
  if (reward === undefined) return
  const id = fromHex(request)
  const { until } = await awaitLedger(context, (reader) => reader.get(releaseRequests, id))
  // Stored first, so that no crash leaves coins locked and forgotten.
  await (await lockedRewards(context)).put(request, { untilMs: Number(until) })
  const args = { request: id, amount: BigInt(reward.coins) }
  await sendCoinCall(context.institution.client, 'offerReward', args).catch((error: unknown) => {
    const cause = CAUSES[causeOf(error) ?? '']
    throw cause === undefined ? error : studyError('STUDY_REWARD_REFUSED', cause)
  })
}

/** A site selects nobody for a reward that the steward approved and the sponsor has not locked. */
export async function demandRewardLocked(
  context: GatewayContext,
  { reward }: Study,
  request: string,
): Promise<void> {
  if (reward === undefined) return
  const { amount } = await awaitLedger(context, (reader) => reader.get(rewards, fromHex(request)))
  if (amount !== BigInt(reward.coins))
    throw studyError('STUDY_TERMS_DIFFER', 'the reward on the ledger is not the approved one')
}

/** Pays the sites, or the sponsor back. Does nothing while the outcome is open. */
export async function settleReward(context: GatewayContext, request: string): Promise<void> {
  const id = fromHex(request)
  const reward = await readLedger(context, (reader) => reader.get(rewards, id))
  try {
    if (reward?.settled === false)
      await sendCoinCall(context.institution.client, 'settleReward', { request: id })
  } catch (error) {
    if (causeOf(error) === 'COIN_NOT_DUE') return
    throw error
  }
  await (await lockedRewards(context)).delete(request)
}
