/** On the desk's first page: the appointments that end after a notice, or whose age limits are lost. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import {
  ADULT_AGE,
  isYoungerThan,
  listAppointmentsToReview,
  type AppointmentToReview,
} from 'stele/portal'
import { dateWords } from 'stele/summary'
import { useStaff } from '../institution/use-staff.ts'
import { text as shared } from '../text/representatives.ts'
import { text } from '../text/staff/representatives-staff.ts'
import { Button } from '../ui/button.tsx'
import { formatDate } from '../ui/format.ts'
import { List, Row } from '../ui/list.tsx'
import { useLoad } from '../ui/load.tsx'
import { Card } from '../ui/page.tsx'
import { Problem } from '../ui/states.tsx'

function explain(item: AppointmentToReview): string {
  if (item.kind === 'noticed') return text.review.noticed(item.name, formatDate(item.endsMs))
  const isMinor = item.birthDate !== undefined && isYoungerThan(ADULT_AGE, item.birthDate)
  const level = shared.levels[item.level]
  const origin =
    item.kind === 'lost' ? text.review.lost(level) : text.review.inherited(item.from, level)
  return isMinor ? `${origin} ${text.review.isMinor}` : origin
}

export function ReviewCard(props: {
  readonly onOpen: (patient: string) => void
}): JSX.Element | null {
  const { client, at } = useStaff()
  const [page, setPage] = useState<{ readonly after?: string }>({})
  const list = useLoad(() => listAppointmentsToReview(client, at, page), [page])
  const { items = [], next } = list.value ?? {}
  const isFirstPage = page.after === undefined
  if (items.length === 0 && isFirstPage && list.error === undefined) return null
  return (
    <Card title={text.review.title} lead={text.review.lead}>
      {list.error !== undefined && <Problem error={list.error} onRetry={list.reload} />}
      <List>
        {items.map((item) => {
          const name = item.patientName ?? text.review.unnamed
          return (
            <Row
              key={item.patient + item.account}
              avatar={name}
              title={item.birthDate ? text.choose(name, dateWords(item.birthDate)) : name}
              detail={explain(item)}
              onClick={() => props.onOpen(item.patient)}
            />
          )
        })}
      </List>
      {(!isFirstPage || next !== undefined) && (
        <div class="actions">
          {!isFirstPage && <Button onClick={() => setPage({})}>{text.review.first}</Button>}
          {next !== undefined && (
            <Button onClick={() => setPage({ after: next })}>{text.review.next}</Button>
          )}
        </div>
      )}
    </Card>
  )
}
