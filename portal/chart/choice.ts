/**
 * What the reader has opened from a tab. It has only ids, so that a record which leaves the chart
 * also leaves the screen and memory, and one that loads later joins its line or visit.
 */
import type { ChartPart, Item, Line, Summary } from 'stele/summary'
import type { ScreenReading } from './reading.ts'
import { visitOf } from './visits.tsx'

type List = Exclude<keyof Summary, 'patient'>

export interface Choice {
  readonly keys: ReadonlySet<string>
  /** The line of a test or a drug, if the chart was not whole when it was opened. */
  readonly line?: { readonly list: List; readonly at: number }
  /** Names a visit's records, if the chart was not whole when it was opened. */
  readonly visit?: ChartPart
}

/**
 * Finds the place of a line that may gain records. Reports and cultures have all theirs already.
 * The screen may show a copy of a line, which has the same `records`.
 */
export function placeOfLine(summary: Summary, { records }: Pick<Line, 'records'>): Choice['line'] {
  const { patient: _patient, reports: _reports, cultures: _cultures, ...lists } = summary
  for (const [list, lines] of Object.entries(lists) as [List, readonly Line[]][]) {
    const at = lines.findIndex((line) => line.records === records)
    if (at >= 0) return { list, at }
  }
  return undefined
}

/** Lists the chosen records, with those of the same line or visit that have loaded since. */
export function chosenItems(reading: ScreenReading, { keys, line, visit }: Choice): Item[] {
  const all = reading.items()
  if (visit) return all.filter((item) => keys.has(item.key) || keys.has(visitOf(item)?.key ?? ''))
  const chosen = all.filter(({ key }) => keys.has(key))
  if (line === undefined) return chosen
  const ids = new Set(chosen.map(({ record }) => record))
  const lines: readonly Line[] = reading.summary[line.list]
  // Past lines move as more of them load, and so does any line when a consent ends.
  const same = [lines[line.at], ...lines].find((each) =>
    each?.records.some(({ record }) => ids.has(record)),
  )
  for (const { record } of same?.records ?? []) ids.add(record)
  return all.filter(({ record }) => ids.has(record))
}
