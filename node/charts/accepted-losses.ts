/** Leads from the packs whose loss was accepted to the entries and records in them. */
import { readEntries } from '../../contracts/charts/excerpt.ts'
import { KeptSlots } from '../../contracts/charts/kept-packs.ts'
import { lossCounts, lossLists, lossTest } from '../../contracts/charts/losses.ts'
import { compactionOf, originsOf } from '../../contracts/charts/placement.ts'
import type { Reader } from '../../contracts/index.ts'
import { toHex } from '../../primitives/bytes.ts'
import { placeNumberOf, recordIdOf } from '../../primitives/calls/charts/chart-log.ts'
import type { OpenedPack } from '../../primitives/calls/charts/chart-requests.ts'
import type { ChartGaps } from '../../rpc/shapes/damage.ts'

/** The compacted pack from which readers get the entries of this one, if there is one. */
export function movedTo(reader: Reader, pack: Uint8Array): Uint8Array | undefined {
  const compaction = compactionOf(reader, pack)
  return compaction?.activation ? compaction.pack : undefined
}

/** The record in each of these slots of a chart's packs. The ledger knows it without the blob. */
export function nameEntries(
  reader: Reader,
  subject: Uint8Array,
  packs: readonly Pick<OpenedPack, 'pack' | 'slots'>[],
): ChartGaps['packs'] {
  const chart = readEntries(reader, subject)
  return packs.map(({ pack, slots }) => {
    const origins = originsOf(reader, pack)!
    const isLost = lossTest(reader, pack)
    return slots.map((slot) => {
      const place = origins.of(slot)!
      const entry = chart.inSlot(place.position, place.slot)!
      const record = toHex(recordIdOf({ subject }, entry))
      return { record, version: entry.version, accepted: isLost(slot) }
    })
  })
}

/** The places in a chart's log of the entries whose loss was accepted. */
export function lostPlaces(reader: Reader, subject: Uint8Array): number[] {
  const kept = new KeptSlots(reader, subject)
  const length = reader.get(lossCounts, subject) ?? 0
  return Array.from({ length }, (_, at) => reader.get(lossLists, subject, at)!)
    .filter((pack) => movedTo(reader, pack) === undefined)
    .flatMap((pack) => {
      const origins = originsOf(reader, pack)!
      const slots = kept.of(pack).filter(lossTest(reader, pack))
      return slots.map((slot) => placeNumberOf(origins.of(slot)!))
    })
}
