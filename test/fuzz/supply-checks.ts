// Compares the ledger's drug tracing with the model of the supply chain.
import { escrows } from '../../contracts/coin/tables.ts'
import { holdings, items, orders } from '../../contracts/drugs/tables.ts'
import { judge } from '../../add-ons/drugs/gateway/verify.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { demand } from './finding.ts'
import { plain } from './model/facts.ts'
import { outermost, Supply } from './model/supply.ts'

const countsText = ({ held = 0, outgoing = 0, incoming = 0 } = {}) =>
  `${held} held, ${outgoing} outgoing and ${incoming} incoming`

export class SupplyChecks {
  #scene
  #model

  constructor(scene) {
    this.#scene = scene
    this.#model = new Supply(scene.facts)
  }

  block(included) {
    const calls = included.filter(({ call, code }) => call.startsWith('drugs.') && code === 'OK')
    if (calls.length === 0) return
    for (const { call, args, by } of calls)
      this.#model.apply({ call, args: plain(args), member: by.member })
    this.#histories()
    this.#holders()
    this.#payments()
    for (const { call, args } of calls) if (call === 'drugs.report') this.#verdict(args.item)
  }

  #histories() {
    for (const [id, { steps }] of this.#model.items) {
      const found = this.#scene.reader.get(items, fromHex(id))?.steps ?? 0
      demand(found === steps, 'capture', () => `an item has ${found} of its ${steps} events`)
    }
  }

  #holders() {
    const listed = [...this.#model.items.values()].filter((each) => each.isUnit || each.isListed)
    for (const [id, lot] of this.#model.lots) {
      const places = listed.filter((each) => each.lot === lot).map(outermost)
      const count = (fits) => places.filter((place) => !place.isGone && fits(place)).length
      for (const member of [1, 2, 3, 4]) {
        const found = countsText(this.#scene.reader.get(holdings, fromHex(id), member))
        const expected = countsText({
          held: count(({ holder, to }) => holder === member && to === undefined),
          outgoing: count(({ holder, to }) => holder === member && to !== undefined),
          incoming: count(({ to }) => to === member),
        })
        const describe = () => `a recall would list ${found} for member ${member}, not ${expected}`
        demand(found === expected, 'recall', describe)
      }
    }
  }

  #payments() {
    for (const [id, order] of this.#model.orders) {
      const { state } = this.#scene.reader.get(escrows, fromHex(id))
      const { received } = this.#scene.reader.get(orders, fromHex(id))
      // The model does not see the move that presets a count.
      if (state === 'refunded' || order.isAccepted || received > 2 ** 31) continue
      const kept = this.#model.received(order)
      const isRight = state === 'released' ? order.isFull : !order.isFull && received === kept
      const describe = () =>
        `the coins for ${order.quantity} units are ${state} at a count of ${received}, and the buyer kept ${kept}`
      demand(isRight, 'payment', describe)
    }
  }

  /** The gateway dispenses only what it judges genuine. */
  #verdict(id) {
    const { reader, now } = this.#scene
    const item = this.#model.items.get(toHex(id))
    const { holder, isGone } = outermost(item)
    if (isGone) return
    const { verdict } = judge(reader, id, {}, { nowMs: now, heldBy: holder })
    const describe = () => `after a report, the item is ${verdict} for its holder`
    demand(verdict === this.#model.verdict(item), 'report', describe)
  }
}
