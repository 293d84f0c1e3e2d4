/** The parts of the patient's first screen that load after the others. */
import type { ComponentChildren, JSX } from 'preact'
import { useState } from 'preact/hooks'
import type { Sharing } from 'stele/portal'
import { useFeed } from '../activity/feed.ts'
import { EntryRows, FeedState } from '../activity/rows.tsx'
import { NewDocumentsCard } from '../sharing/new-documents.tsx'
import { text } from '../text/home-cards.ts'
import { Button } from '../ui/button.tsx'
import { formatMoment } from '../ui/format.ts'
import { useLoad, type Load } from '../ui/load.tsx'
import { Card, Note } from '../ui/page.tsx'
import { Loading } from '../ui/states.tsx'
import { Attention } from './attention.tsx'

export { ConsentRule } from '../sharing/consent-rule.tsx'
export { Suggestions } from './attention.tsx'

const RECENT = 3

export function Overview({ sharing }: { readonly sharing: Load<Sharing> }): JSX.Element {
  return (
    <>
      <Attention />
      <ChartCards>
        <NewDocumentsCard load={sharing} />
      </ChartCards>
      <Recent />
    </>
  )
}

/** The cards that read her chart need the summary's code, which is large. */
function ChartCards({ children }: { readonly children: ComponentChildren }): JSX.Element {
  const { value, error } = useLoad(() => import('./chart-cards.tsx'), [])
  // A new key loads the labels again with the news, and opens only the records that have changed.
  const [round, setRound] = useState(0)
  if (value)
    return (
      <value.ChartCards key={round} onUpdate={() => setRound(round + 1)}>
        {children}
      </value.ChartCards>
    )
  if (error === undefined) return <Loading />
  return (
    <>
      <Note tone="warning">{text.healthUnread}</Note>
      {children}
    </>
  )
}

function Recent(): JSX.Element {
  const feed = useFeed(false)
  return (
    <Card title={text.recent}>
      <FeedState feed={feed}>
        <EntryRows hidesReasons entries={feed.entries.slice(0, RECENT)} format={formatMoment} />
        <Button kind="quiet" to="/activity">
          {text.seeActivity}
        </Button>
      </FeedState>
    </Card>
  )
}
