// The supply chain, followed one pack at a time. The contract keeps only sums for containers.
import { demand } from '../finding.ts'
import { hashOf } from './hash.ts'

const DAY = 86_400_000n

const hex = (number, bytes) => number.toString(16).padStart(2 * bytes, '0')
const idOf = (domain, start, rest) => hashOf(domain, Buffer.from(start + rest, 'hex'))
/** The sample company prefixes are 952100 and the member's number. */
const ownerOf = (gln) => Number(String(gln)[6])

const under = (item) => [item, ...[...item.children].flatMap(under)]
const unitsIn = (item) => under(item).filter(({ isUnit }) => isUnit)
export const outermost = (item) => (item.parent ? outermost(item.parent) : item)

export class Supply {
  items = new Map()
  lots = new Map()
  orders = new Map()
  #ranges = new Map()
  /** By hash: what each member has recorded under it, the first member first. */
  #events = new Map()
  #facts

  constructor(facts) {
    this.#facts = facts
  }

  /** `sent`: `{ call, args, member }` of a call that took effect. */
  apply({ call, args, member }) {
    if (call === 'drugs.product') this.#ranges.set(args.gtin, args.range)
    if (call === 'drugs.recall') this.lots.get(args.lot).isRecalled = true
    if (call === 'drugs.accept') this.orders.get(args.order).isAccepted = true
    if (call === 'drugs.record') for (const step of args.steps) this.#step(step, member)
    if (call !== 'drugs.order') return
    const order = { ...args, buyer: member, units: new Set(), unitsBeforeUpgrade: 0 }
    this.orders.set(idOf('drug-order', hex(member, 4), args.number), order)
  }

  /** The verdict on the item, by its own lot and the lots of everything in it. */
  verdict(item) {
    const faults = under(item).map(({ lot }) => this.#fault(lot))
    return ['recalled', 'expired'].find((fault) => faults.includes(fault)) ?? 'genuine'
  }

  /** The units that were delivered under the order, and have not been sent back. */
  received(order) {
    const kept = [...order.units].filter((unit) => !isReturn(order, unit, outermost(unit).to))
    return order.unitsBeforeUpgrade + kept.length
  }

  #fault(lot) {
    if (lot?.isRecalled) return 'recalled'
    return lot && this.#facts.now / DAY > lot.expiryDay ? 'expired' : undefined
  }

  #step({ event, offset, isLast, temperature, action: { kind, value } }, member) {
    const isV2 = this.#facts.protocol >= 3
    const senders = this.#events.get(event) ?? new Map()
    const before = isV2 ? senders.get(member) : [...senders.values()][0]
    if (before && (before.isLast || offset < before.done)) return
    const done = offset + (value.items ?? value.serials ?? [value.sscc]).length
    this.#events.set(event, senders.set(member, { isLast, done }))

    const goods = value.items?.map((id) => this.items.get(id)) ?? this.#create(value, member)
    if (value.container && !this.items.has(value.container)) this.#create(value, member)
    const container = this.items.get(value.container)
    const named = container ? [container, ...goods] : goods
    if (temperature) for (const unit of named.flatMap(unitsIn)) this.#measure(unit, temperature)
    for (const item of goods) this.#act(kind, item, { ...value, container, member, isV2 })
    for (const item of named) {
      item.steps += 1
      if (!isV2 || item.isUnit || !item.lot || item.isFollowed) continue
      item.isFollowed = true
      item.isListed = unitsIn(item).every(({ lot }) => lot !== item.lot)
    }
    if (kind !== 'receive') return
    for (const order of this.orders.values())
      order.isFull ||= this.received(order) >= order.quantity
  }

  #create({ gtin, lot: number, expiryDay, serials, sscc }, member) {
    const lotId = serials && idOf('drug-lot', hex(gtin, 8), number)
    if (serials && !this.lots.has(lotId)) this.lots.set(lotId, { gtin, expiryDay, maker: member })
    const lot = this.lots.get(lotId)
    return (serials ?? [hex(0, 32)]).map((serial) => {
      const item = { lot, isUnit: lot !== undefined, holder: member, children: new Set(), steps: 0 }
      this.items.set(idOf('drug-item', hex(gtin ?? sscc, 8), serial), item)
      return item
    })
  }

  #measure(unit, { min, max }) {
    const range = this.#ranges.get(unit.lot.gtin)
    if (range && (min < range.min || max > range.max)) unit.isFlagged = true
  }

  #act(kind, item, { container, member, isV2, to, order }) {
    if (kind === 'pack') {
      container.isUnit = false
      container.children.add(item)
      item.parent = container
    }
    if (kind === 'unpack') {
      container.children.delete(item)
      Object.assign(item, { parent: undefined, holder: member })
    }
    if (kind === 'ship') Object.assign(item, { to: ownerOf(to), order })
    if (kind === 'ship' || kind === 'dispense') this.#requireUsable(item, isV2)
    if (kind === 'receive') this.#receive(item, member, item.order ?? order, isV2)
    if (kind === 'dispense' || kind === 'destroy') item.isGone = true
  }

  /** The contract cannot know of a case that was packed into another container under protocol 2. */
  #requireUsable(item, isV2) {
    for (const each of under(item)) {
      const isKnown = each.isUnit || each.isFollowed || (isV2 && each === item)
      const fault = isKnown && each.lot?.maker !== item.to && this.#fault(each.lot)
      demand(!fault, 'recall', () => `a ${each.isUnit ? 'pack' : 'case'} went out ${fault}`)
    }
  }

  #receive(item, member, number, isV2) {
    if (item.to === member)
      for (const order of this.orders.values())
        for (const unit of under(item)) if (isReturn(order, unit, member)) order.units.delete(unit)
    const order = number && this.orders.get(idOf('drug-order', hex(member, 4), number))
    if (order?.seller === item.holder)
      for (const unit of unitsIn(item)) {
        if (unit.lot.gtin !== order.gtin || unit.isFlagged || this.#fault(unit.lot)) continue
        if (isV2) order.units.add(unit)
        else order.unitsBeforeUpgrade += 1
      }
    Object.assign(item, { holder: member, to: undefined, order: undefined })
  }
}

function isReturn({ seller, buyer }, { lot }, to) {
  return to !== undefined && (to === seller || (to === lot?.maker && to !== buyer))
}
