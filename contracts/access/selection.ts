/** Finds the entries that a request selects, without folding a large chart. From protocol 3 on. */
import { equalBytes } from '../../primitives/bytes.ts'
import type { ChartEntry } from '../../primitives/calls/charts/chart-log.ts'
import type { ChartRequest } from '../../primitives/calls/charts/chart-requests.ts'
import { VOLUME_LIMITS } from '../../primitives/calls/charts/volumes.ts'
import { originsOf } from '../charts/placement.ts'
import { readChart } from '../charts/read.ts'
import { heads } from '../charts/tables.ts'
import { ChartIndex } from '../charts/volumes/chart-index.ts'
import { inChartOrder, IndexedEntries, type Filter } from '../charts/volumes/entries.ts'
import { Volumes } from '../charts/volumes/volumes.ts'
import type { Reader } from '../runtime/table.ts'
import type { Authority } from './authority.ts'
import { entryFilter, type Cursor } from './chart-decision.ts'
import type { Verdict } from './verdict.ts'

type Asked = Pick<ChartRequest, 'subject' | 'capacity' | 'selection'>

interface Candidates {
  /** Those that pass, in the order of the chart, from a position on. */
  from(position: number, passes: Filter): Iterable<ChartEntry>
  at(place: Cursor): ChartEntry | undefined
}

function candidatesOf(
  reader: Reader,
  { links }: Authority,
  { subject, capacity, selection: { keys } }: Asked,
  volume: Uint8Array | undefined,
): Candidates | undefined {
  if (volume === undefined && keys.length === 0) {
    if ((reader.get(heads, subject)?.bytes ?? 0) > VOLUME_LIMITS.wholeChartBytes) return undefined
    const whole = readChart(reader, subject)
    const { entries } = whole
    links?.useFold(whole)
    return {
      from: (_, passes) => passing(entries, passes),
      at: ({ position, slot }) => entries.find((e) => e.position === position && e.slot === slot),
    }
  }
  const chart = new IndexedEntries(new ChartIndex(reader, subject))
  const from = (start: number, passes: Filter): Iterable<ChartEntry> => {
    if (volume === undefined) {
      const isLeft = ({ position }: ChartEntry): boolean => position >= start
      const named = chart
        .named(keys)
        .flatMap((each) => (capacity === 'recovery' ? each.history : [each.newest]).filter(isLeft))
      return inChartOrder(named, passes)
    }
    const all = new Volumes(chart.index)
    const number = all.numberOf(volume)
    if (number === undefined) return []
    const [first, end] = all.rangeOf(number)
    return passing(chart.inRows(Math.max(first, start), end), passes)
  }
  return { from, at: ({ position, slot }) => chart.inSlot(position, slot) }
}

/**
 * Where in the log the previous page ended: null for the start, undefined for a foreign pack. A
 * cursor must not test whether a slot is in use, so a slot of a compacted pack counts only if the
 * reader may open it. Starting again repeats entries, and loses none.
 */
function cursorOf(
  reader: Reader,
  authority: Authority,
  { subject, selection: { after } }: Asked,
  candidates: Candidates,
): Cursor | null | undefined {
  if (after === null) return null
  const origins = originsOf(reader, after.pack)
  if (origins === undefined || !equalBytes(origins.subject, subject)) return undefined
  const place = origins.of(after.slot)
  if (!origins.isCompacted) return place
  const entry = place && candidates.at(place)
  return entry !== undefined && authority.groundFor(entry) !== undefined ? place : null
}

function* passing<T>(items: Iterable<T>, passes: (item: T) => boolean): Generator<T> {
  for (const item of items) if (passes(item)) yield item
}

/**
 * The selected and permitted entries, in the order of the chart. Each is judged when it is taken,
 * and `counts` gets the verdict. Undefined if the request must name a volume.
 */
export function selectEntries(
  reader: Reader,
  authority: Authority,
  asked: Asked,
  volume?: Uint8Array,
  counts?: Map<Verdict, number>,
): Iterable<ChartEntry> | undefined {
  const candidates = candidatesOf(reader, authority, asked, volume)
  if (candidates === undefined) return undefined
  const cursor = cursorOf(reader, authority, asked, candidates)
  if (cursor === undefined) return []
  const isPermitted = entryFilter(authority, asked, asked.selection, cursor, counts)
  return candidates.from(cursor?.position ?? 0, isPermitted)
}
