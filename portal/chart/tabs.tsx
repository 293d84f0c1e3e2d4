/** The parts of a chart: its summary, results, visits, documents, and all its records. */
import type { JSX } from 'preact'
import { useContext, useMemo } from 'preact/hooks'
import { chartBundle } from 'stele'
import type { Item, Kind, Line } from 'stele/summary'
import { useNoteSearch } from '../documents/search.ts'
import { text as chartText } from '../text/chart/chart.ts'
import { text } from '../text/chart/summary.ts'
import { Button } from '../ui/button.tsx'
import { download } from '../ui/download.ts'
import { Card, Note } from '../ui/page.tsx'
import { Empty } from '../ui/states.tsx'
import { withoutCitedFiles } from './files.ts'
import { applyFilter, isFiltering, type Filter } from './filter.ts'
import { Filters, KINDS } from './filters.tsx'
import type { ShownChart } from './gaps.tsx'
import { KindCard, PAGE_ROWS, type Paging } from './groups.tsx'
import { useWhenWhole, WholeContext } from './loading.ts'
import { completeSinceMs, isSince, TAB_PARTS } from './parts.ts'
import type { ScreenReading } from './reading.ts'
import { Earlier, NeedsWhole } from './rest.tsx'
import { ResultsTable } from './results-table.tsx'
import { Cultures, Reports, SummaryView } from './summary-view.tsx'
import { Visits } from './visits.tsx'

/** What stays while a record is open. */
export interface View {
  readonly tab: keyof typeof text.tabs
  readonly filter: Filter
  readonly shown: Partial<Record<Kind, number>>
}

interface Props {
  readonly chart: ShownChart
  readonly reading: ScreenReading
  readonly view: View
  readonly everyday: boolean | undefined
  readonly onView: (view: View) => void
  readonly onOpen: (items: readonly Item[]) => void
  readonly onVisit: (items: readonly Item[]) => void
  readonly onLine: (line: Pick<Line, 'records'>) => void
}

const FIRST_ROWS = 5
/** What matters in an emergency is not put behind "Show more" so soon. */
const URGENT: readonly Kind[] = ['allergies', 'conditions', 'medicines']

const nothing = (title: string): JSX.Element => (
  <Card>
    <Empty icon="record" title={title} />
  </Card>
)

function pagingOf({ view, onView }: Props, kind: Kind, first = PAGE_ROWS): Paging {
  const shown = view.shown[kind] ?? first
  const onMore = (): void =>
    onView({ ...view, shown: { ...view.shown, [kind]: shown + PAGE_ROWS } })
  return { shown, onMore }
}

export function Tabs(props: Props): JSX.Element {
  const { chart, view, onView } = props
  if (chart.resources.length === 0 && !chart.isLoading && !chart.rest)
    return nothing(chartText.empty)
  // The summary of a few records would pass for that of the whole.
  const tabs = chart.isSelection ? [] : (Object.keys(text.tabs) as View['tab'][])
  const find = (words: string): void =>
    onView({ ...view, tab: 'all', filter: { ...view.filter, words } })
  return (
    <>
      <div class="chart-tabs no-print">
        <div role="group" aria-label={text.parts}>
          {tabs.map((tab) => (
            <button
              key={tab}
              type="button"
              aria-current={tab === view.tab}
              onClick={() => onView({ ...view, tab })}
            >
              {text.tabs[tab]}
            </button>
          ))}
        </div>
        <input
          type="search"
          autocomplete="off"
          aria-label={chartText.find}
          placeholder={chartText.find}
          value={view.tab === 'all' ? view.filter.words : ''}
          onInput={(event) => find(event.currentTarget.value)}
        />
      </div>
      <div class="chart-tab stack">
        {chart.isSelection ? <AllRecords {...props} /> : <Tab key={view.tab} {...props} />}
      </div>
    </>
  )
}

function Tab(props: Props): JSX.Element {
  const { chart, reading, view, everyday = false, onLine } = props
  const { summary } = reading
  const { tab } = view
  if (tab === 'summary') {
    const pastNote = <NeedsWhole chart={chart} words={text.pastNeedsWhole} />
    return (
      <>
        <NeedsWhole chart={chart} words={text.longChart} />
        <SummaryView {...{ summary, chart, everyday, pastNote }} onOpen={onLine} />
      </>
    )
  }
  if (chart.isLoading) return <Note>{text.partPending}</Note>
  if (tab === 'all') return <AllRecords {...props} />
  if (chart.isEmergencySummary) return nothing(text.withFullChart[tab])
  return tab === 'results' ? <Results {...props} /> : <OneKind {...props} kind={tab} />
}

function Results(props: Props): JSX.Element {
  const { chart, reading, everyday = false, onOpen, onLine } = props
  const { summary } = reading
  const { results, reports, cultures } = summary
  if (results.length + reports.length + cultures.length === 0) return nothing(text.none.results)
  const part = TAB_PARTS.results
  const sinceMs = completeSinceMs(chart, part)
  const tables = (group: string): JSX.Element[] =>
    reading
      .panels()
      .filter((panel) => panel.group === group)
      .map((panel) => (
        <ResultsTable
          key={panel.name}
          trends={reading.trends()}
          {...{ chart, sinceMs, panel, everyday, onOpen }}
        />
      ))
  return (
    <>
      <Earlier isWanted name={text.tabs.results} {...{ chart, part, sinceMs }} />
      {['vitals', 'laboratory'].map(tables)}
      <Reports {...{ summary, chart, everyday }} onOpen={onLine} />
      <Cultures {...{ summary, chart, everyday }} onOpen={onLine} />
      {['survey', 'other'].map(tables)}
    </>
  )
}

function OneKind(props: Props & { readonly kind: 'visits' | 'documents' }): JSX.Element {
  const { chart, reading, kind, onOpen, onVisit } = props
  const all = reading.items()
  const part = TAB_PARTS[kind]
  const sinceMs = completeSinceMs(chart, part)
  const isPartial = sinceMs > -Infinity
  const items = withoutCitedFiles(all).filter(
    (each) => each.kind === kind && isSince(sinceMs, each),
  )
  const paging = pagingOf(props, kind)
  function list(): JSX.Element | null {
    if (items.length === 0 && isPartial) return null
    if (items.length === 0) return nothing(kind === 'visits' ? text.noVisits : text.noDocuments)
    if (kind === 'documents')
      return <KindCard {...{ kind, items, isPartial, ...paging }} onOpen={(one) => onOpen([one])} />
    return <Visits {...{ items, all, ...paging }} isPartial={!!chart.rest} onOpen={onVisit} />
  }
  return (
    <>
      {list()}
      <Earlier isWanted name={text.tabs[kind]} {...{ chart, part, sinceMs }} />
    </>
  )
}

function AllRecords(props: Props): JSX.Element {
  const { chart, reading, view, onView, onOpen } = props
  const all = reading.items()
  const { filter } = view
  const items = useMemo(() => withoutCitedFiles(all), [all])
  const sinceMs = completeSinceMs(chart)
  const isPartial = sinceMs > -Infinity
  const needsWhole = isPartial && isFiltering(filter)
  const search = useNoteSearch(items, !isPartial && filter.words.trim() !== '')
  const matching = useMemo(
    () => (needsWhole ? [] : applyFilter(items, filter).filter((each) => isSince(sinceMs, each))),
    [items, sinceMs, filter, search],
  )
  const byKind = Map.groupBy(matching, ({ kind }) => kind)
  const unlisted = isPartial ? 0 : chart.resources.length - all.length
  const downloadAll = useWhenWhole(chart, useContext(WholeContext)!, () =>
    download('records.json', chartBundle(chart)),
  )
  return (
    <>
      <Filters
        {...{ items, filter }}
        matching={isPartial ? undefined : matching.length}
        onChange={(next) => onView({ ...view, filter: next })}
      />
      {isFiltering(filter) ? (
        <NeedsWhole isWanted={isPartial} chart={chart} words={text.findNeedsWhole} />
      ) : (
        <Earlier isWanted name={text.tabs.all} part={TAB_PARTS.all} {...{ chart, sinceMs }} />
      )}
      {search.notice && <Note>{search.notice}</Note>}
      {matching.length === 0 && !isPartial && !search.isReading && nothing(chartText.noMatch)}
      {KINDS.filter((kind) => byKind.has(kind)).map((kind) => (
        <KindCard
          key={kind}
          kind={kind}
          items={byKind.get(kind)!}
          isPartial={isPartial}
          {...pagingOf(
            props,
            kind,
            URGENT.includes(kind) || byKind.size === 1 ? PAGE_ROWS : FIRST_ROWS,
          )}
          onOpen={(item) => onOpen([item])}
        />
      ))}
      {unlisted > 0 && <p class="muted">{chartText.deviceRecords(unlisted)}</p>}
      <div class="actions">
        <Button icon="download" onClick={downloadAll}>
          {chartText.downloadAll}
        </Button>
        <p class="muted">{chartText.downloadHint}</p>
      </div>
    </>
  )
}
