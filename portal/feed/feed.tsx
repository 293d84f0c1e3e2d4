/** Held messages, each sender's state, and recent decisions. It updates itself. */
import type { JSX } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { getFeedQueue, listFeedSenders, listHeldDecisions, listHeldMessages } from 'stele/portal'
import type { FeedSender, HeldMessage } from 'stele/portal'
import { useStaff } from '../institution/use-staff.ts'
import { messageName, text } from '../text/staff/feed.ts'
import { formatMoment } from '../ui/format.ts'
import { List, Row, Table } from '../ui/list.tsx'
import { Loaded, useLoad, type Load } from '../ui/load.tsx'
import { Badge, Card, Page } from '../ui/page.tsx'
import { Empty } from '../ui/states.tsx'
import { Decide } from './decide.tsx'
import { Queue } from './queue.tsx'

const REFRESH_MS = 3_000
const TONES = { doubt: 'warning', failed: 'danger', applying: 'info' } as const

export default function Feed(): JSX.Element {
  const [open, setOpen] = useState<HeldMessage>()
  return open ? <Decide held={open} onDone={() => setOpen(undefined)} /> : <All onOpen={setOpen} />
}

function All({ onOpen }: { readonly onOpen: (held: HeldMessage) => void }): JSX.Element {
  const { client, at } = useStaff()
  const held = useLoad(() => listHeldMessages(client, at), [client])
  const senders = useLoad(() => listFeedSenders(client, at), [client])
  const decisions = useLoad(() => listHeldDecisions(client, at), [client])
  const queue = useLoad(() => getFeedQueue(client, at), [client])
  useRefresh(queue)
  useRefresh(held)
  useRefresh(senders)
  return (
    <Page title={text.title} lead={text.lead} wide>
      <Loaded load={queue}>{(status) => <Queue {...status} />}</Loaded>
      <Card title={text.held} lead={!!held.value?.total && text.heldLead(held.value.total)}>
        {held.value?.total === 0 && <Empty icon="check" title={text.noneHeld} />}
        <Loaded load={held}>
          {({ items }) => (
            <List>
              {items.map((each) => (
                <Row
                  key={each.id}
                  title={text.heading(each)}
                  detail={`${formatMoment(each.heldAtMs)} · ${text.behind(each.behind)}`}
                  aside={<Badge tone={TONES[each.state]}>{text.states[each.state]}</Badge>}
                  onClick={() => onOpen(each)}
                />
              ))}
            </List>
          )}
        </Loaded>
      </Card>
      <Card title={text.senders}>
        <Loaded load={senders}>
          {({ items }) => (
            <Table label={text.senders} columns={text.columns} rows={items.map(cellsOf)} />
          )}
        </Loaded>
      </Card>
      {senders.value?.items.map((each) => (
        <Problems key={each.name} {...each} />
      ))}
      <Card title={text.decisions} lead={decisions.value?.items.length === 0 && text.none}>
        <Loaded load={decisions}>
          {({ items }) => (
            <List>
              {items.map(({ choice, by, atMs, ...heading }, place) => (
                <Row
                  key={place}
                  title={`${text.decided[choice]}: ${text.heading(heading)}`}
                  detail={[by?.name, formatMoment(atMs)].filter(Boolean).join(' · ')}
                />
              ))}
            </List>
          )}
        </Loaded>
      </Card>
    </Page>
  )
}

/** Reloads after each answer, and also after each failure. */
function useRefresh({ value, error, reload }: Load<unknown>): void {
  useEffect(() => {
    const timer = (value ?? error) === undefined ? undefined : setTimeout(reload, REFRESH_MS)
    return () => clearTimeout(timer)
  }, [value, error])
}

const cellsOf = ({ name, isSilent, last, lastHour, held }: FeedSender) => [
  <>
    {name} {isSilent && <Badge tone="danger">{text.silent}</Badge>}
  </>,
  last ? `${formatMoment(last.atMs)} · ${messageName(last.type)}` : text.none,
  lastHour,
  held,
]

/** Nothing for a sender whose messages were all charted in full. */
function Problems({ name, errors, notCharted = {} }: FeedSender): JSX.Element | null {
  const rowsOf = (kind: 'refused' | 'notCharted', counts: FeedSender['errors']): JSX.Element[] =>
    Object.entries(counts).map(([code, { count, atMs }]) => (
      <Row
        key={code}
        title={text.causes[code] ?? text.otherCause[kind](code)}
        detail={text.howOften(count, formatMoment(atMs))}
        aside={<Badge tone={kind === 'refused' ? 'danger' : 'warning'}>{text.fates[kind]}</Badge>}
      />
    ))
  const rows = [...rowsOf('refused', errors), ...rowsOf('notCharted', notCharted)]
  if (rows.length === 0) return null
  return (
    <Card title={text.problemsOf(name)}>
      <List>{rows}</List>
    </Card>
  )
}
