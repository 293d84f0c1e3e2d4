/** Lays results out as a laboratory does: panels, with tests as rows and dates as columns. */
import { hasFlag } from '../../clinical/facts.ts'
import { compare, joined } from '../../clinical/json.ts'
import { coveredRecords } from '../../clinical/summary/cultures.ts'
import { ResultTree } from '../../clinical/summary/family.ts'
import { findIsolates } from '../../clinical/summary/isolates.ts'
import {
  hasValidValue,
  measureInUnitOf,
  describeRange,
  valueAs,
} from '../../clinical/summary/results.ts'
import { isResultLine, groupByTest, type Group, type Row } from '../../clinical/summary/rows.ts'
import { quantityOf, type Convert } from '../../clinical/units/quantities.ts'
import { numberWords, unitWords } from '../../clinical/values.ts'
import { text } from '../../clinical/words/words.ts'
import type { Item } from './items.ts'

export interface PanelCell {
  readonly item: Item
  /** A bare number in the row's unit, or else the whole value. */
  readonly text: string
  readonly isAbnormal: boolean
}

export interface PanelRow extends Pick<Row['labels'], 'name' | 'plainName' | 'about'> {
  /** The `row` of its trends. */
  readonly key: string
  /** That of the newest result, as is `range`. */
  readonly unit: string
  readonly range: string
  /** By the panel's dates. */
  readonly cells: ReadonlyMap<string, readonly PanelCell[]>
}

export interface Panel {
  readonly name: string
  readonly group: Group
  /** As written, newest first. */
  readonly dates: readonly string[]
  readonly rows: readonly PanelRow[]
}

/** The patient's own Observations that hold, by test. Cultures are no series, and are left out. */
export function seriesOf(items: readonly Item[]): Row<Item>[] {
  const results = items.filter(({ kind }) => kind === 'results' || kind === 'vitals')
  results.sort((a, b) => compare(b.ms, a.ms))
  const family = new ResultTree(
    results,
    (from, reference) => (from as Item).resolve(reference)?.json,
  )
  const grown = new Set(
    findIsolates(results, family).flatMap((each) => coveredRecords(each, family)),
  )
  const own = results
    .filter((each) => each.json!['resourceType'] === 'Observation' && !grown.has(each))
    .filter((each) => hasValidValue(each) && !hasFlag(each, 'other-subject', 'modified'))
  return groupByTest(own.filter(isResultLine), family)
}

function panelRow({ key, labels, all }: Row<Item>, convert?: Convert): PanelRow {
  const lead = all[0]!
  const cells = all.map((item) => {
    const measure = item.json!['component'] ? null : measureInUnitOf(item, lead, convert)
    const bare = measure && joined([measure.comparator, numberWords(measure.value)])
    return {
      item,
      text: bare ?? valueAs(item, lead, convert),
      isAbnormal: hasFlag(item, 'abnormal'),
    }
  })
  const unit = unitWords(quantityOf(lead.json!))
  return {
    key,
    ...labels,
    unit,
    range: describeRange(lead),
    cells: Map.groupBy(cells, ({ item }) => item.date),
  }
}

/** In the usual order of a report. Tests that Stele does not know come last in their group's panel. */
export function panelsOf(items: readonly Item[], convert?: Convert): Panel[] {
  const placeOf = ({ test }: Row): number => test?.position ?? Infinity
  const series = seriesOf(items).sort(
    (a, b) => compare(placeOf(a), placeOf(b)) || compare(a.labels.name, b.labels.name),
  )
  const panels = Map.groupBy(
    series,
    ({ labels }) => labels.panel ?? text.results.groups[labels.group],
  )
  return [...panels].map(([name, own]) => {
    const rows = own.map((each) => panelRow(each, convert))
    const moments = new Map(
      own.flatMap(({ all }) => all.map(({ date, ms }) => [date, ms] as const)),
    )
    const dates = [...moments.keys()].sort((a, b) => compare(moments.get(b), moments.get(a)))
    return { name, group: own[0]!.labels.group, dates, rows }
  })
}
