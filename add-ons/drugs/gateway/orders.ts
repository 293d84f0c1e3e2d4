/** Purchase orders, whose price waits in escrow until the goods are received. */
import type { DrugOrder } from '../client/types.ts'
import { escrows } from '../../../contracts/coin/tables.ts'
import { orders } from '../../../contracts/drugs/tables.ts'
import { canonicalLink } from '../interop/epcis/links.ts'
import { orderId, textHash } from '../../../primitives/calls/drugs.ts'
import type { GatewayContext } from '../../../gateway/core/context.ts'
import { memberNumbers } from '../../../gateway/core/members.ts'
import { badRequest, notFound } from '../../../gateway/core/refusal.ts'
import { gtinText, parseKey } from './codes.ts'
import { openLedger, refusal, send } from './drugs-contract.ts'

interface Name {
  readonly number: string
  readonly buyer?: string
}

interface Terms extends Pick<DrugOrder, 'gtin' | 'quantity' | 'amount'> {
  readonly number: string
  readonly seller: string
  readonly days: number
}

const STATES = { held: 'open', released: 'paid', refunded: 'refunded' } as const

const memberOf = async (context: GatewayContext, name: string): Promise<number> =>
  (await memberNumbers(context, [name]))[0]!

/** In the form in which an event's `bizTransaction` is read. */
const numberHash = (number: string): Uint8Array => textHash(canonicalLink(number))

async function find(context: GatewayContext, id: Uint8Array): Promise<DrugOrder | undefined> {
  const { rows, member } = await openLedger(context)
  const [row, escrow] = await rows.read(
    (reader) => [reader.get(orders, id), reader.get(escrows, id)] as const,
  )
  if (!row || !escrow || ![row.buyer, row.seller].includes(member)) return undefined
  const amount = Number(escrow.amount)
  const untilMs = Number(escrow.untilMs)
  return { state: STATES[escrow.state], ...row, gtin: gtinText(row.gtin), amount, untilMs }
}

export async function placeOrder(context: GatewayContext, terms: Terms): Promise<DrugOrder> {
  const { quantity, amount, days } = terms
  if (!/^[a-z][\w+.-]*:\S+$/i.test(terms.number))
    throw badRequest('EPCIS needs a URI as the order number, such as urn:epcglobal:cbv:bt:GLN:17')
  const gtin = parseKey('gtin', terms.gtin)
  const number = numberHash(terms.number)
  const seller = await memberOf(context, terms.seller)
  const id = orderId(context.institution.member, number)
  const before = await find(context, id)
  if (before === undefined) {
    await send(context, 'order', { number, seller, gtin, quantity, amount: BigInt(amount), days })
    return (await find(context, id))!
  }
  const isSame = before.seller === seller && before.gtin === gtinText(gtin)
  if (isSame && before.quantity === quantity && before.amount === amount) return before
  throw refusal('COIN_REFERENCE_USED', 'an order with other terms has this number')
}

/** With `how`, it first pays or refunds the order, unless that is done already. */
export async function showOrder(
  context: GatewayContext,
  { number, buyer, how }: Name & { readonly how?: 'accept' | 'refund' },
): Promise<DrugOrder> {
  const member = buyer === undefined ? context.institution.member : await memberOf(context, buyer)
  const id = orderId(member, numberHash(number))
  const order = await find(context, id)
  if (order === undefined)
    throw notFound('the institution has no such order; a seller must name the buyer')
  if (how === undefined || order.state === (how === 'accept' ? 'paid' : 'refunded')) return order
  await send(context, how, { order: id })
  return (await find(context, id))!
}
