/** Who read what, when and why, by day and from all the patient's hospitals. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { usePrinting } from '../chart/printing.ts'
import { LinkOpenings } from '../health-links/links.tsx'
import { text } from '../text/activity.ts'
import { Button } from '../ui/button.tsx'
import { Check } from '../ui/form.tsx'
import { formatDate, formatDay, formatTime } from '../ui/format.ts'
import { Card, Page } from '../ui/page.tsx'
import { AccountHistory } from './account-history.tsx'
import { useFeed } from './feed.ts'
import { MergeHistory } from './merge-history.tsx'
import { useOwnPageHeader } from './own-header.ts'
import { EntryRows, FeedState } from './rows.tsx'
import type { Entry } from './trail.ts'
import { useSession } from '../app/session.ts'
import { PaperHistory } from './paper-history.tsx'

/** Outlasts a visit to an entry. */
let lastChoice = false

export default function Activity(): JSX.Element {
  const [withOwn, setWithOwn] = useState(lastChoice)
  const { ward } = useSession()
  const feed = useFeed(withOwn)
  useOwnPageHeader()
  const format = usePrinting() ? formatDate : formatDay
  const dayOf = ({ decisions: [newest] }: Entry): string =>
    newest?.timeMs === undefined ? text.undated : format(newest.timeMs)
  const days = [...new Set(feed.entries.map(dayOf))]
  return (
    <Page title={text.title} lead={text.lead}>
      <Check
        label={text.showOwn}
        checked={withOwn}
        onChange={(isOn) => setWithOwn((lastChoice = isOn))}
      />
      <MergeHistory />
      {!ward && <LinkOpenings />}
      <FeedState feed={feed}>
        {days.map((day) => (
          <Card key={day} title={day}>
            <EntryRows
              entries={feed.entries.filter((each) => dayOf(each) === day)}
              format={formatTime}
            />
          </Card>
        ))}
      </FeedState>
      {feed.hasOlder && (
        <Button busy={feed.paging.isPending} onClick={feed.readOlder}>
          {text.older}
        </Button>
      )}
      {!ward && <AccountHistory />}
      {!ward?.isRestricted && <PaperHistory />}
    </Page>
  )
}
