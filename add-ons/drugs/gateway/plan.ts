/** Runs a document's events through the contract's rules, and cuts them into calls that fit. */
import { DRUGS_CODES, type DrugCode } from '../../../contracts/drugs/codes.ts'
import { StateDraft } from '../../../contracts/drugs/draft.ts'
import { eventAt, eventBy } from '../../../contracts/drugs/events.ts'
import { lotFault, ownerOf, partnersOf } from '../../../contracts/drugs/partners.ts'
import { runStep, type Sender } from '../../../contracts/drugs/steps.ts'
import { events, history, items } from '../../../contracts/drugs/tables.ts'
import type { Reader } from '../../../contracts/runtime/table.ts'
import type { Item, TraceEvent, Unit } from '../interop/epcis/model.ts'
import { equalBytes } from '../../../primitives/bytes.ts'
import { DRUG_LIMITS, itemCount, textHash } from '../../../primitives/calls/drugs.ts'
import type { DrugAction, DrugStep } from '../../../primitives/calls/drugs.ts'
import { AUTHORITY_PROTOCOL } from '../../../primitives/protocol.ts'
import { oneTo } from '../../../gateway/core/contract-calls.ts'
import { Refusal, tooLarge } from '../../../gateway/core/refusal.ts'
import { dayOf, idOf } from './codes.ts'
import { childrenOf, lotsIn } from './containers.ts'
import type { Ledger } from './drugs-contract.ts'

export const ITEMS_MAX = 25_000

export type UsedEvent = Exclude<TraceEvent, { step: 'other' }> & { readonly position: number }

export interface Batch {
  readonly steps: DrugStep[]
  /** The event of each step. */
  readonly events: UsedEvent[]
  items: number
  rows: number
}

/** Leaves out what the ledger has. Throws the first refusal, with its event and field. */
export async function plan(
  ledger: Ledger & Sender,
  document: readonly UsedEvent[],
): Promise<Batch[]> {
  const { rows, member, protocol } = ledger
  if (document.reduce((sum, event) => sum + event.items.length, 0) > ITEMS_MAX)
    throw tooLarge(`the events list more than ${ITEMS_MAX} items; split the document`)
  const open = await rows.read((reader) =>
    document.filter(({ hash }) => eventBy(reader, hash, member)?.isComplete !== true),
  )
  const taken = new Set(
    await rows.read((reader) =>
      open.filter(({ hash }) => (reader.get(events, hash)?.by ?? member) !== member),
    ),
  )
  const repeated = new Set(
    await rows.read((reader) => [...taken].filter((event) => isInHistory(reader, event))),
  )
  const named = open.flatMap((e) => ('container' in e ? [e.container, ...e.items] : e.items))
  const ids = named.map(idOf)
  await rows.read((reader) => ids.map((id) => reader.get(items, id)))

  const state = new StateDraft(rows.reader, { keepsReads: false })
  const batches: Batch[] = []
  // EPCIS gives the events of a document no order.
  for (const event of open.toSorted((a, b) => a.timeMs - b.timeMs)) {
    const canRecord = protocol >= AUTHORITY_PROTOCOL || !taken.has(event)
    // Both parties to a shipment can take these two steps, so the other's record may differ.
    const isShared = event.step === 'observe' || event.step === 'receive'
    if (repeated.has(event) && !(isShared && canRecord)) continue
    // Its temperatures would flag units that were not in the container then.
    if (repeated.has(event) && (await rows.read(() => isPackedSince(state, event)))) continue
    if (!canRecord) throw hashTaken(event)
    const before = await rows.read(() => eventBy(state, event.hash, member))
    if (before?.isComplete) continue
    let offset = before?.done ?? 0
    const isEmptying = event.step === 'unpack' && event.items.length === 0
    const left = isEmptying
      ? await rows.read(() => childrenOf(state, idOf(event.container)))
      : event.items.slice(offset).map(idOf)
    for (let size: number = DRUG_LIMITS.itemsMax, isDone = false; !isDone;) {
      const action = actionOf(event, offset, left.slice(0, size))
      const count = itemCount(action)
      const step = { ...factsOf(event), offset, isLast: count === left.length, action }
      const { draft, outcome } = await rows.read(() => {
        const attempt = new StateDraft(state)
        return { draft: attempt, outcome: runStep(attempt, ledger, step) }
      })
      if ('code' in outcome) {
        size = Math.ceil(count / 2)
        if (outcome.code === 'DRUG_TOO_LARGE' && count > 1) continue
        if (offset === 0 && repeated.has(event)) break
        throw refusalAt(event, outcome.code, outcome.at, offset)
      }
      if (action.kind === 'ship')
        await rows.read(() =>
          requireUsable(state, ledger, action.value, (code, at) =>
            refusalAt(event, code, at, offset),
          ),
        )
      draft.writeTo(state)
      add(batches, event, step, draft.size)
      left.splice(0, count)
      offset += count
      isDone = step.isLast
    }
  }
  return batches
}

function add(batches: Batch[], event: UsedEvent, step: DrugStep, rows: number): void {
  const last = batches.at(-1)
  const count = itemCount(step.action)
  const fits =
    last !== undefined &&
    last.steps.length < DRUG_LIMITS.stepsMax &&
    last.items + count <= DRUG_LIMITS.itemsMax &&
    last.rows + rows <= DRUG_LIMITS.rowsMax
  if (!fits) batches.push({ steps: [], events: [], items: 0, rows: 0 })
  const batch = batches.at(-1)!
  batch.steps.push(step)
  batch.events.push(event)
  batch.items += count
  batch.rows += rows
}

/**
 * Whether the history of the event's goods has the event, as when a document repeats a supplier's
 * events. The hash alone proves nothing, since any partner can record any step under it.
 */
function isInHistory(reader: Reader, event: UsedEvent): boolean {
  const id = idOf('container' in event ? event.container : event.items[0]!)
  const { timeMs } = factsOf(event)
  return oneTo(reader.get(items, id)?.steps ?? 0).some((position) => {
    const entry = reader.get(history, id, position)
    const row = entry && equalBytes(entry.event, event.hash) && eventAt(reader, id, position)
    return row && row.isComplete && row.step === event.step && row.timeMs === timeMs
  })
}

/** Whether anything went into one of the event's containers after the ledger got the event. */
function isPackedSince(reader: Reader, event: UsedEvent): boolean {
  return event.items.map(idOf).some((id) => {
    const positions = oneTo(reader.get(items, id)?.steps ?? 0)
    const entries = positions.map((position) => reader.get(history, id, position))
    const at = entries.findLastIndex((entry) => entry && equalBytes(entry.event, event.hash))
    const isFilling = (position: number): boolean =>
      Boolean(entries[position - 1]?.children.length) &&
      eventAt(reader, id, position)?.step === 'pack'
    return at >= 0 && positions.slice(at + 1).some(isFilling)
  })
}

/** Throws for a recalled or expired case that the contract does not know to be in the shipment. */
function requireUsable(
  reader: Reader,
  { settings, nowMs }: Ledger,
  { to, items: ids }: Extract<DrugAction, { kind: 'ship' }>['value'],
  refuse: (code: DrugCode, at: number) => Refusal,
): void {
  const addressee = ownerOf(partnersOf(settings), 'gln', to)
  for (const [at, lots] of ids.map((id) => lotsIn(reader, id)).entries())
    for (const lot of lots) {
      const fault = lotFault(lot, nowMs)
      if (fault !== undefined && lot.manufacturer !== addressee) throw refuse(fault, at)
    }
}

function hashTaken({ position }: UsedEvent): Refusal {
  const message = `event ${position}: another partner has recorded something else under this event's hash. Capture it again once the members have voted for protocol 3`
  return new Refusal(409, 'UPGRADE_VOTE_MISSING', message, { event: position })
}

function factsOf(event: UsedEvent): Pick<DrugStep, 'event' | 'timeMs' | 'temperature'> {
  const [first, ...others] = event.temperatures
  const range = others.reduce(
    (all, { min, max }) => ({ min: Math.min(all.min, min), max: Math.max(all.max, max) }),
    { min: first?.min ?? 0, max: first?.max ?? 0 },
  )
  const bounded = (tenths: number): bigint => BigInt(Math.min(1e6, Math.max(-1e6, tenths)))
  const temperature = first ? { min: bounded(range.min), max: bounded(range.max) } : null
  return { event: event.hash, timeMs: BigInt(Math.max(0, event.timeMs)), temperature }
}

/** For the items `ids` from `offset` on. A commission ends where the GTIN changes. */
function actionOf(event: UsedEvent, offset: number, ids: Uint8Array[]): DrugAction {
  const number = event.transactions.find(({ type }) => type === 'po')?.id
  const order = number === undefined ? null : textHash(number)
  switch (event.step) {
    case 'commission': {
      const site = BigInt(event.site ?? 0)
      const part = event.items.slice(offset, offset + ids.length)
      const first = part[0]!
      if ('sscc' in first) return { kind: 'label', value: { sscc: BigInt(first.sscc), site } }
      const end = part.findIndex((item: Item) => !('gtin' in item) || item.gtin !== first.gtin)
      const serials = (part.slice(0, end < 0 ? undefined : end) as Unit[]).map(({ serial }) =>
        textHash(serial),
      )
      const lot = { lot: textHash(event.lot!), expiryDay: dayOf(event.expiry!) }
      return { kind: 'commission', value: { gtin: BigInt(first.gtin), ...lot, site, serials } }
    }
    case 'pack': {
      const sscc = 'sscc' in event.container ? BigInt(event.container.sscc) : null
      return { kind: 'pack', value: { container: idOf(event.container), sscc, items: ids } }
    }
    case 'unpack':
      return { kind: 'unpack', value: { container: idOf(event.container), items: ids } }
    case 'ship': {
      const to = BigInt(event.to.possessor ?? event.to.location ?? event.to.owner!)
      return { kind: 'ship', value: { to, order, items: ids } }
    }
    case 'receive': {
      const site = BigInt(event.site ?? event.to.location ?? event.to.possessor ?? 0)
      return { kind: 'receive', value: { site, order, items: ids } }
    }
    default:
      return { kind: event.step, value: { items: ids } }
  }
}

function refusalAt(
  event: UsedEvent,
  code: DrugCode,
  at: number | 'container' | undefined,
  offset: number,
): Refusal {
  const list = 'container' in event ? 'childEPCs' : 'epcList'
  const item = at === 'container' ? 'parentID' : at === undefined ? at : `${list}[${offset + at}]`
  const fields: Partial<Record<DrugCode, string>> = {
    DRUG_TIME_INVALID: 'eventTime',
    DRUG_PARTNER_UNKNOWN: 'destinationList',
    DRUG_LOT_MISMATCH: 'ilmd',
    DRUG_NOT_OWNER: item ?? 'bizLocation',
  }
  const details = { event: event.position, field: fields[code] ?? item ?? 'bizStep' }
  const message = `event ${details.event}, ${details.field}: ${DRUGS_CODES[code]}`
  return new Refusal(409, code, message, details)
}
