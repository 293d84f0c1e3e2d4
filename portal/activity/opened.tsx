/** The records that one visit opened: by kind at first, and one by one if the patient asks. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { readChartPages, toHex, type AuditRecord, type ChartResource } from 'stele'
import { useSession } from '../app/session.ts'
import { text } from '../text/activity-entry.ts'
import { text as common } from '../text/common.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { formatDate } from '../ui/format.ts'
import { List, Row } from '../ui/list.tsx'
import { Card, Note } from '../ui/page.tsx'
import { kindsOf } from './sentence.ts'
import type { Entry } from './trail.ts'
import { readingAs } from '../records/own-chart.ts'

type Descriptor = ChartResource['descriptor']

const isSensitive = ({ confidentiality }: AuditRecord): boolean => 'RV'.includes(confidentiality)

function remarksOn(records: readonly AuditRecord[]): string {
  const sensitive = records.filter(isSensitive).length
  const states = Object.entries(text.states).flatMap(([state, words]) => {
    const { length } = records.filter((each) => each.state === state)
    return length > 0 ? [text.inState(length, words)] : []
  })
  return [...(sensitive > 0 ? [text.sensitive(sensitive)] : []), ...states].join(', ')
}

function lineOf({ state }: AuditRecord, descriptor: Descriptor | undefined): string {
  const { title, codes, date = '' } = descriptor ?? {}
  // A date without a day, or a time zone, must not move to another day.
  const day = /^\d{4}-\d\d-\d\d/.exec(date)?.[0]
  const ms = Date.parse(`${day}T12:00`)
  return [
    title ?? codes?.[0]?.display ?? text.untitled,
    Number.isNaN(ms) ? date : formatDate(ms),
    state === 'current' ? '' : text.states[state],
  ]
    .filter(Boolean)
    .join(' · ')
}

export function OpenedRecords({
  entry,
  title = text.opened,
}: {
  readonly entry: Entry
  readonly title?: string
}): JSX.Element {
  const { client, decision, records, count } = entry
  const session = useSession()
  const reading = useChange('read')
  const [titles, setTitles] = useState<ReadonlyMap<string, Descriptor>>()
  const readTitles = (): Promise<boolean> =>
    reading.run(async () => {
      const pages = readChartPages(
        client,
        {
          subject: decision.subject,
          action: 'query',
          ...readingAs(session),
          details: { ...session.details, reason: text.titlesReason },
        },
        { partial: true },
      )
      const found = new Map<string, Descriptor>()
      for await (const { resources } of pages)
        for (const { record, descriptor } of resources) found.set(toHex(record), descriptor)
      setTitles(found)
    })
  const unlisted = (count ?? 0) - records.length
  return (
    <Card title={title} lead={text.openedLead}>
      {unlisted > 0 && <Note tone="warning">{text.unlisted(unlisted)}</Note>}
      <List>
        {kindsOf(records).map(({ label, records: same }) => (
          <Row key={label} title={label} detail={remarksOn(same)}>
            {titles &&
              same.map((each, at) => (
                <p key={at} class="muted written">
                  {lineOf(each, titles.get(toHex(each.record)))}
                </p>
              ))}
          </Row>
        ))}
      </List>
      {titles === undefined && records.length > 0 && client !== session.staff?.client && (
        <>
          <Button busy={reading.isPending} onClick={readTitles}>
            {text.showTitles}
          </Button>
          <p class="muted">{text.showTitlesHint}</p>
        </>
      )}
      <ChangeStatus change={reading} pending={common.loading} />
    </Card>
  )
}
