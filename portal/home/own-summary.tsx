/** The patient's short summary on Home. */
import type { JSX } from 'preact'
import { useMemo, useState } from 'preact/hooks'
import { toHex } from 'stele'
import type { ShownChart } from '../chart/gaps.tsx'
import { Progress } from '../chart/progress.tsx'
import type { ScreenReading } from '../chart/reading.ts'
import { text } from '../text/chart/summary.ts'
import { text as cardText } from '../text/home-cards.ts'
import { Button } from '../ui/button.tsx'
import { Note } from '../ui/page.tsx'
import type { Hiding } from './hidden.ts'
import { hasHiddenLines, shortenSummary } from './short-summary.ts'

export function OwnSummary(props: {
  readonly chart: ShownChart
  readonly reading: ScreenReading
  readonly hiding: Hiding
}): JSX.Element {
  const { chart, reading, hiding } = props
  const { summary, lacksUnits } = reading
  const [showsAll, setShowsAll] = useState(false)
  const hidden = useMemo(
    () => new Set(chart.resources.filter(hiding.isHidden).map(({ record }) => toHex(record))),
    [chart.resources, hiding],
  )
  const hasHidden = hasHiddenLines(summary, hidden)
  return (
    <>
      {lacksUnits && <Note tone="warning">{text.noUnits}</Note>}
      {chart.isLoading && <Progress label={text.loadingRest} count={chart.readCount} />}
      {summary.conflicts.length > 0 && <Note tone="warning">{text.hasConflicts}</Note>}
      <div class="stack tight">
        {shortenSummary(summary, chart.isLoading, showsAll ? undefined : hidden).map(
          ([heading, words]) => (
            <p key={heading}>
              <b>{heading}:</b> <bdi>{words}</bdi>
            </p>
          ),
        )}
        {hasHidden && !hiding.hasFailed && <p class="muted">{text.someClosed}</p>}
      </div>
      {hasHidden && (
        <Button icon={showsAll ? 'lock' : 'eye'} onClick={() => setShowsAll(!showsAll)}>
          {showsAll ? cardText.hideAgain : cardText.showHidden}
        </Button>
      )}
    </>
  )
}
