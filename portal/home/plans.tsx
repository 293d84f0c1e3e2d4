/** Home's cards of the next appointments and of the hospital's messages. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import type { Item } from 'stele/summary'
import type { HeldChart } from '../chart/held-chart.ts'
import { text } from '../text/home-cards.ts'
import { Button } from '../ui/button.tsx'
import { List } from '../ui/list.tsx'
import { Card } from '../ui/page.tsx'
import type { Plans } from './choose-plans.ts'
import type { Hiding } from './hidden.ts'
import { RecordRow } from './record-row.tsx'

const PART = { types: ['Appointment', 'Communication'] }
const MESSAGES_FIRST = 2

/** Loads the appointments and messages that a long chart lacks. */
export async function loadPlans(held: HeldChart, signal: AbortSignal): Promise<void> {
  while (held.shown.rest && held.shown.rest.sinceMs(PART) > -Infinity)
    await held.shown.rest.loadMore(PART, { signal })
}

export function PlanCards(props: {
  readonly plans: Plans
  readonly news: ReadonlySet<string>
  readonly hiding: Hiding
}): JSX.Element {
  const { plans, news, hiding } = props
  const { appointments, messages } = plans
  const [showsAll, setShowsAll] = useState(false)
  const shown = messages.filter(
    ({ record }, at) => showsAll || at < MESSAGES_FIRST || news.has(record),
  )
  const rowOf = (item: Item): JSX.Element => (
    <RecordRow
      key={item.key}
      item={item}
      isHidden={hiding.isHidden(item.resource)}
      isNew={news.has(item.record)}
    />
  )
  return (
    <>
      {appointments.length > 0 && (
        <Card title={appointments.length === 1 ? text.appointment : text.appointments}>
          <List>{appointments.map(rowOf)}</List>
        </Card>
      )}
      {messages.length > 0 && (
        <Card title={text.messages}>
          <List>{shown.map(rowOf)}</List>
          {shown.length < messages.length && (
            <Button onClick={() => setShowsAll(true)}>
              {text.showMore(messages.length - shown.length)}
            </Button>
          )}
        </Card>
      )}
    </>
  )
}
