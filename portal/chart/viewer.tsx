/** The page of a chart, for a patient or a clinician: its tabs, the sources of a line, or one record. */
import type { ComponentChildren, JSX } from 'preact'
import { useContext, useEffect, useMemo, useRef } from 'preact/hooks'
import type { Item, Line } from 'stele/summary'
import { useNetwork } from '../app/session.ts'
import { text } from '../text/chart/chart.ts'
import { text as summaryText } from '../text/chart/summary.ts'
import { Button } from '../ui/button.tsx'
import { download } from '../ui/download.ts'
import { Note, Page } from '../ui/page.tsx'
import { Problem } from '../ui/states.tsx'
import { chosenItems, placeOfLine, type Choice } from './choice.ts'
import { Gaps, type ShownChart } from './gaps.tsx'
import { History } from './history.tsx'
import { useWhenWhole, useWholeLoading, WholeContext } from './loading.ts'
import { hasHistory, partLike } from './parts.ts'
import { PatientHeading } from './patient-heading.tsx'
import { usePlace, type PlaceKeeper } from './place.ts'
import { momentWords, printPage, zoneWords } from './printing.ts'
import { Progress } from './progress.tsx'
import { useReading, type ScreenReading } from './reading.ts'
import { RecordView } from './record.tsx'
import { WholeStatus } from './rest.tsx'
import { Tabs } from './tabs.tsx'
import './chart.css'

interface Props {
  readonly title: string
  readonly tabTitle: string
  readonly lead?: string
  readonly back?: string
  readonly chart: ShownChart
  /** Headings for a patient or a relative. */
  readonly everyday?: boolean
  readonly actions?: ComponentChildren
  /** Shown above the tabs, and above each record. */
  readonly notices?: ComponentChildren
  /** Shown above the tabs only. */
  readonly children?: ComponentChildren
  /** Shown above the tabs only, after `children`. It may list records that open like the tabs' own. */
  readonly above?: (reading: ScreenReading, onOpen: (item: Item) => void) => ComponentChildren
  /** Whose chart it is, if its records do not say. */
  readonly owner?: string
  readonly recordActions?: (item: Item) => ComponentChildren
  readonly placeKeeper?: PlaceKeeper
  /** The key of a record to show in place of the tabs. Back then leaves the chart. */
  readonly firstRecord?: string | undefined
}

const buttons = (): HTMLElement[] => [
  ...document.querySelectorAll<HTMLElement>(':is(.chart-news, .chart-tab) button'),
]

export function ChartViewer(props: Props): JSX.Element {
  return (
    <WholeContext.Provider value={useWholeLoading(props.chart)}>
      <Screen {...props} />
    </WholeContext.Provider>
  )
}

function Screen(props: Props): JSX.Element {
  const { title, tabTitle, lead, back, chart, notices, children, everyday } = props
  const reading = useReading(useNetwork(), chart)
  const position = usePlace(reading, props.placeKeeper)
  const { view, setView } = position
  const { firstRecord } = props
  const first = useMemo<Choice | undefined>(
    () => (firstRecord === undefined ? undefined : { keys: new Set([firstRecord]) }),
    [firstRecord],
  )
  const choice = position.choice ?? first
  const whole = useContext(WholeContext)!
  const printWhole = useWhenWhole(chart, whole, printPage)
  const chosen = useMemo(() => (choice ? chosenItems(reading, choice) : []), [reading, choice])
  const [item] = chosen
  const cameFrom = useRef(-1)
  useEffect(() => {
    if (item === undefined) buttons()[cameFrom.current]?.focus()
  }, [item === undefined])

  function open(items: readonly Item[], growth: Omit<Choice, 'keys'> = {}): void {
    if (item === undefined) cameFrom.current = buttons().findIndex((one) => one.matches(':focus'))
    position.open({ keys: new Set(items.map(({ key }) => key)), ...growth })
  }
  function openLine(line: Pick<Line, 'records'>): void {
    const ids = new Set(line.records.map(({ record }) => record))
    const items = reading.items().filter(({ record }) => ids.has(record))
    const place = chart.rest && items.some(hasHistory) && placeOfLine(reading.summary, line)
    open(items, place ? { line: place } : {})
  }
  const mayGrow = choice?.line !== undefined || choice?.visit !== undefined
  const isList = chosen.length > 1 || (item !== undefined && mayGrow)
  // The summary and a single record are complete without the rest of the chart.
  const printsAll = item === undefined ? view.tab !== 'summary' : isList && mayGrow
  const heading = chart.resources.length > 0 && (
    <PatientHeading summary={reading.summary} fallback={props.owner} isLoading={chart.isLoading} />
  )
  const print = heading && (
    <Button
      icon="print"
      busy={chart.isLoading === true}
      onClick={printsAll ? printWhole : printPage}
    >
      {summaryText.print}
    </Button>
  )
  const cautions = (
    <>
      {notices}
      {chart.isLoading && <Progress label={summaryText.loadingRest} count={chart.readCount} />}
      <WholeStatus whole={whole} />
      {reading.lacksUnits && <Note tone="warning">{summaryText.noUnits}</Note>}
    </>
  )

  if (chart.error !== undefined) {
    return (
      <Page {...{ title, tabTitle }} actions={props.actions} {...(back !== undefined && { back })}>
        <Problem error={chart.error} />
      </Page>
    )
  }
  if (isList) {
    return (
      <Page key="sources" title={summaryText.sources} actions={print} back={() => history.back()}>
        {heading}
        {cautions}
        <Gaps chart={chart} />
        <History
          {...{ chart, reading }}
          choice={choice!}
          items={chosen}
          onOpen={(next) => open([next])}
        />
      </Page>
    )
  }
  if (item !== undefined) {
    const { key, type, json, resource } = item
    // A patient opens a message for its text, and knows whose chart it is.
    const leadsWithText = everyday === true && item.kind === 'messages'
    return (
      <Page
        key={key}
        title={item.title}
        tabTitle={text.record}
        lead={type}
        actions={print}
        back={() => history.back()}
      >
        {!leadsWithText && heading}
        {cautions}
        <Gaps chart={chart} />
        <RecordView {...{ item, chart, reading }} onOpen={(next) => open([next])} />
        {leadsWithText && heading}
        <div class="actions">
          {json && (
            <Button icon="download" onClick={() => download('record.json', resource.bytes!)}>
              {text.downloadRecord}
            </Button>
          )}
          {props.recordActions?.(item)}
        </div>
      </Page>
    )
  }
  const actions = (
    <>
      {print}
      {props.actions}
    </>
  )
  return (
    <div class="chart-page">
      <Page wide {...{ title, tabTitle, lead, actions }} {...(back !== undefined && { back })}>
        {heading}
        {cautions}
        {children}
        <Gaps chart={chart} />
        {props.above?.(reading, (next) => open([next]))}
        <Tabs
          {...{ chart, reading, view, everyday }}
          onView={setView}
          onOpen={open}
          onVisit={(items) => open(items, chart.rest && { visit: partLike(items.slice(0, 1)) })}
          onLine={openLine}
        />
        <p class="muted">
          {text.loadedAt(momentWords(chart.loadedMs))}. {zoneWords()}
        </p>
      </Page>
    </div>
  )
}
