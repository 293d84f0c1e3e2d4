/** The records of one kind, a page at a time. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { dateWords, isAppointment, joined, type Item, type Kind } from 'stele/summary'
import { text } from '../text/chart/chart.ts'
import { text as summaryText } from '../text/chart/summary.ts'
import { Button } from '../ui/button.tsx'
import type { IconName } from '../ui/icon.tsx'
import { List, Row } from '../ui/list.tsx'
import { Card } from '../ui/page.tsx'
import { appointmentTime } from './appointment-time.ts'
import { Flags } from './flags.tsx'
import { usePrinting } from './printing.ts'

export const ICONS: Readonly<Record<Kind, IconName>> = {
  allergies: 'alert',
  conditions: 'heart',
  medicines: 'pill',
  results: 'flask',
  vitals: 'pulse',
  vaccinations: 'shield',
  visits: 'calendar',
  procedures: 'hospital',
  documents: 'record',
  messages: 'inbox',
  other: 'info',
}

export const PAGE_ROWS = 25

/** A record's date, with the time of day for the kinds where that matters. */
export function recordTime({ kind, date, json }: Item): string {
  const withTime = kind === 'results' || kind === 'vitals' || kind === 'messages'
  return (isAppointment(json) && appointmentTime(json)) || dateWords(date, { withTime })
}

export interface Paging {
  readonly shown: number
  readonly onMore: () => void
}

/** Records of any kinds, such as those of one visit. */
export function RecordList(props: {
  readonly items: readonly Item[]
  readonly isPartial: boolean
  readonly onOpen: (item: Item) => void
}): JSX.Element {
  const { isPartial, onOpen } = props
  const [shown, setShown] = useState(PAGE_ROWS)
  const paging = { shown, onMore: () => setShown(shown + PAGE_ROWS) }
  return (
    <>
      {[...Map.groupBy(props.items, ({ kind }) => kind)].map(([kind, items]) => (
        <KindCard key={kind} {...{ kind, items, isPartial, onOpen, ...paging }} />
      ))}
    </>
  )
}

export function KindCard(
  props: Paging & {
    readonly kind: Kind
    /** More records of this kind may not have loaded, so they are not counted. */
    readonly isPartial: boolean
    readonly items: readonly Item[]
    readonly onOpen: (item: Item) => void
  },
): JSX.Element {
  const { kind, items, isPartial, onMore, onOpen } = props
  const shown = usePrinting() ? Infinity : props.shown
  const hasMore = items.length > shown
  const lead = hasMore ? text.shown(shown, items.length) : text.records(items.length)
  const placeOf = (item: Item): string =>
    joined(
      [
        kind === 'other' && item.type !== item.title ? item.type : '',
        recordTime(item),
        item.resource.source.name,
      ],
      ' · ',
    )
  return (
    <Card title={text.kinds[kind]} lead={isPartial ? summaryText.partList : lead}>
      <List>
        {items.slice(0, shown).map((item) => (
          <Row
            key={item.key}
            icon={ICONS[kind]}
            title={<bdi class="record-name">{item.title}</bdi>}
            detail={
              <>
                {item.value && <bdi class="record-value">{item.value}</bdi>}
                <Flags item={item} />
                {placeOf(item)}
              </>
            }
            onClick={() => onOpen(item)}
          />
        ))}
      </List>
      {hasMore && (
        <Button label={text.showMoreOf(text.kinds[kind])} onClick={onMore}>
          {text.showMore}
        </Button>
      )}
    </Card>
  )
}
