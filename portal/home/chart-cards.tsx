/** The cards of Home that read her chart: what is new, her appointments and messages, and her summary. */
import type { ComponentChildren, JSX } from 'preact'
import { useRef } from 'preact/hooks'
import { useOwnPageHeader } from '../activity/own-header.ts'
import { useNetwork, useSession, type Session } from '../app/session.ts'
import { Gaps, type ShownChart } from '../chart/gaps.tsx'
import { useShown } from '../chart/held-chart.ts'
import '../chart/language.ts'
import { useReading, type ScreenReading } from '../chart/reading.ts'
import { homeChart, useFirstPart } from '../records/own-chart.ts'
import { text as common } from '../text/common.ts'
import { text } from '../text/home-cards.ts'
import { Button } from '../ui/button.tsx'
import { useLoad, type Load } from '../ui/load.tsx'
import { Card, Note } from '../ui/page.tsx'
import { Loading } from '../ui/states.tsx'
import { FreshnessNote, useFreshness } from './changes.tsx'
import { useHiding, type Hiding } from './hidden.ts'
import { NewsCard } from './news-card.tsx'
import { loadOwnNews, type OwnNews } from './own-news.ts'
import { OwnSummary } from './own-summary.tsx'
import { loadPlans, PlanCards } from './plans.tsx'
import { choosePlans } from './choose-plans.ts'

const NO_CHART: ShownChart = { resources: [], missing: [], failed: [], loadedMs: 0 }
const NO_NEWS: ReadonlySet<string> = new Set()

interface Loads {
  readonly chart: ShownChart
  readonly news: Load<OwnNews | null | undefined>
  readonly plans: Load<boolean | undefined>
}

interface Checked extends Loads {
  readonly hiding: Hiding
}

/**
 * Returns the last state whose records' levels have been asked for. So a record that has just loaded
 * does not first show as a sensitive one.
 */
function useChecked(session: Session, loads: Loads | undefined): Checked | undefined {
  const hiding = useHiding(session, loads?.chart.resources)
  const last = useRef<Checked | undefined>(undefined)
  if (loads === undefined) last.current = undefined
  else if (hiding !== undefined) last.current = { ...loads, hiding }
  return last.current
}

/** `children` stand above the summary, and do not wait for the chart. */
export function ChartCards(props: {
  readonly children: ComponentChildren
  /** Asks for the cards to be loaded afresh. */
  readonly onUpdate: () => void
}): JSX.Element {
  const { children, onUpdate } = props
  const network = useNetwork()
  const session = useSession()
  useOwnPageHeader()
  const { value: held, error } = useLoad(() => homeChart(network, session), [session])
  const news = useLoad(
    async (signal) => held && loadOwnNews(network, session, held, signal),
    [held],
  )
  const plans = useLoad(async (signal) => held && loadPlans(held, signal).then(() => true), [held])
  const part = useFirstPart(session)
  const shown = useShown(held) ?? part
  const checked = useChecked(session, shown && { chart: shown, news, plans })
  const isReady = checked !== undefined && error === undefined
  const chart = isReady ? checked.chart : NO_CHART
  const reading = useReading(network, chart)
  return (
    <>
      {isReady && <Gaps chart={chart} />}
      {isReady && checked.hiding.hasFailed && <Note>{text.labelsUnread}</Note>}
      {isReady && !chart.isLoading && <Arrivals {...checked} {...{ reading, onUpdate }} />}
      {children}
      <Card title={text.health}>
        {error !== undefined && <Note tone="warning">{text.healthUnread}</Note>}
        {isReady ? (
          <OwnSummary {...{ chart, reading }} hiding={checked.hiding} />
        ) : (
          error === undefined && <Loading />
        )}
        <Button kind="quiet" to="/records">
          {text.seeRecords}
        </Button>
      </Card>
    </>
  )
}

function Arrivals(
  props: Checked & { readonly reading: ScreenReading; readonly onUpdate: () => void },
): JSX.Element {
  const { reading, hiding, news, plans } = props
  const freshness = useFreshness(news.value)
  const isCurrent = freshness === 'current'
  const records = news.value?.records ?? NO_NEWS
  const hasPlans = (plans.value ?? plans.error) !== undefined
  const chosen = choosePlans(reading.items(), records, { nowMs: Date.now(), isLoading: !hasPlans })
  const hasNews = news.value !== undefined || news.error !== undefined
  const shownBelow = [...chosen.appointments, ...chosen.messages]
  return (
    <>
      <FreshnessNote freshness={freshness} onUpdate={props.onUpdate} />
      {news.value && <NewsCard news={news.value} {...{ reading, hiding, shownBelow, isCurrent }} />}
      <Failure load={news} words={text.newsUnchecked} />
      {(!hasPlans || !hasNews) && <Loading label={text.checkingNews} />}
      <Failure load={plans} words={text.plansUnread} />
      <PlanCards plans={chosen} news={records} hiding={hiding} />
    </>
  )
}

function Failure(props: {
  readonly load: Load<unknown>
  readonly words: string
}): JSX.Element | null {
  if (props.load.error === undefined) return null
  return (
    <Note tone="warning">
      <p>{props.words}</p>
      <Button onClick={props.load.reload}>{common.retry}</Button>
    </Note>
  )
}
