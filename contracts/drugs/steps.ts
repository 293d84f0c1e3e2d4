/** The rules of the supply chain. A gateway runs them too, before it sends anything. */
import { equalBytes } from '../../primitives/bytes.ts'
import { DRUG_LIMITS, itemCount, itemId, lotId } from '../../primitives/calls/drugs.ts'
import { NO_SERIAL, orderId } from '../../primitives/calls/drugs.ts'
import type { DrugAction, DrugStep } from '../../primitives/calls/drugs.ts'
import { AUTHORITY_PROTOCOL } from '../../primitives/protocol.ts'
import { isHeld } from '../coin/move-coins.ts'
import { casesIn, countCases, followCase, moveCases } from './cases.ts'
import type { DrugCode } from './codes.ts'
import { flaggedNow, merged, within } from './contents.ts'
import { count } from './counts.ts'
import {
  packDeliveries,
  putDeliveries,
  returnedTo,
  unpackDeliveries,
  voided,
} from './deliveries.ts'
import type { StateDraft } from './draft.ts'
import { eventBy } from './events.ts'
import { isAmong, lotFault, ownerOf, partnersOf, type DrugSettings } from './partners.ts'
import {
  events,
  history,
  items,
  laterEvents,
  laterSenders,
  lots,
  orders,
  products,
} from './tables.ts'
import type { CaseCount, Delivery, EventRow, HistoryRow, ItemRow, OrderRow } from './tables.ts'

export interface Sender {
  readonly settings: DrugSettings
  readonly member: number
  readonly nowMs: bigint
  readonly protocol: number
}

/** `at` is the index of the item at fault. `fulfilled` is an order that the caller must pay. */
export type StepOutcome =
  | { readonly code: DrugCode; readonly at?: number | 'container' | undefined }
  | { readonly fulfilled: Uint8Array | undefined }

type Args<K> = Extract<DrugAction, { kind: K }>['value']

const UNITS_MAX = 2 ** 32 - 1

class Fault extends Error {
  readonly code: DrugCode

  constructor(code: DrugCode) {
    super(code)
    this.code = code
  }
}

function demand(holds: unknown, code: DrugCode): asserts holds {
  if (!holds) throw new Fault(code)
}

/** After a refusal, the caller must drop the draft. A step that is recorded already does nothing. */
export function runStep(draft: StateDraft, sender: Sender, step: DrugStep): StepOutcome {
  const run = new StepRun(draft, sender, step)
  try {
    run.all()
    return { fulfilled: run.fulfilled }
  } catch (error) {
    if (!(error instanceof Fault)) throw error
    return { code: error.code, at: run.at }
  }
}

class StepRun {
  at: number | 'container' | undefined
  fulfilled: Uint8Array | undefined
  readonly #partners = new Set<number>()
  readonly #draft: StateDraft
  readonly #sender: Sender
  readonly #step: DrugStep
  readonly #isV2: boolean
  /** Another member recorded the event's hash first. */
  #isLater = false

  constructor(draft: StateDraft, sender: Sender, step: DrugStep) {
    this.#draft = draft
    this.#sender = sender
    this.#step = step
    this.#isV2 = sender.protocol >= AUTHORITY_PROTOCOL
  }

  all(): void {
    const { event, offset, isLast, timeMs, action } = this.#step
    const { settings, member: by, nowMs } = this.#sender
    const first = this.#draft.get(events, event)
    this.#isLater = this.#isV2 && first !== undefined && first.by !== by
    const before = this.#isLater ? eventBy(this.#draft, event, by) : first
    if (before !== undefined && (before.isComplete || offset < before.done)) return
    demand(isAmong(partnersOf(settings), by), 'DRUG_ROLE_INVALID')
    demand(offset === (before?.done ?? 0) && (before?.by ?? by) === by, 'DRUG_PART_INVALID')
    demand(timeMs <= nowMs + BigInt(DRUG_LIMITS.aheadMsMax), 'DRUG_TIME_INVALID')
    for (const partner of before?.partners ?? []) this.#partners.add(partner)
    this.#act(action)
    this.#partners.delete(by)
    demand(this.#partners.size <= DRUG_LIMITS.holdersMax, 'DRUG_TOO_LARGE')
    const step = action.kind === 'label' ? 'commission' : action.kind
    const partners = [...this.#partners]
    const done = offset + itemCount(action)
    const row: EventRow = { step, by, partners, timeMs, done, isComplete: isLast }
    if (this.#isLater) this.#draft.put(laterEvents, [event, by], row)
    else this.#draft.put(events, [event], row)
    demand(this.#draft.size <= DRUG_LIMITS.rowsMax, 'DRUG_TOO_LARGE')
  }

  #act({ kind, value }: DrugAction): void {
    if (kind === 'commission') return this.#commission(value)
    if (kind === 'label') return this.#label(value)
    if (kind === 'pack') return this.#pack(value)
    if (kind === 'unpack') return this.#unpack(value)
    if (kind === 'ship') return this.#ship(value)
    if (kind === 'receive') return this.#receive(value)
    if (kind === 'dispense') return this.#dispense(value)
    if (kind === 'observe') return this.#each(value.items, (id) => this.#observe(id))
    this.#each(value.items, (id) => this.#move(id, this.#held(id), { state: 'destroyed' }))
  }

  #commission({ gtin, lot: number, expiryDay, site, serials }: Args<'commission'>): void {
    const { settings, member: manufacturer } = this.#sender
    demand(isAmong(settings.manufacturers, manufacturer), 'DRUG_ROLE_INVALID')
    this.at = 0
    demand(ownerOf(partnersOf(settings), 'gtin', gtin) === manufacturer, 'DRUG_NOT_OWNER')
    const lot = lotId(gtin, number)
    const row = this.#draft.get(lots, lot)
    const fresh = { gtin, number, manufacturer, expiryDay, holders: [], recall: null }
    if (row === undefined) this.#draft.put(lots, [lot], fresh)
    demand((row ?? fresh).expiryDay === expiryDay, 'DRUG_LOT_MISMATCH')
    demand((row ?? fresh).recall === null, 'DRUG_RECALLED')
    const content = { lot, count: 1, flagged: 0, flaggedAt: 0 }
    const unit = this.#measured({ ...this.#container(site), lot, level: 0, contents: [content] })
    this.#each(serials, (serial) => this.#create(itemId(gtin, serial), unit))
    this.#count({ ...unit, contents: [{ ...content, count: serials.length }] }, 1)
  }

  #label({ sscc, site }: Args<'label'>): void {
    this.at = 0
    this.#create(this.#ownSscc(sscc), this.#container(site))
  }

  #pack({ container: id, sscc, items: children }: Args<'pack'>): void {
    this.at = 'container'
    const isNew = sscc !== null && this.#draft.get(items, id) === undefined
    if (isNew) demand(equalBytes(this.#ownSscc(sscc), id), 'DRUG_CONTAINER_INVALID')
    let box = isNew
      ? this.#container(this.#draft.get(items, children[0]!)?.site ?? 0n)
      : this.#held(id)
    if (box.level === 0) {
      // A case with a serialised GTIN is commissioned like a unit, and counted as one until now.
      const { manufacturer } = this.#draft.get(lots, box.lot!)!
      demand(manufacturer === this.#sender.member, 'DRUG_CONTAINER_INVALID')
      this.#count(box, -1)
      box = { ...box, level: 1, contents: [] }
    }
    const packing = { container: id, position: box.steps + 1 }
    const cases: CaseCount[] = []
    this.#each(children, (childId) => {
      demand(!equalBytes(childId, id), 'DRUG_CONTAINER_INVALID')
      const child = this.#held(childId)
      this.#count(child, -1)
      this.#count({ ...child, site: box.site }, 1)
      const level = Math.max(box.level, child.level + 1)
      box = { ...box, level, contents: merged(box.contents, child.contents, 1) }
      demand(level <= DRUG_LIMITS.levelsMax, 'DRUG_TOO_LARGE')
      demand(box.contents.length <= DRUG_LIMITS.lotsMax, 'DRUG_TOO_LARGE')
      this.#save(childId, { ...child, parent: packing }, { packing })
      if (!this.#isV2) return
      cases.push(...casesIn(this.#draft, childId, child))
      demand(packDeliveries(this.#draft, id, childId), 'DRUG_TOO_LARGE')
    })
    this.#save(id, box, { children })
    demand(moveCases(this.#draft, id, cases, 1), 'DRUG_TOO_LARGE')
  }

  #unpack({ container: id, items: children }: Args<'unpack'>): void {
    this.at = 'container'
    let box = this.#held(id)
    demand(box.level > 0, 'DRUG_CONTAINER_INVALID')
    const packing = { container: id, position: box.steps + 1 }
    const cases: CaseCount[] = []
    this.#each(children, (childId) => {
      const row = this.#draft.get(items, childId)
      demand(row, 'DRUG_UNKNOWN')
      demand(row.parent && equalBytes(row.parent.container, id), 'DRUG_CONTAINER_INVALID')
      const child = within(row, box)
      box = { ...box, contents: merged(box.contents, child.contents, -1) }
      if (this.#isV2) {
        cases.push(...casesIn(this.#draft, childId, child))
        demand(unpackDeliveries(this.#draft, childId, row), 'DRUG_TOO_LARGE')
      }
      this.#save(childId, { ...child, parent: null }, { packing })
    })
    this.#save(id, box, { children })
    demand(moveCases(this.#draft, id, cases, -1), 'DRUG_TOO_LARGE')
  }

  #ship({ to: site, order, items: ids }: Args<'ship'>): void {
    const to = ownerOf(partnersOf(this.#sender.settings), 'gln', site)
    demand(to !== undefined, 'DRUG_PARTNER_UNKNOWN')
    this.#partners.add(to)
    this.#each(ids, (id) => {
      const item = this.#held(id)
      this.#requireUsable(id, item, to)
      // A return counts from its shipping, or the seller could leave its receipt out.
      if (this.#isV2) this.#recount(returnedTo(this.#draft, id, to), -1)
      this.#move(id, item, { state: 'shipped', shipment: { to, order } })
    })
  }

  /** The shipper can take back a shipment that was not delivered, at a site of its own. */
  #receive({ site, order, items: ids }: Args<'receive'>): void {
    const { settings, member } = this.#sender
    const owner = ownerOf(partnersOf(settings), 'gln', site)
    demand((owner ?? member) === member, 'DRUG_NOT_OWNER')
    this.#each(ids, (id) => {
      const item = this.#outermost(id)
      const { holder, shipment } = item
      demand(shipment, 'DRUG_OUT_OF_ORDER')
      demand(shipment.to === member || holder === owner, 'DRUG_NOT_HOLDER')
      this.#partners.add(holder).add(shipment.to)
      if (this.#isV2) this.#endReturn(id, item, shipment.to)
      const number = shipment.order ?? order
      if (number !== null) this.#deliver(orderId(member, number), id, item)
      this.#move(id, item, { state: 'held', holder: member, site, shipment: null })
    })
  }

  /** Returned units are off their orders for good when they arrive, and count again if taken back. */
  #endReturn(id: Uint8Array, item: ItemRow, to: number): void {
    const returned = returnedTo(this.#draft, id, to)
    if (to !== this.#sender.member) return this.#recount(returned, 1)
    const ended = returned.map((delivery) => voided(delivery, item))
    demand(putDeliveries(this.#draft, id, ended), 'DRUG_TOO_LARGE')
  }

  #recount(returned: readonly Delivery[], sign: 1 | -1): void {
    for (const { order: id, count: units } of returned) {
      const order = this.#draft.get(orders, id)!
      this.#putOrder(id, { ...order, received: order.received + sign * units })
    }
  }

  #deliver(id: Uint8Array, goods: Uint8Array, item: ItemRow): void {
    const order = this.#draft.get(orders, id)
    if (order?.seller !== item.holder || !isHeld(this.#draft, id)) return
    let { received, spoiled } = order
    const delivered: Delivery[] = []
    for (const content of item.contents) {
      const lot = this.#draft.get(lots, content.lot)!
      if (lot.gtin !== order.gtin) continue
      const fault = lotFault(lot, this.#sender.nowMs)
      const good = fault ? 0 : content.count - content.flagged
      received += good
      spoiled += content.count - good
      if (good === 0) continue
      const setAt = item.steps + 1
      delivered.push({ order: id, lot: content.lot, count: good, setAt, voidAt: content.flaggedAt })
    }
    this.#putOrder(id, { ...order, received, spoiled })
    if (this.#isV2) demand(putDeliveries(this.#draft, goods, delivered), 'DRUG_TOO_LARGE')
  }

  #putOrder(id: Uint8Array, order: OrderRow): void {
    const counts = { received: this.#capped(order.received), spoiled: this.#capped(order.spoiled) }
    this.#draft.put(orders, [id], { ...order, ...counts })
    if (order.received < order.quantity) return
    // One payment for each step bounds the cost of a call.
    demand(equalBytes((this.fulfilled ??= id), id), 'DRUG_TOO_LARGE')
  }

  /** Spoiled goods that go back and forth count each time, so the sums have no other bound. */
  #capped(units: number): number {
    return this.#isV2 ? Math.min(units, UNITS_MAX) : units
  }

  #dispense({ items: ids }: Args<'dispense'>): void {
    demand(isAmong(this.#sender.settings.pharmacies, this.#sender.member), 'DRUG_ROLE_INVALID')
    this.#each(ids, (id) => {
      const item = this.#held(id)
      demand(item.level === 0, 'DRUG_CONTAINER_INVALID')
      this.#requireUsable(id, item)
      this.#move(id, item, { state: 'dispensed' })
    })
  }

  #observe(id: Uint8Array): void {
    const item = this.#outermost(id)
    const parties = item.shipment ? [item.holder, item.shipment.to] : [item.holder]
    demand(parties.includes(this.#sender.member), 'DRUG_NOT_HOLDER')
    for (const party of parties) this.#partners.add(party)
    this.#save(id, item)
  }

  /** Recalled and expired goods may only go back to their manufacturer. */
  #requireUsable(id: Uint8Array, item: ItemRow, to?: number): void {
    // A case that version 1 stored is not yet in its own list.
    const cases = this.#isV2 ? [item, ...casesIn(this.#draft, id, item)] : []
    for (const part of [...item.contents, ...cases]) {
      if (part.lot === null) continue
      const lot = this.#draft.get(lots, part.lot)!
      const fault = lotFault(lot, this.#sender.nowMs)
      if (fault !== undefined) demand(lot.manufacturer === to, fault)
    }
  }

  #each(ids: readonly Uint8Array[], work: (id: Uint8Array) => void): void {
    for (const [at, id] of ids.entries()) {
      this.at = at
      work(id)
      demand(this.#draft.size <= DRUG_LIMITS.rowsMax, 'DRUG_TOO_LARGE')
    }
    this.at = undefined
  }

  #outermost(id: Uint8Array): ItemRow {
    const item = this.#draft.get(items, id)
    demand(item, 'DRUG_UNKNOWN')
    demand(item.parent === null, 'DRUG_PACKED')
    demand(item.state === 'held' || item.state === 'shipped', 'DRUG_OUT_OF_ORDER')
    // A temperature logger is often read after the receipt, so its event may be older.
    if (this.#step.action.kind !== 'observe')
      demand(this.#step.timeMs >= item.timeMs, 'DRUG_TIME_INVALID')
    return this.#measured(item)
  }

  #held(id: Uint8Array): ItemRow {
    const item = this.#outermost(id)
    const { member } = this.#sender
    demand(item.holder === member || item.shipment?.to === member, 'DRUG_NOT_HOLDER')
    demand(item.state === 'held', 'DRUG_OUT_OF_ORDER')
    return item
  }

  /** Flags the lots whose product does not allow the event's temperatures. */
  #measured(item: ItemRow): ItemRow {
    const { temperature } = this.#step
    if (temperature === null) return item
    const contents = item.contents.map((content) => {
      const range = this.#draft.get(products, this.#draft.get(lots, content.lot)!.gtin)?.range
      const isOutside = range && (temperature.min < range.min || temperature.max > range.max)
      return isOutside ? flaggedNow(item, content) : content
    })
    return { ...item, contents }
  }

  #ownSscc(sscc: bigint): Uint8Array {
    const { settings, member } = this.#sender
    demand(ownerOf(partnersOf(settings), 'sscc', sscc) === member, 'DRUG_NOT_OWNER')
    return itemId(sscc, NO_SERIAL)
  }

  #container(site: bigint): ItemRow {
    const empty = { shipment: null, parent: null, lot: null, reportedBy: null, contents: [] }
    const holder = this.#sender.member
    return { ...empty, state: 'held', holder, site, level: 1, steps: 0, timeMs: 0n }
  }

  #create(id: Uint8Array, item: ItemRow): void {
    demand(this.#draft.get(items, id) === undefined, 'DRUG_EXISTS')
    this.#save(id, item)
  }

  #move(id: Uint8Array, item: ItemRow, change: Partial<ItemRow>): void {
    this.#count(item, -1)
    this.#count({ ...item, ...change }, 1)
    if (this.#isV2) {
      countCases(this.#draft, id, item, -1)
      demand(countCases(this.#draft, id, { ...item, ...change }, 1), 'DRUG_TOO_LARGE')
    }
    this.#save(id, { ...item, ...change })
  }

  #count(item: ItemRow, sign: 1 | -1): void {
    demand(count(this.#draft, item, sign), 'DRUG_TOO_LARGE')
  }

  #save(id: Uint8Array, item: ItemRow, entry: Partial<HistoryRow> = {}): void {
    const { event, timeMs, action } = this.#step
    const steps = item.steps + 1
    this.#draft.put(items, [id], { ...item, steps, ...(action.kind !== 'observe' && { timeMs }) })
    this.#draft.put(history, [id, steps], { event, packing: null, children: [], ...entry })
    if (this.#isLater) this.#draft.put(laterSenders, [id, steps], this.#sender.member)
    if (this.#isV2) demand(followCase(this.#draft, id, item), 'DRUG_TOO_LARGE')
  }
}
