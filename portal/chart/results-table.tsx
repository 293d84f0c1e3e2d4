/** One panel of tests, with its dates as columns, and a graph of any row. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { chartWords, joined } from 'stele/summary'
import type { Item, Panel, PanelCell, PanelRow, Trend } from 'stele/summary'
import { text as chartText } from '../text/chart/chart.ts'
import { text } from '../text/chart/summary.ts'
import { Flags } from './flags.tsx'
import type { ShownChart } from './gaps.tsx'
import { TestTrend } from './history.tsx'
import { whenOf } from './lines.tsx'
import { isSince } from './parts.ts'
import { usePrinting } from './printing.ts'

const COLUMNS = 5
const MORE_COLUMNS = 24

/** A row may join several laboratories' names, so clinicians get the common name too. */
const nameOf = ({ name, plainName }: PanelRow): string => plainName ?? name

const resultsOf = ({ cells }: PanelRow): Item[] =>
  [...cells.values()].flat().map(({ item }) => item)

/** Lists the dates that may be columns. At an earlier one, an empty cell could be a hole. */
function completeDates({ dates, rows }: Panel, sinceMs: number): readonly string[] {
  if (sinceMs === -Infinity) return dates
  const complete = rows.flatMap(resultsOf).filter((item) => isSince(sinceMs, item))
  const kept = new Set(complete.map(({ date }) => date))
  return dates.filter((date) => kept.has(date))
}

export function ResultsTable(props: {
  readonly chart: ShownChart
  /** The chart has every result from this time on, and each test's latest in any case. */
  readonly sinceMs: number
  readonly panel: Panel
  readonly trends: readonly Trend[]
  readonly everyday: boolean
  readonly onOpen: (items: readonly Item[]) => void
}): JSX.Element {
  const { chart, sinceMs, panel, trends, everyday, onOpen } = props
  const [columns, setColumns] = useState(COLUMNS)
  const [chosen, choose] = useState<string>()
  const isPrinting = usePrinting()
  const complete = completeDates(panel, sinceMs)
  const dates = complete.slice(0, columns)
  const older = complete.slice(columns)
  const graphsOf = ({ key }: PanelRow): Trend[] => trends.filter(({ row }) => row === key)
  const drawable = panel.rows.filter((row) => graphsOf(row).length > 0)
  const drawn =
    drawable.find(({ key }) => key === chosen) ??
    drawable.find(({ cells }) => cells.get(dates[0]!)?.some(({ isAbnormal }) => isAbnormal)) ??
    drawable[0]

  const value = ({ item, text: words, isAbnormal }: PanelCell): JSX.Element => (
    <button
      key={item.key}
      class={isAbnormal ? 'line warning' : 'line'}
      type="button"
      onClick={() => onOpen([item])}
    >
      <bdi class="record-value">{words}</bdi> <Flags item={item} />
    </button>
  )
  function heading(row: PanelRow): JSX.Element {
    const name = nameOf(row)
    const content = (
      <>
        <bdi class="line-name">{name}</bdi>
        <small>{joined([row.unit, row.range && chartWords.range(row.range)], '; ')}</small>
        {everyday && <small>{row.about}</small>}
      </>
    )
    if (!drawable.includes(row)) return <div class="line">{content}</div>
    return (
      <button
        class="line"
        type="button"
        title={chartText.chartOf(name)}
        aria-pressed={row === drawn}
        onClick={() => choose(row.key)}
      >
        {content}
      </button>
    )
  }
  function values({ cells }: PanelRow, shown: readonly string[]): JSX.Element | JSX.Element[] {
    if (shown.some((date) => cells.has(date)))
      return shown.map((date) => <td key={date}>{cells.get(date)?.map(value)}</td>)
    // An empty row would read as a test that was never done.
    const last = panel.dates.find((date) => cells.has(date)) ?? ''
    const dated = (cell: PanelCell): JSX.Element =>
      value({ ...cell, text: text.lastOn(whenOf(last), cell.text) })
    return <td colSpan={shown.length || 1}>{cells.get(last)?.map(dated)}</td>
  }
  const table = (shown: readonly string[], rows: readonly PanelRow[]): JSX.Element => (
    <div class="results-table">
      <table aria-label={panel.name}>
        <thead>
          <tr>
            <th scope="col">{text.test}</th>
            {shown.length === 0 && <th scope="col">{text.clinical.results}</th>}
            {shown.map((date) => (
              <th key={date} scope="col">
                {whenOf(date)}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map((row) => (
            <tr key={row.key}>
              <th scope="row">{heading(row)}</th>
              {values(row, shown)}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  )
  /** Paper does not scroll, so earlier dates continue in further tables. */
  function printedTables(): JSX.Element[] {
    const parts = Map.groupBy(panel.dates, (_, at) => Math.floor(at / COLUMNS))
    return [...parts.values()].map((shown) => {
      const rows = panel.rows.filter(({ cells }) => shown.some((date) => cells.has(date)))
      return table(shown, rows)
    })
  }
  return (
    <div class="results-panel">
      <section class="panel">
        <header>
          <h2>{panel.name}</h2>
        </header>
        {isPrinting && sinceMs === -Infinity ? printedTables() : table(dates, panel.rows)}
        {!isPrinting && older.length > 0 && (
          <button
            class="line line-more"
            type="button"
            onClick={() => setColumns(columns + MORE_COLUMNS)}
          >
            {sinceMs === -Infinity ? text.earlier(older.length) : text.someEarlier}
          </button>
        )}
      </section>
      {drawn && (
        <TestTrend
          key={drawn.key}
          chart={chart}
          items={resultsOf(drawn)}
          isWanted={drawn.key === chosen}
          title={chartText.chartOf(nameOf(drawn))}
          trends={graphsOf(drawn)}
        />
      )}
    </div>
  )
}
