/** Home's card of what has arrived since her last visit. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { isSentToPatient, newsItems, urgencyOf, type Item } from 'stele/summary'
import { useNetwork, useSession } from '../app/session.ts'
import { withoutCitedFiles } from '../chart/files.ts'
import type { ScreenReading } from '../chart/reading.ts'
import { text } from '../text/home-cards.ts'
import { Button } from '../ui/button.tsx'
import { List } from '../ui/list.tsx'
import { useLoad } from '../ui/load.tsx'
import { Card, Note } from '../ui/page.tsx'
import { HospitalContacts } from './contacts.tsx'
import type { Hiding } from './hidden.ts'
import { noteVisit, type OwnNews } from './own-news.ts'
import { RecordRow } from './record-row.tsx'

const FIRST_ROWS = 3
const MORE_ROWS = 25
/** A first visit has none before it, so it shows the results and documents that are this young. */
const RECENT_MS = 14 * 86_400_000
const TONES = { critical: 'danger', abnormal: 'warning' } as const

/** A draft, or a note between staff, is only under Records. */
const isListed = (item: Item): boolean => item.kind !== 'messages' || isSentToPatient(item)

/** The new records, flagged results first. */
function listNews(reading: ScreenReading, { records, isFirst }: OwnNews): Item[] {
  const items = withoutCitedFiles(reading.items()).filter(isListed)
  const isRecent = ({ kind, ms }: Item): boolean =>
    (kind === 'results' || kind === 'documents') && Math.abs(Date.now() - ms) < RECENT_MS
  const recent = isFirst ? items.filter(isRecent).map(({ record }) => record) : []
  return newsItems(items, new Set([...records, ...recent]))
}

/** Counts the new drafts and notes between staff. They cause an e-mail too, so Home must mention them. */
const countUnlisted = (reading: ScreenReading, { records }: OwnNews): number =>
  newsItems(reading.items(), records).filter((each) => !isListed(each)).length

/** The names of tests in the patient's language, by record. */
function plainNames({ summary }: ScreenReading): Map<string, string | undefined> {
  return new Map(
    summary.results.flatMap(({ records, plainName }) =>
      records.map(({ record }) => [record, plainName]),
    ),
  )
}

export function NewsCard(props: {
  readonly news: OwnNews
  readonly reading: ScreenReading
  readonly hiding: Hiding
  /** The records that the cards below show. */
  readonly shownBelow: readonly Item[]
  /** Nothing has arrived since `news` was read. */
  readonly isCurrent: boolean
}): JSX.Element {
  const { news, reading, hiding, shownBelow } = props
  const network = useNetwork()
  const session = useSession()
  const noting = useLoad(() => noteVisit(network, session, news), [news])
  const [addedRows, setAddedRows] = useState(0)
  const all = listNews(reading, news)
  const items = all.filter((each) => !shownBelow.includes(each))
  // A critical result never waits behind "Show more".
  const criticalCount = items.filter((each) => urgencyOf(each) === 'critical').length
  const shown = items.slice(0, Math.max(FIRST_ROWS, criticalCount) + addedRows)
  const leftCount = items.length - shown.length
  const names = plainNames(reading)
  const isUnchecked = news.unchecked.length > 0 || news.unread.size > 0
  const unlistedCount = countUnlisted(reading, news)
  const isQuiet =
    all.length + unlistedCount === 0 && news.unopened === 0 && !isUnchecked && !news.isFirst
  const rowOf = (item: Item): JSX.Element => {
    const urgency = urgencyOf(item)
    return (
      <RecordRow
        key={item.key}
        item={item}
        isHidden={hiding.isHidden(item.resource)}
        plainName={names.get(item.record)}
        tone={urgency && TONES[urgency]}
      />
    )
  }
  return (
    <>
      {items.length > 0 && (
        <Card title={news.isFirst ? text.recentRecords : text.news}>
          {criticalCount > 0 && (
            <>
              <List>{shown.slice(0, criticalCount).map(rowOf)}</List>
              <p>{text.criticalAdvice(criticalCount)}</p>
              <HospitalContacts />
            </>
          )}
          {shown.length > criticalCount && <List>{shown.slice(criticalCount).map(rowOf)}</List>}
          {leftCount > 0 && (
            <Button onClick={() => setAddedRows(addedRows + MORE_ROWS)}>
              {leftCount > MORE_ROWS
                ? text.showMoreOf(MORE_ROWS, leftCount)
                : text.showMore(leftCount)}
            </Button>
          )}
        </Card>
      )}
      {unlistedCount > 0 && (
        <Button kind="quiet" to="/records">
          {text.unlistedNews(unlistedCount)}
        </Button>
      )}
      {news.unopened > 0 && <Note>{text.moreNews}</Note>}
      {isQuiet && props.isCurrent && <p class="muted">{text.nothingNew}</p>}
      {isUnchecked && <Note tone="warning">{text.newsUnchecked}</Note>}
      {noting.error !== undefined && all.length > 0 && <Note>{text.newsUnsaved}</Note>}
    </>
  )
}
