/** The `drugs` contract: where each pack of a medicine is, recalls, and orders paid on receipt. */
import { DRUG_LIMITS, drugsCalls, drugsEvents } from '../../primitives/calls/drugs.ts'
import { itemCount, orderId } from '../../primitives/calls/drugs.ts'
import type { Schema } from '../../primitives/codec.ts'
import { BLOCK_DAY_MS } from '../../primitives/time.ts'
import { accountOfMember, isHeld, lock, lockFault } from '../coin/move-coins.ts'
import { refund as payBack, release } from '../coin/move-coins.ts'
import { escrows } from '../coin/tables.ts'
import { settingsOf } from '../features/tables.ts'
import { call, defineContract, pass } from '../runtime/contract.ts'
import type { ApplyContext, Call, Checked, CheckContext } from '../runtime/contract.ts'
import { DRUGS_CODES, refuse } from './codes.ts'
import { StateDraft } from './draft.ts'
import { isAmong, ownerOf, partnersOf, takesPart } from './partners.ts'
import { runStep, type Sender } from './steps.ts'
import { items, lots, orders, products, recallCount, recalls } from './tables.ts'

/** A call from the own account of a trading partner or a regulator. */
const partnerCall = <A, P>(definition: {
  readonly args: Schema<A>
  check(context: CheckContext, args: A, sender: Sender): Checked<P>
  apply(context: ApplyContext, args: A, prepared: P): void
}): Call<unknown, unknown> =>
  call({
    ...definition,
    check(context, args): Checked<P> {
      const settings = settingsOf(context, 'drugs')
      if (settings === undefined) return refuse('FEATURE_OFF')
      const { kind, member } = context.caller
      if (kind !== 'institution' || !takesPart(settings, member)) return refuse('DRUG_ROLE_INVALID')
      const { timeMs: nowMs, protocol } = context.block
      return definition.check(context, args, { settings, member, nowMs, protocol })
    },
  })

const product = partnerCall({
  args: drugsCalls.product,
  check(_, { gtin, range }, { settings, member }) {
    if (!isAmong(settings.manufacturers, member)) return refuse('DRUG_ROLE_INVALID')
    if (ownerOf(partnersOf(settings), 'gtin', gtin) !== member) return refuse('DRUG_NOT_OWNER')
    return range && range.min > range.max ? refuse('DRUG_TERMS_INVALID') : pass(member)
  },
  apply(context, { gtin, name, range }, manufacturer) {
    context.put(products, [gtin], { manufacturer, name, range })
  },
})

/** All steps take effect, or none. */
const record = partnerCall({
  args: drugsCalls.record,
  check(context, { steps }, sender) {
    const count = steps.reduce((sum, { action }) => sum + itemCount(action), 0)
    if (count > DRUG_LIMITS.itemsMax) return refuse('DRUG_TOO_LARGE')
    const draft = new StateDraft(context)
    const fulfilled: Uint8Array[] = []
    for (const step of steps) {
      const outcome = runStep(draft, sender, step)
      if ('code' in outcome) return refuse(outcome.code)
      if (outcome.fulfilled) fulfilled.push(outcome.fulfilled)
    }
    return pass({ draft, fulfilled })
  },
  apply(context, _, { draft, fulfilled }) {
    draft.writeTo(context)
    for (const id of fulfilled) release(context, id)
  },
})

/** A recall is final. A repeat changes nothing. */
const recall = partnerCall({
  args: drugsCalls.recall,
  check(context, { lot }, { settings, member }) {
    const row = context.get(lots, lot)
    if (row === undefined) return refuse('DRUG_UNKNOWN')
    const may = row.manufacturer === member || settings.regulators.includes(member)
    return may ? pass(row) : refuse('DRUG_ROLE_INVALID')
  },
  apply(context, { lot, reason }, row) {
    if (row.recall !== null) return
    const by = context.caller.member
    const { timeMs } = context.block
    const number = (context.get(recallCount) ?? 0) + 1
    context.put(lots, [lot], { ...row, recall: { by, reason, timeMs } })
    context.put(recallCount, [], number)
    context.put(recalls, [number], lot)
    context.emit('recalled', drugsEvents.recalled, { lot })
  },
})

/** It only warns. If it blocked the item, any partner could freeze a rival's goods. */
const report = partnerCall({
  args: drugsCalls.report,
  check(context, { item }) {
    const row = context.get(items, item)
    return row === undefined ? refuse('DRUG_UNKNOWN') : pass(row)
  },
  apply(context, { item }, row) {
    context.put(items, [item], { ...row, reportedBy: row.reportedBy ?? context.caller.member })
  },
})

const order = partnerCall({
  args: drugsCalls.order,
  check(context, { number, seller, quantity, amount, days }, sender) {
    const to = accountOfMember(context, seller)
    if (!to || !isAmong(partnersOf(sender.settings), seller)) return refuse('DRUG_PARTNER_UNKNOWN')
    if (quantity === 0) return refuse('DRUG_TERMS_INVALID')
    const id = orderId(sender.member, number)
    const untilMs = sender.nowMs + BigInt(days) * BLOCK_DAY_MS
    const terms = { from: context.caller.account, to, amount, untilMs }
    const fault = lockFault(context, id, terms)
    return fault === undefined ? pass({ id, terms }) : refuse(fault)
  },
  apply(context, { seller, gtin, quantity }, { id, terms }) {
    const buyer = context.caller.member
    context.put(orders, [id], { buyer, seller, gtin, quantity, received: 0, spoiled: 0 })
    lock(context, id, terms)
  },
})

/** The buyer pays in full for a short or flagged delivery. */
const accept = partnerCall({
  args: drugsCalls.accept,
  check(context, { order: id }, { member }) {
    const isOpen = context.get(orders, id)?.buyer === member && isHeld(context, id)
    return isOpen ? pass(id) : refuse('DRUG_ORDER_CLOSED')
  },
  apply: (context, _, id) => void release(context, id),
})

const refund = partnerCall({
  args: drugsCalls.refund,
  check(context, { order: id }, { member, nowMs }) {
    const row = context.get(orders, id)
    if (!row || ![row.buyer, row.seller].includes(member) || !isHeld(context, id))
      return refuse('DRUG_ORDER_CLOSED')
    const isDue = member === row.seller || nowMs >= context.get(escrows, id)!.untilMs
    return isDue ? pass(id) : refuse('DRUG_ORDER_RUNNING')
  },
  apply: (context, _, id) => void payBack(context, id),
})

export const drugs = defineContract({
  name: 'drugs',
  version: 1,
  codes: DRUGS_CODES,
  calls: { product, record, recall, report, order, accept, refund },
})
