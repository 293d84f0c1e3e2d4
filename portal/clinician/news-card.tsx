/** Lists what has arrived in a chart since the clinician last opened it, and notes that she has seen it. */
import type { JSX } from 'preact'
import { useMemo, useState } from 'preact/hooks'
import { saveOpening, type Purpose } from 'stele/portal'
import { dateWords, joined, newsItems, urgencyOf, type Item, type Person } from 'stele/summary'
import { Flags } from '../chart/flags.tsx'
import { ICONS, PAGE_ROWS } from '../chart/groups.tsx'
import { momentWords } from '../chart/printing.ts'
import type { ScreenReading } from '../chart/reading.ts'
import { useStaff } from '../institution/use-staff.ts'
import { text } from '../text/staff/news.ts'
import { Button } from '../ui/button.tsx'
import { List, Row } from '../ui/list.tsx'
import { useLoad } from '../ui/load.tsx'
import { Card, Note } from '../ui/page.tsx'
import type { FoundNews } from './chart-news.ts'
import { isOf, placesOf, type PatientAccount } from './target.ts'
import './news-card.css'

/** More wait behind a button, so that the summary stays near. A critical result never does. */
const FIRST_ROWS = 5
const TONES = { critical: 'danger', abnormal: 'warning' } as const

interface Props {
  readonly found: FoundNews
  readonly purpose: Purpose
  /** The chart has changed since it was read, so the news may lack something. */
  readonly isStale: boolean
  readonly reading: ScreenReading
  /** The accounts of the person on the screen, and what their records call her. */
  readonly accounts: readonly PatientAccount[]
  readonly person: Pick<Person, 'name' | 'birthDate'> | undefined
  readonly onOpen: (item: Item) => void
}

export function NewsCard(props: Props): JSX.Element {
  const { found, isStale, reading, accounts, onOpen } = props
  const { news, baseline } = found
  const isSaveFailed = useSavedOpening(props)
  const [asked, setAsked] = useState(FIRST_ROWS)
  const items = useMemo(
    () => (news.records.size === 0 ? [] : newsItems(reading.items(), news.records)),
    [reading, news],
  )
  const criticalCount = items.filter((item) => urgencyOf(item) === 'critical').length
  const shown = Math.max(asked, criticalCount)
  const left = items.length - shown
  const since = momentWords(baseline.sinceMs)
  const unchecked = accounts.filter((each) => news.unchecked.some((id) => isOf(id)(each)))
  const warnings = (
    <>
      {news.unopened > 0 && (
        <Note tone="warning">{text.unopened(news.unopened, news.isCountCut)}</Note>
      )}
      {unchecked.length > 0 && <Note tone="warning">{text.unchecked(placesOf(unchecked))}</Note>}
      {isSaveFailed && <Note tone="warning">{text.notSaved}</Note>}
    </>
  )
  if (items.length === 0) {
    const isNothingNew = !baseline.isFirst && news.unchecked.length === 0 && news.unopened === 0
    return (
      <>
        {isNothingNew && !isStale && <p class="muted no-print">{text.nothing(since)}</p>}
        {warnings}
      </>
    )
  }
  const lead = [text.lead(items.length, since), urgencyOf(items[0]!) ? text.flaggedFirst : '']
  return (
    <div class="chart-news no-print">
      <Card title={baseline.isFirst ? text.titleFirst : text.title} lead={joined(lead, ' ')}>
        <List>
          {items.slice(0, shown).map((item) => (
            <NewsRow key={item.key} item={item} onOpen={onOpen} />
          ))}
        </List>
        {left > 0 && (
          <Button onClick={() => setAsked(shown + PAGE_ROWS)}>
            {text.showMore(Math.min(left, PAGE_ROWS), left)}
          </Button>
        )}
        {warnings}
      </Card>
    </div>
  )
}

function NewsRow({ item, onOpen }: { readonly item: Item } & Pick<Props, 'onOpen'>): JSX.Element {
  const { kind, type, title, value, date, resource } = item
  const urgency = urgencyOf(item)
  const withTime = kind === 'results' || kind === 'vitals' || kind === 'visits'
  const origin = [type === title ? '' : type, dateWords(date, { withTime }), resource.source.name]
  const critical = { code: 'critical', words: text.critical, tone: 'danger' } as const
  // The laboratory's own flag may be that very word.
  const others = item.flags.filter(({ words }) => words !== text.critical)
  const flags = urgency === 'critical' ? [critical, ...others] : item.flags
  return (
    <Row
      icon={urgency === 'critical' ? 'alert' : ICONS[kind]}
      tone={urgency && TONES[urgency]}
      title={<bdi class="record-name">{title}</bdi>}
      detail={
        <>
          {value && <bdi class="record-value">{value}</bdi>}
          <Flags item={{ flags }} />
          {joined(origin, ' · ')}
        </>
      }
      onClick={() => onOpen(item)}
    />
  )
}

/** The news that has been saved as seen, each with the accounts that were on the screen. */
const saved = new WeakMap<FoundNews, string>()

/** Saves the opening once the news is on the screen, and not before. Returns whether that has failed. */
function useSavedOpening({ found, purpose, accounts, person }: Props): boolean {
  const { client, at } = useStaff()
  const ids = accounts.map(({ subject }) => subject.join()).join(' ')
  const { error } = useLoad(async () => {
    if (saved.get(found) === ids) return
    const seen = found.news.seen.filter(({ subject }) => accounts.some(isOf(subject)))
    const named = accounts
      .filter(({ subject }) => seen.some(isOf(subject)))
      .map(({ subject, source }) => ({ subject, source }))
    const patient = {
      name: person?.name ?? '',
      birthDate: person?.birthDate ?? '',
      accounts: named,
    }
    await saveOpening(client, at, { accounts: seen, purpose, patient })
    saved.set(found, ids)
  }, [found, ids])
  return error !== undefined
}
