/** Follows an item from its commission on, through the containers that it was in. */
import type { Trace, TracedEvent } from '../client/types.ts'
import { eventAt } from '../../../contracts/drugs/events.ts'
import { history, items } from '../../../contracts/drugs/tables.ts'
import type { Reader } from '../../../contracts/runtime/table.ts'
import { eventId } from '../interop/epcis/hash.ts'
import { toHex } from '../../../primitives/bytes.ts'
import type { GatewayContext } from '../../../gateway/core/context.ts'
import { oneTo } from '../../../gateway/core/contract-calls.ts'
import { idOf } from './codes.ts'
import { currentItem } from './containers.ts'
import { Details, mayRead } from './details.ts'
import { openLedger, refusal } from './drugs-contract.ts'
import { scanItem } from './scans.ts'

interface Link {
  readonly event: Uint8Array
  readonly depth: number
  /** The item whose history has the event, and where. */
  readonly item: Uint8Array
  readonly position: number
}

/** The item's events between two positions of its history, with those of its containers. */
export function eventsOf(
  reader: Reader,
  id: Uint8Array,
  { after = 0, before = reader.get(items, id)!.steps + 1, depth = 0 } = {},
): Link[] {
  const entries = oneTo(before - after - 1).map((at) => reader.get(history, id, after + at)!)
  let isPacked = false
  const links = entries.flatMap(({ event, packing, children }, at): Link[] => {
    // Other goods that went into the container, or out of it, are not part of this item's way.
    if (depth > 0 && children.length > 0) return []
    // A packed item's next entry is always its unpacking.
    if (packing !== null) isPacked = !isPacked
    const link = { event, depth, item: id, position: after + at + 1 }
    if (packing === null || !isPacked) return [link]
    const until = entries[at + 1]?.packing!.position
    const window = { after: packing.position, ...(until && { before: until }), depth: depth + 1 }
    return [link, ...eventsOf(reader, packing.container, window)]
  })
  const keyOf = ({ event, item, position }: Link): string =>
    `${toHex(event)} ${eventAt(reader, item, position)?.by}`
  return [...new Map(links.map((link) => [keyOf(link), link])).values()]
}

export async function trace(context: GatewayContext, code: string): Promise<Trace> {
  const ledger = await openLedger(context)
  const id = idOf(await scanItem(ledger, code))
  const item = await ledger.rows.read((reader) => currentItem(reader, id))
  if (item === undefined) throw refusal('DRUG_UNKNOWN')
  const links = await ledger.rows.read((reader) =>
    eventsOf(reader, id).map((link) => ({
      ...link,
      row: eventAt(reader, link.item, link.position)!,
    })),
  )
  const details = new Details(context, ledger)
  const traced: TracedEvent[] = []
  for (const { event, depth, row } of links) {
    const known = { id: eventId(event), step: row.step, timeMs: Number(row.timeMs), depth }
    if (!mayRead(row, ledger.member, ledger.settings)) {
      traced.push({ ...known, access: 'withheld' })
      continue
    }
    const read = await details.event(event, row.by)
    const more = read && { epcis: read.source, ...(read.site && { site: read.site }) }
    const parties = [row.by, ...row.partners]
    traced.push({ ...known, access: read ? 'read' : 'unavailable', parties, ...more })
  }
  const sum = (field: 'count' | 'flagged'): number =>
    item.contents.reduce((total, content) => total + content[field], 0)
  return { state: item.state, units: sum('count'), flaggedUnits: sum('flagged'), events: traced }
}
