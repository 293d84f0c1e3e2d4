/** The state of the `drugs` contract. Only institutions can have it proven. */
import { DRUG_LIMITS, temperatureRange } from '../../primitives/calls/drugs.ts'
import { array, boolean, oneOf, optional, struct, u32, u64 } from '../../primitives/codec.ts'
import type { Infer, Schema } from '../../primitives/codec.ts'
import { hash32, memberId } from '../../primitives/ids.ts'
import { defineTable, idPart, u32Part, u64Part } from '../runtime/table.ts'
import type { KeyPart, Table } from '../runtime/table.ts'

const table = <K extends readonly unknown[], V>(
  number: number,
  name: string,
  key: { readonly [I in keyof K]: KeyPart<K[I]> },
  value: Schema<V>,
): Table<K, V> => defineTable({ contract: 'drugs', name, number, key, value })

const members = array(memberId, { max: DRUG_LIMITS.holdersMax })

/** By GTIN. `name` is a hash. */
export const products = table(
  1,
  'products',
  [u64Part],
  struct({ manufacturer: memberId, name: hash32, range: optional(temperatureRange) }),
)

const lotRow = struct({
  gtin: u64,
  number: hash32,
  manufacturer: memberId,
  expiryDay: u32,
  /** Every member that has had units of it, or has been sent some. */
  holders: members,
  recall: optional(struct({ by: memberId, reason: hash32, timeMs: u64 })),
})
export type LotRow = Infer<typeof lotRow>
export const lots = table(2, 'lots', [idPart], lotRow)

/** `flagged` units had a temperature excursion. `flaggedAt` places the last one in the history. */
const content = struct({ lot: hash32, count: u32, flagged: u32, flaggedAt: u32 })
export type Content = Infer<typeof content>

/** `position` places the packing in the container's history. */
const packing = optional(struct({ container: hash32, position: u32 }))

/** While an item has a parent, its state, holder and site are those of the outermost container. */
const itemRow = struct({
  state: oneOf('held', 'shipped', 'dispensed', 'destroyed'),
  /** The shipper, until the receipt. */
  holder: memberId,
  site: u64,
  shipment: optional(struct({ to: memberId, order: optional(hash32) })),
  parent: packing,
  /** Null for an SSCC. */
  lot: optional(hash32),
  /** 0 for a unit, which is its own content. */
  level: u32,
  contents: array(content, { max: DRUG_LIMITS.lotsMax }),
  /** The member that has seen a copy of the code. */
  reportedBy: optional(memberId),
  /** The length of its history. */
  steps: u32,
  timeMs: u64,
})
export type ItemRow = Infer<typeof itemRow>
export const items = table(3, 'items', [idPart], itemRow)

const historyRow = struct({
  event: hash32,
  /** The container that the event put the item into, or took it out of. */
  packing,
  /** The items that the event packed into this one, or took out of it. */
  children: array(hash32, { max: DRUG_LIMITS.itemsMax }),
})
export type HistoryRow = Infer<typeof historyRow>
/** (item, position from 1). */
export const history = table(4, 'history', [idPart, u32Part], historyRow)

const eventRow = struct({
  step: oneOf('commission', 'pack', 'unpack', 'ship', 'receive', 'dispense', 'destroy', 'observe'),
  by: memberId,
  /** The other parties to a shipment. */
  partners: members,
  timeMs: u64,
  /** How many of its items are recorded. */
  done: u32,
  isComplete: boolean,
})
export type EventRow = Infer<typeof eventRow>
/** By CBV event hash, for the first member that recorded it. */
export const events = table(5, 'events', [idPart], eventRow)

/** (lot, member) → units. Units in transit count for the shipper and for the addressee. */
export const holdings = table(
  6,
  'holdings',
  [idPart, u32Part],
  struct({ held: u32, outgoing: u32, incoming: u32 }),
)

/** (member, site, lot) → units held. */
export const stock = table(7, 'stock', [u32Part, u64Part, idPart], u32)
/** member → how many rows of `stock` it has. */
export const stockCounts = table(8, 'stockCounts', [u32Part], u32)
/** (member, number from 1) → the key of such a row. */
export const stockLists = table(
  9,
  'stockLists',
  [u32Part, u32Part],
  struct({ site: u64, lot: hash32 }),
)

export const recallCount = table(10, 'recallCount', [], u32)
/** number from 1 → lot. */
export const recalls = table(11, 'recalls', [u32Part], hash32)

const orderRow = struct({
  buyer: memberId,
  seller: memberId,
  gtin: u64,
  quantity: u32,
  /** Units that arrived in good condition. Version 2 takes returned units off again. */
  received: u32,
  /** Units that arrived flagged, recalled or expired. */
  spoiled: u32,
})
export type OrderRow = Infer<typeof orderRow>
/** The coin's escrow of the same id has the amount, the timeout and the state. */
export const orders = table(12, 'orders', [idPart], orderRow)

// Only version 2 writes the tables below.

/** `listed` of the cases are in `holdings`. A case filled with its own lot is there by its units. */
const caseCount = struct({ lot: hash32, count: u32, listed: u32 })
export type CaseCount = Infer<typeof caseCount>
/** container → the cases in it at any depth, including itself. */
export const cases = table(
  13,
  'cases',
  [idPart],
  array(caseCount, { max: DRUG_LIMITS.caseLotsMax }),
)

/**
 * `count` of an item's units of the lot count towards the order. The other two fields are positions
 * in the item's history. No unit that was packed before `voidAt` counts. Of the others, those that
 * were packed before `setAt` count unless they were flagged.
 */
const delivery = struct({ order: hash32, lot: hash32, count: u32, setAt: u32, voidAt: u32 })
export type Delivery = Infer<typeof delivery>
/** By item. Entries of closed orders mean nothing. */
export const deliveries = table(
  14,
  'deliveries',
  [idPart],
  array(delivery, { max: DRUG_LIMITS.deliveriesMax }),
)

/** (CBV event hash, member), for a hash that another member recorded first. */
export const laterEvents = table(15, 'laterEvents', [idPart, u32Part], eventRow)
/** (item, position in its history) → member, if that event is in `laterEvents`. */
export const laterSenders = table(16, 'laterSenders', [idPart, u32Part], memberId)
