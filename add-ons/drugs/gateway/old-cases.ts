/**
 * Finds the cases that were filled under protocol 2 and have taken no step since. The ledger does
 * not count them for their lot, and has no list of them. Only a lot's manufacturer can fill its
 * cases, so that gateway's own packing events name them all.
 */
import type { Recall } from '../client/types.ts'
import { cases, items } from '../../../contracts/drugs/tables.ts'
import { protocolAt } from '../../../contracts/membership/protocol.ts'
import type { Reader } from '../../../contracts/runtime/table.ts'
import { canonicalLink } from '../interop/epcis/links.ts'
import { readEpcis } from '../interop/epcis/read.ts'
import { equalBytes, fromHex, toHex, utf8Bytes } from '../../../primitives/bytes.ts'
import { AUTHORITY_PROTOCOL } from '../../../primitives/protocol.ts'
import type { GatewayContext } from '../../../gateway/core/context.ts'
import { NO_PATIENTS } from '../../../gateway/core/lifetime.ts'
import { gtinText, idOf } from './codes.ts'
import { currentItem } from './containers.ts'
import { eventStore } from './details.ts'
import type { Ledger } from './drugs-contract.ts'

type Holder = Recall['holders'][number]

const IDS_BYTES_MAX = 64 * 1024 * 1024

/** The ids, in hex, of the containers with this GTIN that the institution has packed. */
async function packedHere(context: GatewayContext, gtin: string): Promise<string[]> {
  const ids = new Set<string>()
  for await (const [, source] of (await eventStore(context)).entries()) {
    // Reading an event in full is slow, so the containers that plainly differ are passed over.
    const { parentID } = JSON.parse(source) as { parentID?: string }
    if (parentID === undefined) continue
    const key = /^https:\/\/id\.gs1\.org\/0[01]\/(\d{18}|\d{14})/.exec(canonicalLink(parentID))?.[1]
    if (key !== undefined && key !== gtin) continue
    for (const event of readEpcis(utf8Bytes(source)))
      if (event.step === 'pack') ids.add(toHex(idOf(event.container)))
  }
  return [...ids]
}

/** A case that is filled with its own lot is counted by its units. */
function isUncounted(reader: Reader, id: Uint8Array, lot: Uint8Array): boolean {
  const item = reader.get(items, id)
  if (!item?.lot || !equalBytes(item.lot, lot) || item.level === 0) return false
  const isCounted = item.contents.some((content) => equalBytes(content.lot, lot))
  return !isCounted && reader.get(cases, id) === undefined
}

/** One entry for each party to each such case. The events are searched once, unless `isFresh`. */
export async function oldCaseHolders(
  context: GatewayContext,
  { rows }: Ledger,
  { lot, gtin, isFresh }: { lot: Uint8Array; gtin: bigint; isFresh: boolean },
): Promise<Holder[]> {
  if ((await rows.read((reader) => protocolAt(reader, 1n))) >= AUTHORITY_PROTOCOL) return []
  const store = await context.store<string[]>('drug-old-cases', {
    ...NO_PATIENTS,
    bytesMax: IDS_BYTES_MAX,
  })
  const kept = isFresh ? undefined : await store.get(toHex(lot))
  const all = kept ?? (await packedHere(context, gtinText(gtin)))
  const ids = await rows.read((reader) => all.filter((id) => isUncounted(reader, fromHex(id), lot)))
  if (ids.length !== kept?.length) await store.put(toHex(lot), ids)
  const places = await rows.readEach(ids, (reader, id) => currentItem(reader, fromHex(id))!)
  const none = { held: 0, outgoing: 0, incoming: 0 }
  return places.flatMap(({ state, holder, shipment }) => {
    if (shipment === null) return state === 'held' ? [{ ...none, member: holder, held: 1 }] : []
    return [
      { ...none, member: holder, outgoing: 1 },
      { ...none, member: shipment.to, incoming: 1 },
    ]
  })
}
