// The supply chain of medicines: goods that are made, packed, shipped back and forth, and paid for.
import { items, orders } from '../../../contracts/drugs/tables.ts'
import { itemId, lotId, NO_SERIAL, orderId, textHash } from '../../../primitives/calls/drugs.ts'
import * as world from '../../helpers/worlds/drug-world.ts'
import { times } from '../draw.ts'
import { DAY, same } from '../scene.ts'
import { often, recent, U32_MAX } from './choices.ts'

const { MAKER } = world
const GTIN = BigInt(world.GTIN)
const siteOf = (member) => BigInt(world.gln(member))
const rowOf = (s, { id }) => s.reader.get(items, id)

/** An outermost item in this state, with some others in the same place. */
function goods(s, d, state) {
  const loose = s.all('item').filter((each) => rowOf(s, each)?.parent === null)
  const first = d.prefer(loose, (each) => rowOf(s, each).state === state)
  const row = rowOf(s, first)
  const isBeside = (other) =>
    other.state === state && other.holder === row.holder && other.shipment?.to === row.shipment?.to
  const others = loose.filter((each) => each !== first && isBeside(rowOf(s, each)))
  return { row, ids: [first, ...d.some(others.slice(0, 30), 0.3)].map(({ id }) => id) }
}

/** Each returns the member that acts, the step's action, and the items that it creates. */
const ACTIONS = {
  commission(s, d) {
    const expiry = d.below(3)
    const expiryDay = Number(s.now / DAY) + [-1, 2, 4000][expiry]
    const lot = textHash(`${expiryDay}`)
    const serials = times(
      d.rarely(0.05, () => 256, 1 + d.below(4)),
      () => d.bytes(),
    )
    s.add('lot', { id: lotId(GTIN, lot) })
    const made = serials.slice(0, 4).map((serial) => itemId(GTIN, serial))
    return [MAKER, { gtin: GTIN, lot, expiryDay, site: siteOf(MAKER), serials }, made]
  },
  label(s, d) {
    const member = 1 + d.below(4)
    const sscc = BigInt(world.box(d.below(1e6), member).sscc)
    return [member, { sscc, site: siteOf(member) }, [itemId(sscc, NO_SERIAL)]]
  },
  pack(s, d) {
    const { row, ids } = goods(s, d, 'held')
    if (ids.length > 1 && d.chance(0.5))
      return [row.holder, { container: ids[0], sscc: null, items: ids.slice(1) }]
    const sscc = BigInt(world.box(d.below(1e6), row.holder).sscc)
    const container = itemId(sscc, NO_SERIAL)
    return [row.holder, { container, sscc, items: ids }, [container]]
  },
  unpack(s, d) {
    const parentOf = (item) => rowOf(s, item)?.parent?.container
    const container = parentOf(d.pick(s.all('item').filter(parentOf)))
    const inside = s.all('item').filter((each) => parentOf(each) && same(parentOf(each), container))
    return [
      rowOf(s, { id: container }).holder,
      { container, items: d.some(inside, 0.7).map(({ id }) => id) },
    ]
  },
  ship(s, d) {
    const { row, ids } = goods(s, d, 'held')
    const open = s.all('order').filter(({ seller }) => seller === row.holder)
    const order = open.length > 0 && d.chance(0.8) ? d.pick(open.slice(-2)) : undefined
    return [
      row.holder,
      {
        to: siteOf(order?.buyer ?? d.of(1, 3, MAKER, MAKER)),
        order: order?.number ?? null,
        items: ids,
      },
    ]
  },
  receive(s, d) {
    const { row, ids } = goods(s, d, 'shipped')
    const member = (d.chance(0.9) && row.shipment?.to) || row.holder
    return [member, { site: siteOf(member), order: null, items: ids }]
  },
  ...Object.fromEntries(
    ['dispense', 'destroy', 'observe'].map((kind) => [
      kind,
      (s, d) => {
        const { row, ids } = goods(s, d, 'held')
        return [row.holder, { items: ids }]
      },
    ]),
  ),
}

function onOrder(s, d) {
  const { id, buyer, seller } = recent(s, d, 'order')
  return { by: s.institution(d.of(buyer, buyer, seller)), args: { order: id } }
}

export function stepOf(s, d, member, action) {
  const temperature = d.rarely(0.25, () => ({ min: 40n, max: d.of(60n, 200n) }), null)
  const step = { event: d.bytes(), timeMs: s.now, offset: 0, isLast: true, temperature, action }
  return { call: 'drugs.record', by: s.institution(member), args: { steps: [step] } }
}

export function recording(s, d, kind) {
  const [member, value, made = []] = ACTIONS[kind](s, d)
  const done = () => made.forEach((id, at) => s.add('item', { name: `item-${s.step}-${at}`, id }))
  return { ...stepOf(s, d, member, { kind, value }), done, made }
}

export const drugs = {
  'drugs.record': often(14, (s, d) => {
    const kind = d.chance(0.5)
      ? d.of('ship', 'receive')
      : d.of('commission', ...Object.keys(ACTIONS))
    return recording(s, d, kind)
  }),
  'new goods are delivered under an order': often(2, (s, d) => {
    const { buyer, number: order } = recent(s, d, 'order', ({ seller }) => seller === MAKER)
    const { made } = s.send(recording(s, d, 'commission'))
    const site = siteOf(buyer)
    s.send(stepOf(s, d, MAKER, { kind: 'ship', value: { to: site, order, items: made } }))
    s.send(stepOf(s, d, buyer, { kind: 'receive', value: { site, order: null, items: made } }))
  }),
  'drugs.product': (s, d) => ({
    by: s.institution(MAKER),
    args: { gtin: GTIN, name: d.bytes(), range: d.chance(0.8) ? { min: 20n, max: 80n } : null },
  }),
  'drugs.recall': often(0.3, (s, d) => ({
    by: s.institution(d.of(3, MAKER)),
    args: { lot: d.pick(s.all('lot')).id, reason: d.bytes() },
  })),
  'drugs.report': often(0.3, (s, d) => ({
    by: s.institution(1 + d.below(4)),
    args: { item: d.pick(s.all('item')).id },
  })),
  'drugs.order': often(1.5, (s, d) => {
    const terms = {
      seller: d.of(MAKER, MAKER, 3),
      gtin: GTIN,
      quantity: d.of(1, 5, U32_MAX, U32_MAX),
    }
    const done = ({ by: { member: buyer }, args: { number, seller } }) =>
      s.add('order', { id: orderId(buyer, number), number, buyer, seller })
    return {
      by: s.institution(d.of(1, 2)),
      args: { number: d.bytes(), ...terms, amount: 5n, days: d.of(1, 366) },
      done,
    }
  }),
  'drugs.accept': often(0.3, onOrder),
  'drugs.refund': often(0.3, onOrder),
  // A pallet that goes back and forth gets there in a few thousand calls, so no call may fail on it.
  'an order has had billions of units': often(1.5, (s, d) => {
    const { id, name } = recent(s, d, 'order')
    const field = d.of('spoiled', 'received')
    s.log.push(`preset ${field} of ${name} to 2^32 - 2`)
    s.replicas.preset(orders, [id], { ...s.reader.get(orders, id), [field]: U32_MAX - 1 })
  }),
}
