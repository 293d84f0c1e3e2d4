/** The page of a chart, for a patient or a clinician: its lists, or one record. */
import type { ComponentChildren, JSX } from 'preact'
import { Fragment } from 'preact'
import { useEffect, useMemo, useRef, useState } from 'preact/hooks'
import { chartBundle } from 'stele'
import { isDeviceData, itemsOf, trendsOf, type Item, type Kind } from 'stele/summary'
import { useNetwork } from '../app/session.ts'
import { text } from '../text/chart.ts'
import { Button } from '../ui/button.tsx'
import { download } from '../ui/download.ts'
import { formatMoment } from '../ui/format.ts'
import { Card, Page } from '../ui/page.tsx'
import { Empty } from '../ui/states.tsx'
import { applyFilter, NO_FILTER } from './filter.ts'
import { Filters, KINDS } from './filters.tsx'
import { Gaps, type ShownChart } from './gaps.tsx'
import { KindCard, rowId } from './groups.tsx'
import { OverTime } from './over-time.tsx'
import { RecordView } from './record.tsx'
import { withPlaceNames } from './sources.ts'
import { useSteps } from './steps.ts'
import './chart.css'

interface Props {
  readonly title: string
  readonly tabTitle: string
  readonly lead?: string
  readonly back?: string
  readonly chart: ShownChart
  readonly actions?: ComponentChildren
  /** Shown above the lists, and above each record. */
  readonly notices?: ComponentChildren
  /** Shown above the lists only. */
  readonly children?: ComponentChildren
  /** Whose chart it is, for the page of a record. */
  readonly owner?: string
  readonly recordActions?: (item: Item) => ComponentChildren
}

const ROWS = { first: 5, page: 25 } as const
/** What matters in an emergency is not put behind "Show more" so soon. */
const URGENT: readonly Kind[] = ['allergies', 'conditions', 'medicines']

export function ChartViewer(props: Props): JSX.Element {
  const { title, tabTitle, lead, back, chart, actions, notices, children } = props
  const network = useNetwork()
  const items = useMemo(
    () => itemsOf(withPlaceNames(network, chart.resources)).filter((each) => !isDeviceData(each)),
    [chart.resources],
  )
  const [filter, setFilter] = useState(NO_FILTER)
  const [shown, setShown] = useState<Partial<Record<Kind, number>>>({})
  const matching = useMemo(() => applyFilter(items, filter), [items, filter])
  // Only keys are kept, so that a record which leaves the chart also leaves the screen and memory.
  const steps = useSteps<string>()
  const item = items.find(({ key }) => key === steps.current)
  const drawn = item ? items : matching
  const trends = useMemo(() => trendsOf(drawn), [drawn])
  const cameFrom = useRef<string>(undefined)
  useEffect(() => {
    if (item !== undefined || cameFrom.current === undefined) return
    document.getElementById(cameFrom.current)?.closest('button')?.focus()
  }, [item === undefined])

  if (item !== undefined) {
    const { key, type, json, resource } = item
    return (
      <Page
        key={key}
        title={item.title}
        tabTitle={text.record}
        lead={props.owner ? `${type} · ${props.owner}` : type}
        back={() => history.back()}
      >
        {notices}
        <RecordView item={item} trends={trends} onOpen={(next) => steps.push(next.key)} />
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

  const open = (next: Item): void => {
    cameFrom.current = rowId(next)
    steps.push(next.key)
  }
  const byKind = Map.groupBy(matching, ({ kind }) => kind)
  const unlisted = chart.resources.length - items.length
  return (
    <Page {...{ title, tabTitle, lead, actions }} {...(back !== undefined && { back })}>
      {notices}
      {children}
      <Gaps chart={chart} />
      {items.length > 0 && (
        <Filters items={items} matching={matching.length} filter={filter} onChange={setFilter} />
      )}
      {matching.length === 0 && (
        <Card>
          <Empty icon="record" title={items.length === 0 ? text.empty : text.noMatch} />
        </Card>
      )}
      {KINDS.map((kind) => {
        const isLong = URGENT.includes(kind) || byKind.size === 1
        const rows = shown[kind] ?? (isLong ? ROWS.page : ROWS.first)
        return (
          <Fragment key={kind}>
            {kind === 'results' && <OverTime trends={trends} />}
            {byKind.has(kind) && (
              <KindCard
                kind={kind}
                items={byKind.get(kind)!}
                shown={rows}
                onMore={() => setShown({ ...shown, [kind]: rows + ROWS.page })}
                onOpen={open}
              />
            )}
          </Fragment>
        )
      })}
      {unlisted > 0 && <p class="muted">{text.deviceRecords(unlisted)}</p>}
      {chart.resources.length > 0 && (
        <div class="actions">
          <Button icon="download" onClick={() => download('records.json', chartBundle(chart))}>
            {text.downloadAll}
          </Button>
          <p class="muted">{text.downloadHint}</p>
        </div>
      )}
      <p class="muted">{text.loadedAt(formatMoment(chart.loadedMs))}</p>
    </Page>
  )
}
