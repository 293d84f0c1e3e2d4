/** The page of a chart, for a patient or a clinician: its tabs, the sources of a line, or one record. */
import type { ComponentChildren, JSX } from 'preact'
import { useEffect, useMemo, useRef, useState } from 'preact/hooks'
import type { Item, Line } from 'stele/summary'
import { useNetwork } from '../app/session.ts'
import { text } from '../text/chart/chart.ts'
import { text as summaryText } from '../text/chart/summary.ts'
import { Button } from '../ui/button.tsx'
import { download } from '../ui/download.ts'
import { Note, Page } from '../ui/page.tsx'
import { Loading } from '../ui/states.tsx'
import { NO_FILTER } from './filter.ts'
import { Gaps, type ShownChart } from './gaps.tsx'
import { RecordList } from './groups.tsx'
import { OverTime } from './over-time.tsx'
import { PatientHeading } from './patient-heading.tsx'
import { momentWords, printPage, zoneWords } from './printing.ts'
import { useReading } from './reading.ts'
import { RecordView } from './record.tsx'
import { useSteps } from './steps.ts'
import { Tabs, type View } from './tabs.tsx'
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
  /** Whose chart it is, if its records do not say. */
  readonly owner?: string
  readonly recordActions?: (item: Item) => ComponentChildren
}

const buttons = (): HTMLElement[] => [
  ...document.querySelectorAll<HTMLElement>('.chart-tab button'),
]

export function ChartViewer(props: Props): JSX.Element {
  const { title, tabTitle, lead, back, chart, notices, children, everyday } = props
  const reading = useReading(useNetwork(), chart)
  const [view, setView] = useState<View>({ tab: 'summary', filter: NO_FILTER, shown: {} })
  // Only keys are kept, so that a record which leaves the chart also leaves the screen and memory.
  const steps = useSteps<ReadonlySet<string>>()
  const chosen = useMemo(() => {
    const keys = steps.current
    return keys ? reading.items().filter(({ key }) => keys.has(key)) : []
  }, [reading, steps.current])
  const [item] = chosen
  const cameFrom = useRef(-1)
  useEffect(() => {
    if (item === undefined) buttons()[cameFrom.current]?.focus()
  }, [item === undefined])

  function open(items: readonly Item[]): void {
    if (item === undefined) cameFrom.current = buttons().findIndex((one) => one.matches(':focus'))
    steps.push(new Set(items.map(({ key }) => key)))
  }
  function openLine({ records }: Pick<Line, 'records'>): void {
    const ids = new Set(records.map(({ record }) => record))
    open(reading.items().filter(({ record }) => ids.has(record)))
  }
  const heading = chart.resources.length > 0 && (
    <PatientHeading summary={reading.summary} fallback={props.owner} isLoading={chart.isLoading} />
  )
  const print = heading && (
    <Button icon="print" busy={chart.isLoading === true} onClick={printPage}>
      {summaryText.print}
    </Button>
  )
  const cautions = (
    <>
      {notices}
      {chart.isLoading && <Loading label={summaryText.loadingRest} />}
      {reading.lacksUnits && <Note tone="warning">{summaryText.noUnits}</Note>}
    </>
  )

  if (chosen.length > 1) {
    const isDrawn = ({ key }: Item): boolean => steps.current!.has(key)
    return (
      <Page key="sources" title={summaryText.sources} actions={print} back={() => history.back()}>
        {heading}
        {cautions}
        <Gaps chart={chart} />
        <OverTime trends={reading.trends().filter(({ items }) => items.some(isDrawn))} />
        <RecordList items={chosen} onOpen={(next) => open([next])} />
      </Page>
    )
  }
  if (item !== undefined) {
    const { key, type, json, resource } = item
    return (
      <Page
        key={key}
        title={item.title}
        tabTitle={text.record}
        lead={type}
        actions={print}
        back={() => history.back()}
      >
        {heading}
        {cautions}
        <Gaps chart={chart} />
        <RecordView item={item} reading={reading} onOpen={(next) => open([next])} />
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
        <Tabs
          {...{ chart, reading, view, everyday }}
          onView={setView}
          onOpen={open}
          onLine={openLine}
        />
        <p class="muted">
          {text.loadedAt(momentWords(chart.loadedMs))}. {zoneWords()}
        </p>
      </Page>
    </div>
  )
}
