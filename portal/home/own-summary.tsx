/** The patient's summary on Home. */
import type { JSX } from 'preact'
import { useNetwork, useSession } from '../app/session.ts'
import { Gaps, type ShownChart } from '../chart/gaps.tsx'
import { useReading } from '../chart/reading.ts'
import { SummaryView } from '../chart/summary-view.tsx'
import { useClosed } from '../records/closed.ts'
import { homeChart, useFirstPart } from '../records/own-chart.ts'
import { text as homeText } from '../text/home.ts'
import { text } from '../text/summary.ts'
import { useLoad } from '../ui/load.tsx'
import { Note } from '../ui/page.tsx'
import { Loading } from '../ui/states.tsx'

export function OwnSummary(): JSX.Element {
  const network = useNetwork()
  const session = useSession()
  const { value, error } = useLoad(() => homeChart(network, session), [session])
  const part = useFirstPart(session)
  if (error !== undefined) return <Note tone="warning">{homeText.healthUnread}</Note>
  const chart = value ?? part
  return chart ? <Shown chart={chart} /> : <Loading />
}

function Shown({ chart }: { readonly chart: ShownChart }): JSX.Element {
  const { summary, lacksUnits } = useReading(useNetwork(), chart)
  const closed = useClosed(chart)
  return (
    <>
      <Gaps chart={chart} />
      {lacksUnits && <Note tone="warning">{text.noUnits}</Note>}
      <SummaryView everyday summary={summary} chart={{ ...chart, closed }} />
    </>
  )
}
