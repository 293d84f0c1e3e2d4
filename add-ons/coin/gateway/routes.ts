/** The coin's API: fees and the statement, for staff. */
import { Type } from 'typebox'
import { confirmFee } from '../client/payments.ts'
import { getStatement } from '../client/statement.ts'
import { causeOf } from '../../../client/failed-call.ts'
import { SteleError } from '../../../primitives/error.ts'
import type { GatewayContext } from '../../../gateway/core/context.ts'
import type { PortalApi } from '../../../gateway/core/api.ts'
import { CLOSED, nothing } from '../../../gateway/core/schemas.ts'
import { methodsFor, RECORDS_OFFICE } from '../../../gateway/core/staff-methods.ts'
import { Refusal } from '../../../gateway/core/refusal.ts'

const LINES_MAX = 1_000

export const address = Type.String({ maxLength: 200 })

/** The coin's own refusals name nobody, so the caller may read them. */
export function explain(error: unknown): never {
  const code = causeOf(error) ?? ''
  if (!(error instanceof SteleError) || error.retryable || !/^(COIN|FEATURE)_/.test(code))
    throw error
  throw new Refusal(422, code, code === error.code ? error.message : `the ledger refused: ${code}`)
}

export function serveCoin(api: PortalApi, context: GatewayContext): void {
  const { client } = context.institution
  const staff = methodsFor(RECORDS_OFFICE, api)
  const fee = Type.Object({ address, month: Type.String({ maxLength: 7 }) }, CLOSED)
  staff('coin_confirmFee', fee, (params) => confirmFee(client, params).catch(explain))
  staff('coin_statement', nothing, () => getStatement(client, { last: LINES_MAX }))
}
