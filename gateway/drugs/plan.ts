/** Runs a document's events through the contract's rules, and cuts them into calls that fit. */
import { DRUGS_CODES, type DrugCode } from '../../contracts/drugs/codes.ts'
import { Draft } from '../../contracts/drugs/draft.ts'
import { runStep } from '../../contracts/drugs/steps.ts'
import { events, history, items } from '../../contracts/drugs/tables.ts'
import type { Reader } from '../../contracts/runtime/table.ts'
import type { Item, TraceEvent, Unit } from '../../interop/epcis/model.ts'
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import { DRUG_LIMITS, itemCount, textHash } from '../../primitives/calls/drugs.ts'
import type { DrugAction, DrugStep } from '../../primitives/calls/drugs.ts'
import { oneTo } from '../core/ledger.ts'
import { Refusal, tooLarge } from '../core/refusal.ts'
import { dayOf, idOf } from './codes.ts'
import type { Ledger } from './ledger.ts'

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
export async function plan(ledger: Ledger, document: readonly UsedEvent[]): Promise<Batch[]> {
  const { rows } = ledger
  if (document.reduce((sum, event) => sum + event.items.length, 0) > ITEMS_MAX)
    throw tooLarge(`the events list more than ${ITEMS_MAX} items; split the document`)
  const open = await rows.read((reader) =>
    document.filter(({ hash }) => reader.get(events, hash)?.isComplete !== true),
  )
  const named = open.flatMap((e) => ('container' in e ? [e.container, ...e.items] : e.items))
  const ids = named.map(idOf)
  await rows.read((reader) => ids.map((id) => reader.get(items, id)))

  const state = new Draft(rows.reader, { keepsReads: false })
  const batches: Batch[] = []
  // EPCIS gives the events of a document no order.
  for (const event of open.toSorted((a, b) => a.timeMs - b.timeMs)) {
    const before = await rows.read(() => state.get(events, event.hash))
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
        const attempt = new Draft(state)
        return { draft: attempt, outcome: runStep(attempt, ledger, step) }
      })
      if ('code' in outcome) {
        if (outcome.code !== 'DRUG_TOO_LARGE' || count <= 1)
          throw refusalAt(event, outcome.code, outcome.at, offset)
        size = Math.ceil(count / 2)
        continue
      }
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
  const [last, count] = [batches.at(-1), itemCount(step.action)]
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

function childrenOf(reader: Reader, container: Uint8Array): Uint8Array[] {
  const ever = oneTo(reader.get(items, container)?.steps ?? 0).flatMap(
    (position) => reader.get(history, container, position)?.children ?? [],
  )
  return [...new Map(ever.map((id) => [toHex(id), id])).values()].filter((id) => {
    const parent = reader.get(items, id)?.parent
    return parent && equalBytes(parent.container, container)
  })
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
      const [site, part] = [BigInt(event.site ?? 0), event.items.slice(offset, offset + ids.length)]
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
