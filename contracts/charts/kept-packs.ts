/** Says which keys and blobs of a chart must still be kept, at a cost that does not grow with the chart. */
import { bytesToText, equalBytes } from '../../primitives/bytes.ts'
import type { ChartEntry, PackChange } from '../../primitives/calls/charts/chart-log.ts'
import { isInternal } from '../../primitives/calls/charts/pack-labels.ts'
import type { Reader } from '../runtime/table.ts'
import { origins } from './compaction-tables.ts'
import { readEntries } from './excerpt.ts'
import { compactionOf, isRetired } from './placement.ts'
import { heads, packs, rows } from './tables.ts'
import type { IndexedEntries } from './volumes/entries.ts'

/** A page of `keptPages` ends at this many rows and entries, which take milliseconds. */
const PAGE_WORK = 1_024

/** The slots of a pack whose keys must still be kept. None: the pack's blob can be deleted. */
export interface KeptPack {
  readonly pack: Uint8Array
  readonly slots: readonly number[]
}

export function packAt(
  reader: Reader,
  subject: Uint8Array,
  position: number,
): PackChange | undefined {
  const change = reader.get(rows, subject, position)?.change
  return change?.kind === 'pack' ? change.value : undefined
}

/** It belongs to one state. A slot is left out only for a row that says so, never for a missing one. */
export class KeptSlots {
  readonly #reader: Reader
  readonly #subject: Uint8Array
  #chart: IndexedEntries | undefined
  #lastErasure: number | undefined

  constructor(reader: Reader, subject: Uint8Array) {
    this.#reader = reader
    this.#subject = subject
  }

  /** The slots of the pack at a position of the log that are not erased, wherever they are stored. */
  logged(position: number): number[] {
    const pack = packAt(this.#reader, this.#subject, position)
    if (pack === undefined) return []
    const chart = (this.#chart ??= readEntries(this.#reader, this.#subject))
    if (chart.index.isErased) return []
    const isAfterErasures = position > (this.#lastErasure ??= chart.index.lastErasure)
    const { keys, flags } = pack.labels
    return pack.slots.filter(
      (_, at) =>
        // `lastErasure` leaves out the erasures of backup copies.
        (isAfterErasures && !isInternal(flags[at]!)) ||
        position >= (chart.byKey(keys[at]!)?.closings.erasedBelow ?? 0),
    )
  }

  /** The slots whose shares nodes must hold, of a logged or a compacted pack of this chart. */
  of(pack: Uint8Array): number[] {
    const row = this.#reader.get(packs, pack)
    const moved = this.#reader.get(origins, pack)
    if (isRetired(this.#reader, pack) || row === undefined) return []
    if (moved === undefined) return this.logged(row.position)
    const { positions, from, to } = moved
    const kept = new Map([...new Set(positions)].map((at) => [at, this.logged(at)]))
    return to.filter((_, i) => kept.get(positions[i]!)!.includes(from[i]!)).sort((a, b) => a - b)
  }
}

/** As `KeptSlots.of`, for packs of any chart. Keep the function for one state only. */
export function keptFinder(reader: Reader): (pack: Uint8Array) => number[] {
  let last: { readonly subject: Uint8Array; readonly kept: KeptSlots } | undefined
  return (pack) => {
    const subject = reader.get(packs, pack)?.subject
    if (subject === undefined) return []
    if (last === undefined || !equalBytes(last.subject, subject))
      last = { subject, kept: new KeptSlots(reader, subject) }
    return last.kept.of(pack)
  }
}

/** Every position of a log, including those of an incomplete import. */
function allPositions(reader: Reader, subject: Uint8Array): number[] {
  const head = reader.get(heads, subject)
  const length = (head?.revision ?? 0) + (head?.pending?.packs.length ?? 0)
  return Array.from({ length }, (_, position) => position)
}

/**
 * The packs at these positions and their compacted packs, also planned ones. Each page reads the
 * state anew, so the caller can pause between pages.
 */
export function* keptPages(
  state: () => Reader,
  subject: Uint8Array,
  positions: readonly number[] = allPositions(state(), subject),
): Generator<KeptPack[]> {
  const seen = new Set<string>()
  for (let next = 0; next < positions.length;) {
    const reader = state()
    const kept = new KeptSlots(reader, subject)
    const page: KeptPack[] = []
    for (let work = 0; work < PAGE_WORK && next < positions.length; work++) {
      const logged = packAt(reader, subject, positions[next++]!)
      if (logged === undefined) continue
      page.push({ pack: logged.pack, slots: kept.of(logged.pack) })
      work += logged.slots.length
      const pack = compactionOf(reader, logged.pack)?.pack
      if (pack === undefined || seen.has(bytesToText(pack))) continue
      seen.add(bytesToText(pack))
      page.push({ pack, slots: kept.of(pack) })
      work += reader.get(origins, pack)!.to.length
    }
    yield page
  }
}

/**
 * The positions of the packs that hold what the erasure at `end` of the log erases. A remote reader
 * passes its own `map`.
 */
export function erasedPositions(
  reader: Reader,
  subject: Uint8Array,
  end: number,
  map = (versions: ChartEntry[], work: (entry: ChartEntry) => number) => versions.map(work),
): number[] {
  const { change } = reader.get(rows, subject, end)!
  if (change.kind !== 'erasure') return []
  const { records } = change.value
  if (records.length === 0) return Array.from({ length: end }, (_, position) => position)
  const chart = readEntries(reader, subject)
  const versions = records.flatMap((id) => chart.byId(id)?.history ?? [])
  return [...new Set(map(versions, ({ position }) => position))].filter((at) => at < end)
}
