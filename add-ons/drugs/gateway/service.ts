/** Everything that the routes call. It loads on the first request for drug tracing. */
import type { GatewayContext } from '../../../gateway/core/context.ts'
import { idOf, parseKey } from './codes.ts'
import { keepText } from './details.ts'
import { openLedger, send } from './drugs-contract.ts'
import { scanItem } from './scans.ts'

export { capture } from './capture.ts'
export { produce } from './details.ts'
export { findPatients } from './find-patients.ts'
export { inspect } from './inspect.ts'
export { placeOrder, showOrder } from './orders.ts'
export { listRecalls, ownRecalls, recall } from './recalls.ts'
export { dispense, receive, unpack } from './scanned-steps.ts'
export { listStock, setLevel } from './stock.ts'
export { trace } from './trace.ts'
export { verify } from './verify.ts'

export async function registerProduct(
  context: GatewayContext,
  params: { gtin: string; name: string; range?: { min: number; max: number } },
): Promise<void> {
  const gtin = parseKey('gtin', params.gtin)
  const range = params.range && { min: BigInt(params.range.min), max: BigInt(params.range.max) }
  const name = await keepText(context, params.name)
  await send(context, 'product', { gtin, name, range: range ?? null })
}

export const reportClone = async (context: GatewayContext, code: string): Promise<void> =>
  send(context, 'report', { item: idOf(await scanItem(await openLedger(context), code)) })
