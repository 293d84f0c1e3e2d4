/** A sponsor's reward for a release. It uses only the patient counts that the ledger has already. */
import { equalBytes } from '../../primitives/bytes.ts'
import { coinCalls, rewardEscrowId } from '../../primitives/calls/coin.ts'
import { end, freeRequest } from '../anonymization/attesting.ts'
import { NO_RELEASE } from '../anonymization/data-sets.ts'
import { divideBig } from '../anonymization/kernel/arithmetic/whole.ts'
import { datasets, releaseRequests, releases, selections } from '../anonymization/tables.ts'
import { settingsOf } from '../features/tables.ts'
import { call, pass, type Checked } from '../runtime/contract.ts'
import { refuse } from './codes.ts'
import { accountOfMember, lock, refund, spendFault, transfer } from './move-coins.ts'
import { escrows, rewards } from './tables.ts'

/** Only `settleReward` ends a reward's escrow. */
const NEVER = 2n ** 64n - 1n

export const offerReward = call({
  args: coinCalls.offerReward,
  check(context, { request, amount }) {
    const { account, kind, member } = context.caller
    const asked = context.get(releaseRequests, request)
    if (kind !== 'institution') return refuse('COIN_CALLER_INVALID')
    if (asked === undefined || context.get(datasets, asked.dataset)!.owner !== member)
      return refuse('COIN_REQUEST_INVALID')
    const before = context.get(escrows, rewardEscrowId(request))
    if (before !== undefined)
      return refuse(before.amount === amount ? 'COIN_DONE_ALREADY' : 'COIN_REFERENCE_USED')
    if (context.block.timeMs >= asked.until || !equalBytes(asked.release, NO_RELEASE))
      return refuse('COIN_REQUEST_INVALID')
    const code = spendFault(context, account, amount)
    return code === undefined ? pass(settingsOf(context, 'coin')!.rewardPerPerson) : { code }
  },
  apply(context, { request, amount }, cap) {
    const { account, member: sponsor } = context.caller
    context.put(rewards, [request], { sponsor, amount, each: BigInt(cap), settled: false })
    lock(context, rewardEscrowId(request), { from: account, to: account, amount, untilMs: NEVER })
  },
})

/** Any institution may send it, also while the feature is off: the ledger decides the outcome. */
export const settleReward = call({
  args: coinCalls.settleReward,
  check(context, { request }) {
    if (context.caller.kind !== 'institution') return refuse('COIN_CALLER_INVALID')
    const reward = context.get(rewards, request)
    if (reward === undefined) return refuse('COIN_ESCROW_UNKNOWN')
    if (reward.settled) return refuse('COIN_DONE_ALREADY')
    const { release, until, contributors } = context.get(releaseRequests, request)!
    if (context.get(releases, release)?.state === 'accepted') return pass({ reward, contributors })
    const isOver = equalBytes(release, NO_RELEASE) && context.block.timeMs >= until
    return isOver ? pass({ reward, contributors: [] }) : refuse('COIN_NOT_DUE')
  },
  apply(context, { request }, { reward, contributors }) {
    const counts = contributors.map((site) =>
      BigInt(context.get(selections, request, site)!.persons),
    )
    const persons = counts.reduce((sum, count) => sum + count, 0n)
    const share = persons === 0n ? 0n : divideBig(reward.amount, persons)
    const each = share < reward.each ? share : reward.each
    context.put(rewards, [request], { ...reward, each, settled: true })
    const { from } = context.get(escrows, rewardEscrowId(request))!
    refund(context, rewardEscrowId(request))
    for (const [i, site] of contributors.entries()) {
      const to = accountOfMember(context, site)
      const sum = each * counts[i]!
      if (to !== undefined && sum > 0n && site !== reward.sponsor)
        transfer(context, from, to, sum, 'reward', request)
    }
  },
})

/**
 * Also pays the sponsor back once the table is overdue by the rule of `anonymization.end`. It ends
 * the table in the same step, because one that was accepted later would earn its patients nothing.
 */
export const settleOrEnd = call({
  args: coinCalls.settleReward,
  check(context, args): Checked<{ readonly settling: unknown; readonly overdue?: Uint8Array }> {
    const checked = settleReward.check(context, args)
    if (!('code' in checked)) return pass({ settling: checked.prepared })
    if (checked.code !== 'COIN_NOT_DUE') return checked
    const { release } = context.get(releaseRequests, args.request)!
    if ('code' in end.check(context, { release })) return checked
    const settling = { reward: context.get(rewards, args.request)!, contributors: [] }
    return pass({ settling, overdue: release })
  },
  apply(context, args, { settling, overdue }) {
    if (overdue !== undefined) {
      const found = context.get(releases, overdue)!
      context.put(releases, [overdue], { ...found, state: 'unproven' })
      freeRequest(context, overdue, found)
    }
    settleReward.apply(context, args, settling)
  },
})
