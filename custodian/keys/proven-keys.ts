/**
 * Gathers a pack's entry keys for a dealing, which splits them into shares for the nodes.
 *
 * Each entry of a pack has a numbered slot. A logged pack is one that the chart's log lists. A
 * compacted pack has copies of entries from several logged ones, in other slots.
 */
import type { PackKeys } from '../../client/packs/deal-keys.ts'
import { origins } from '../../contracts/charts/compaction-tables.ts'
import { keptFinder, packAt } from '../../contracts/charts/kept-packs.ts'
import { packs } from '../../contracts/charts/tables.ts'
import type { RemoteState } from '../../datasets/remote-state.ts'
import { originsBySlot } from '../../primitives/calls/charts/compactions.ts'
import type { Reader } from '../../contracts/runtime/table.ts'
import type { ReadParts } from '../../institution/charts/read-entries.ts'

/**
 * A pack's keys, or why there are none. `needless`: the pack is unknown, erased or retired.
 * `missing`: the folder lacks one of its keys.
 */
export type KeysToDeal = PackKeys | 'needless' | 'missing'

/**
 * Finds, for each of these slots of a pack, the logged pack and slot under which its key is stored.
 * Undefined if the ledger does not know the pack, or `slots` is empty.
 */
function locateKeys(reader: Reader, pack: Uint8Array, slots: readonly number[]) {
  const subject = reader.get(packs, pack)?.subject
  const compactionOrigins = reader.get(origins, pack)
  if (subject === undefined) return undefined
  const bySlot = compactionOrigins && originsBySlot(compactionOrigins)
  const places = slots.map((slot) => {
    // A slot has no origin if its pack is not a compacted one. Its key is then under that pack.
    const origin = bySlot?.get(slot)
    const logged = origin ? packAt(reader, subject, origin.position)!.pack : pack
    return { slot, logged, loggedSlot: origin?.slot ?? slot }
  })
  return places.length === 0 ? undefined : { subject, places }
}

/**
 * Loads the keys of each pack's entries that are not erased, in the order of `ids`.
 *
 * Keys are stored once, under the logged packs, so erasure and recovery need not know of
 * compaction. Only a proven erasure leaves a slot out, so a Byzantine node cannot make a record
 * unreadable.
 */
export async function keysToDeal(
  state: RemoteState,
  store: ReadParts['packs'],
  ids: readonly Uint8Array[],
): Promise<KeysToDeal[]> {
  const proven = await state.read((reader) => {
    const listUnerasedSlots = keptFinder(reader)
    return state.map(ids, (pack) => locateKeys(reader, pack, listUnerasedSlots(pack)))
  })
  const loadKeys = async (pack: Uint8Array, i: number): Promise<KeysToDeal> => {
    if (proven[i] === undefined) return 'needless'
    const { subject, places } = proven[i]
    const entries: PackKeys['entries'][number][] = []
    for (const [logged, list] of Map.groupBy(places, (place) => place.logged)) {
      const stored = await store.getIntact(logged)
      const storedBySlot = new Map(stored?.entries.map((each) => [each.slot, each]))
      if (!list.every(({ loggedSlot }) => storedBySlot.has(loggedSlot))) return 'missing'
      for (const { slot, loggedSlot } of list)
        entries.push({ ...storedBySlot.get(loggedSlot)!, slot })
    }
    return { subject, pack, entries: entries.sort((a, b) => a.slot - b.slot) }
  }
  return Promise.all(ids.map(loadKeys))
}
