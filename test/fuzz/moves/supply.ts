// Ways in which trading partners could wrong each other: with cases, returns, hashes and reports.
import { itemId, lotId, NO_SERIAL, orderId } from '../../../primitives/calls/drugs.ts'
import { box, gln, GTIN, MAKER } from '../../helpers/worlds/drug-world.ts'
import { NOTHING, times } from '../draw.ts'
import { DAY } from '../scene.ts'
import { often } from './choices.ts'
import { recording, stepOf } from './drugs.ts'

const CASE_GTIN = 19521004000011n
const siteOf = (member) => BigInt(gln(member))

/** The rest of a move is left out after a refusal. */
function send(s, draft) {
  if (s.send(draft).code !== 'OK') throw NOTHING
}

const record = (s, d, member, kind, value) => send(s, stepOf(s, d, member, { kind, value }))

function remember(s, id) {
  s.add('item', { name: `item-${s.step}-${id[0]}-${id[1]}`, id })
  return id
}

/** The items of a new lot, and the lot. */
function made(s, d, gtin, count, days = 4000) {
  const number = d.bytes()
  const serials = times(count, () => d.bytes())
  const expiryDay = Number(s.now / DAY) + days
  record(s, d, MAKER, 'commission', { gtin, lot: number, expiryDay, site: siteOf(MAKER), serials })
  const lot = lotId(gtin, number)
  s.add('lot', { name: `lot-${s.step}-${lot[0]}`, id: lot })
  return { ids: serials.map((serial) => remember(s, itemId(gtin, serial))), lot }
}

/** The items in up to two levels of new containers. `open` takes them all out again. */
function boxed(s, d, member, items, levels = d.below(3)) {
  if (levels === 0) return { items, open() {} }
  const sscc = BigInt(box(d.below(1e6), member).sscc)
  const container = itemId(sscc, NO_SERIAL)
  record(s, d, member, 'pack', { container, sscc, items })
  const outer = boxed(s, d, member, [remember(s, container)], levels - 1)
  function open(holder) {
    outer.open(holder)
    record(s, d, holder, 'unpack', { container, items })
  }
  return { items: outer.items, open }
}

const ship = (s, d, from, to, items, order = null) =>
  record(s, d, from, 'ship', { to: siteOf(to), order, items })
const receive = (s, d, member, items) =>
  record(s, d, member, 'receive', { site: siteOf(member), order: null, items })

export const disputes = {
  'a case with a lot of its own is shipped': often(2, (s, d) => {
    const units = made(s, d, BigInt(GTIN), 2).ids
    const { ids, lot } = made(s, d, CASE_GTIN, 1, d.of(-1, 2, 4000, 4000))
    record(s, d, MAKER, 'pack', { container: ids[0], sscc: null, items: units })
    const { items } = boxed(s, d, MAKER, ids)
    if (d.chance(0.4))
      send(s, { call: 'drugs.recall', by: s.institution(MAKER), args: { lot, reason: d.bytes() } })
    ship(s, d, MAKER, d.of(1, 3), items)
  }),
  'an order is delivered in parts, and some go back': often(2, (s, d) => {
    const buyer = d.of(1, 2)
    const number = d.bytes()
    const terms = { seller: MAKER, gtin: BigInt(GTIN), quantity: d.of(3, 5), amount: 5n, days: 30 }
    send(s, { call: 'drugs.order', by: s.institution(buyer), args: { number, ...terms } })
    s.add('order', { id: orderId(buyer, number), number, buyer, seller: MAKER })
    let next = made(s, d, BigInt(GTIN), 2).ids
    for (let round = d.below(3); round >= 0; round--) {
      const delivery = boxed(s, d, MAKER, next)
      ship(s, d, MAKER, buyer, delivery.items, number)
      receive(s, d, buyer, delivery.items)
      delivery.open(buyer)
      const returned = next.slice(d.below(next.length))
      const parcel = boxed(s, d, buyer, returned)
      ship(s, d, buyer, MAKER, parcel.items)
      const receiver = d.of(MAKER, MAKER, buyer, undefined)
      if (receiver !== undefined) receive(s, d, receiver, parcel.items)
      if (receiver === MAKER) parcel.open(MAKER)
      next = [...made(s, d, BigInt(GTIN), 1).ids, ...(receiver === MAKER ? returned : [])]
    }
  }),
  "a partner records another's event hash first"(s, d) {
    const own = recording(s, d, d.of('commission', 'ship', 'receive', 'observe'))
    const rival = recording(s, d, 'label')
    rival.args.steps[0].event = own.args.steps[0].event
    s.send(rival)
    s.send(own)
  },
  'a rival reports a pack'(s, d) {
    const [item] = made(s, d, BigInt(GTIN), 1).ids
    s.send({ call: 'drugs.report', by: s.institution(d.of(1, 2, 3)), args: { item } })
  },
}
