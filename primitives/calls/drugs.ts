/** Calls, events and ids of the `drugs` contract. None names a patient. */
import { u32Bytes, u64Bytes, utf8Bytes } from '../bytes.ts'
import { array, boolean, i64, optional, struct, u32, u64, variant, where } from '../codec.ts'
import type { Infer, Schema } from '../codec.ts'
import { hash } from '../hash.ts'
import { hash32, memberId } from '../ids.ts'

/** The first three keep a call within the smallest `blockCostMax`. */
export const DRUG_LIMITS = {
  stepsMax: 32,
  /** In all steps of a call. */
  itemsMax: 256,
  /** Rows that a call reads or writes. */
  rowsMax: 640,
  /** In one container, at any depth. */
  lotsMax: 32,
  /** Lots of the cases in one container, at any depth. */
  caseLotsMax: 64,
  /** Pairs of an open order and a lot, for which the units in one container count. */
  deliveriesMax: 64,
  /** Of containers above a unit. */
  levelsMax: 4,
  /** Members that have ever had units of one lot. */
  holdersMax: 256,
  /** How far an event's time may be ahead of block time. */
  aheadMsMax: 300_000,
} as const

/** Stands for a serial, lot or order number, a product's name or the reason for a recall. */
export const textHash = (text: string): Uint8Array => hash('drug-text', utf8Bytes(text))

/** The contract derives the id from the code, so only the code's owner can create the item. */
export const itemId = (code: bigint, serial: Uint8Array): Uint8Array =>
  hash('drug-item', u64Bytes(code), serial)
/** An SSCC has no serial number beside it. */
export const NO_SERIAL: Uint8Array = new Uint8Array(32)
export const lotId = (gtin: bigint, number: Uint8Array): Uint8Array =>
  hash('drug-lot', u64Bytes(gtin), number)
export const orderId = (buyer: number, number: Uint8Array): Uint8Array =>
  hash('drug-order', u32Bytes(buyer), number)

const digits = (count: bigint): Schema<bigint> =>
  where(u64, (value) => value < 10n ** count, `must have at most ${count} digits`)
const gln = digits(13n)
const gtin = digits(14n)
const sscc = digits(18n)

/** In tenths of a degree Celsius. */
export const temperatureRange = struct({ min: i64, max: i64 })

const items = array(hash32, { min: 1, max: DRUG_LIMITS.itemsMax })
/** The hash of a purchase order's number. */
const order = optional(hash32)

/** A site is a GLN, or 0 if the event names none. `expiryDay` counts from 1 January 1970. */
const action = variant({
  commission: struct({ gtin, lot: hash32, expiryDay: u32, site: gln, serials: items }),
  label: struct({ sscc, site: gln }),
  /** With `sscc`, a container that is not known yet is commissioned too. */
  pack: struct({ container: hash32, sscc: optional(sscc), items }),
  unpack: struct({ container: hash32, items: array(hash32, { max: DRUG_LIMITS.itemsMax }) }),
  ship: struct({ to: gln, order, items }),
  receive: struct({ site: gln, order, items }),
  dispense: struct({ items }),
  destroy: struct({ items }),
  observe: struct({ items }),
})
export type DrugAction = Infer<typeof action>

/** An event, or a part of a large one. `offset` counts the items of its earlier parts. */
const step = struct({
  event: hash32,
  timeMs: u64,
  offset: u32,
  isLast: boolean,
  temperature: optional(temperatureRange),
  action,
})
export type DrugStep = Infer<typeof step>

export const itemCount = ({ value }: DrugAction): number =>
  'items' in value ? value.items.length : 'serials' in value ? value.serials.length : 1

export const drugsCalls = {
  product: struct({ gtin, name: hash32, range: optional(temperatureRange) }),
  record: struct({ steps: array(step, { min: 1, max: DRUG_LIMITS.stepsMax }) }),
  recall: struct({ lot: hash32, reason: hash32 }),
  report: struct({ item: hash32 }),
  order: struct({ number: hash32, seller: memberId, gtin, quantity: u32, amount: u64, days: u32 }),
  accept: struct({ order: hash32 }),
  refund: struct({ order: hash32 }),
} as const

export const drugsEvents = { recalled: struct({ lot: hash32 }) } as const
