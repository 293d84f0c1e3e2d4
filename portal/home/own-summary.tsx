/** The patient's short summary on Home. */
import type { JSX } from 'preact'
import { useOwnPageHeader } from '../activity/own-header.ts'
import { useNetwork, useSession } from '../app/session.ts'
import { Gaps, type ShownChart } from '../chart/gaps.tsx'
import { useShown } from '../chart/held-chart.ts'
import { Progress } from '../chart/progress.tsx'
import { useReading } from '../chart/reading.ts'
import '../chart/language.ts'
import { useClosed } from '../records/closed.ts'
import { homeChart, useFirstPart } from '../records/own-chart.ts'
import { text as homeText } from '../text/home.ts'
import { text } from '../text/chart/summary.ts'
import { useLoad } from '../ui/load.tsx'
import { Note } from '../ui/page.tsx'
import { Loading } from '../ui/states.tsx'
import { shortenSummary } from './short-summary.ts'

export function OwnSummary(): JSX.Element {
  const network = useNetwork()
  const session = useSession()
  const { value, error } = useLoad(() => homeChart(network, session), [session])
  useOwnPageHeader()
  const part = useFirstPart(session)
  const chart = useShown(value) ?? part
  if (error !== undefined) return <Note tone="warning">{homeText.healthUnread}</Note>
  return chart ? <Shown chart={chart} /> : <Loading />
}

function Shown({ chart }: { readonly chart: ShownChart }): JSX.Element {
  const { summary, lacksUnits } = useReading(useNetwork(), chart)
  const closed = useClosed(chart)
  return (
    <>
      <Gaps chart={chart} />
      {lacksUnits && <Note tone="warning">{text.noUnits}</Note>}
      {chart.isLoading && <Progress label={text.loadingRest} count={chart.readCount} />}
      {summary.conflicts.length > 0 && <Note tone="warning">{text.hasConflicts}</Note>}
      <div class="stack tight">
        {shortenSummary(summary, chart.isLoading).map(([heading, words]) => (
          <p key={heading}>
            <b>{heading}:</b> <bdi>{words}</bdi>
          </p>
        ))}
        {closed === 'later' && <p class="muted">{text.maybeClosed}</p>}
        {closed === 'unknown' && <p class="muted">{text.closedUnknown}</p>}
        {typeof closed === 'object' && closed.size > 0 && <p class="muted">{text.someClosed}</p>}
      </div>
    </>
  )
}
