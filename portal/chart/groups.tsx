/** The records of one kind, a page at a time. */
import type { JSX } from 'preact'
import { dateWords, joined, type Item, type Kind } from 'stele/summary'
import { text } from '../text/chart.ts'
import { Button } from '../ui/button.tsx'
import type { IconName } from '../ui/icon.tsx'
import { List, Row } from '../ui/list.tsx'
import { Badge, Card } from '../ui/page.tsx'

const ICONS: Readonly<Record<Kind, IconName>> = {
  allergies: 'alert',
  conditions: 'heart',
  medicines: 'pill',
  results: 'flask',
  vitals: 'pulse',
  vaccinations: 'shield',
  visits: 'calendar',
  procedures: 'hospital',
  documents: 'record',
  other: 'info',
}

export const rowId = ({ key }: Pick<Item, 'key'>): string => `record-${key.replace(' ', '-')}`

export function Flags({ item }: { readonly item: Item }): JSX.Element | null {
  if (item.flags.length === 0) return null
  return (
    <span class="record-flags">
      {item.flags.map(({ words, tone }) => (
        <Badge key={words} tone={tone}>
          {words}
        </Badge>
      ))}
    </span>
  )
}

export function KindCard(props: {
  readonly kind: Kind
  readonly items: readonly Item[]
  readonly shown: number
  readonly onMore: () => void
  readonly onOpen: (item: Item) => void
}): JSX.Element {
  const { kind, items, shown, onMore, onOpen } = props
  const hasMore = items.length > shown
  const lead = hasMore ? text.shown(shown, items.length) : text.records(items.length)
  const placeOf = ({ type, title, date, resource }: Item): string =>
    joined(
      [kind === 'other' && type !== title ? type : '', dateWords(date), resource.source.name],
      ' · ',
    )
  return (
    <Card title={text.kinds[kind]} lead={lead}>
      <List>
        {items.slice(0, shown).map((item) => (
          <Row
            key={item.key}
            icon={ICONS[kind]}
            title={
              <bdi id={rowId(item)} class="record-name">
                {item.title}
              </bdi>
            }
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
