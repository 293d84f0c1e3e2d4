/** The coin's API: vouchers for patients, and fees and the statement for staff. */
import { Type } from 'typebox'
import { confirmFee } from '../../client/coin/payments.ts'
import { getStatement } from '../../client/coin/statement.ts'
import { causeOf } from '../../client/failed-call.ts'
import { SteleError } from '../../primitives/error.ts'
import type { GatewayContext } from '../core/context.ts'
import type { PortalApi } from '../core/api.ts'
import { CLOSED, hex, nothing } from '../core/schemas.ts'
import { methodsFor, RECORDS_OFFICE } from '../core/staff-methods.ts'
import { forbidden, Refusal } from '../core/refusal.ts'
import { lockedRewards } from '../studies/stores.ts'

const LINES_MAX = 1_000
const REDEMPTIONS_PER_MINUTE = 120
const SWEEP_PAUSE_MS = 3_600_000

const address = Type.String({ maxLength: 200 })

/** The coin's own refusals name nobody, so the caller may read them. */
function explain(error: unknown): never {
  const code = causeOf(error) ?? ''
  if (!(error instanceof SteleError) || error.retryable || !/^(COIN|FEATURE)_/.test(code))
    throw error
  throw new Refusal(422, code, code === error.code ? error.message : `the ledger refused: ${code}`)
}

export function serveCoin(api: PortalApi, context: GatewayContext): void {
  const { client } = context.institution
  const vouchers = () => import('../studies/vouchers.ts')
  api.signed('coin_vouchers', nothing, async (_params, { kind, isOwn, account }) => {
    if (kind !== 'patient' || !isOwn)
      throw forbidden("only this institution's patients may do that")
    return { items: await (await vouchers()).vouchersOf(context, account) }
  })
  api.open(
    'coin_redeem',
    Type.Object({ code: hex(64), address }, CLOSED),
    async (params) => (await vouchers()).redeem(context, params).catch(explain),
    { perMinute: REDEMPTIONS_PER_MINUTE },
  )

  const staff = methodsFor(RECORDS_OFFICE, api, context)
  const fee = Type.Object({ address, month: Type.String({ maxLength: 7 }) }, CLOSED)
  staff('coin_confirmFee', fee, (params) => confirmFee(client, params).catch(explain))
  staff('coin_statement', nothing, () => getStatement(client, { last: LINES_MAX }))

  context.every('taking back the rewards of expired requests', SWEEP_PAUSE_MS, async () => {
    for await (const [request, { untilMs }] of (await lockedRewards(context)).entries())
      if (untilMs < Date.now())
        await (await import('../studies/rewards.ts')).settleReward(context, request)
  })
}
