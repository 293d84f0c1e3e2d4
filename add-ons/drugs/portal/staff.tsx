/** Drug tracing for staff: verify and trace a pack, recalls with whom to call, and stock. */
import type { ComponentChildren, JSX } from 'preact'
import { useState } from 'preact/hooks'
import type { Client } from 'stele'
import { listRecalls, listStock, traceDrug, verifyDrug } from 'stele/portal'
import type { PortalInstitution, Recall, StockLine, TracedEvent } from 'stele/portal'
import { useNetwork, useSession } from '../../../portal/app/session.ts'
import { staff as text } from '../../../portal/text/add-ons/drugs.ts'
import { Check } from '../../../portal/ui/form.tsx'
import { formatMoment, joinWords } from '../../../portal/ui/format.ts'
import { Table } from '../../../portal/ui/list.tsx'
import { Loaded, useLoad } from '../../../portal/ui/load.tsx'
import { Badge, Card, Note, Page } from '../../../portal/ui/page.tsx'
import { CodeForm, toneOf, WhileOn } from './parts.tsx'

interface Place {
  readonly client: Client
  readonly at: PortalInstitution
}

export default function Drugs(): JSX.Element {
  const { client, member } = useSession().staff!
  const place = { client, at: useNetwork().institution(member) }
  return (
    <Page title={text.title} lead={text.lead}>
      <WhileOn client={client} off={text.off}>
        <Packs {...place} />
        <Recalls {...place} />
        <Stock {...place} />
      </WhileOn>
    </Page>
  )
}

function Packs({ client, at }: Place): JSX.Element {
  const { institution } = useNetwork()
  const [isRemote, setRemote] = useState(false)
  const rowOf = ({ timeMs, step, depth, parties, access }: TracedEvent): string[] => {
    const names = parties ? joinWords(parties.map((each) => institution(each).name)) : text.withheld
    const note = access === 'unavailable' ? ` ${text.unavailable}` : ''
    return [formatMoment(timeMs), text.step(step, depth > 0), names + note]
  }
  async function check(code: string): Promise<JSX.Element> {
    const answer = await verifyDrug(client, at, { code, isRemote })
    const trace = answer.verdict === 'unknown' ? undefined : await traceDrug(client, at, { code })
    const isWarned = answer.isReported && answer.reason !== 'reported'
    return (
      <>
        <Note tone={isWarned && answer.verdict === 'genuine' ? 'warning' : toneOf(answer)}>
          <strong>{text.verdicts[answer.verdict]}</strong>
          {answer.reason && <p>{text.reasons[answer.reason]}</p>}
          {isWarned && <p>{text.reasons.reported}</p>}
          {answer.name && <p>{answer.name}</p>}
          {answer.isFlagged && <p>{text.flagged}</p>}
        </Note>
        {trace && <p>{text.states[trace.state]}</p>}
        {trace && (
          <Table label={text.trace} columns={text.traceColumns} rows={trace.events.map(rowOf)} />
        )}
      </>
    )
  }
  return (
    <Card title={text.check}>
      <CodeForm label={text.code} check={check}>
        <Check label={text.remote} checked={isRemote} onChange={setRemote} />
      </CodeForm>
    </Card>
  )
}

function Recalls({ client, at }: Place): JSX.Element {
  const { institution } = useNetwork()
  const load = useLoad(() => listRecalls(client, at), [client])
  const show = (
    { gtin, name, lot, reason, timeMs, holders, patients = [] }: Recall,
    key: number,
  ): JSX.Element => {
    const title = text.recall(name ?? gtin, lot)
    const held = holders.map((each) => [
      institution(each.member).name,
      each.held,
      each.outgoing,
      each.incoming,
    ])
    const calls = patients.map((each) => [each.name, each.identifiers.join(', ')])
    return (
      <div key={key} class="stack tight">
        <h3>{title}</h3>
        <p>{[formatMoment(timeMs), reason].filter(Boolean).join(': ')}</p>
        {held.length === 0 ? (
          <p>{text.nothingHeld}</p>
        ) : (
          <Table label={title} columns={text.holderColumns} rows={held} />
        )}
        {calls.length > 0 && (
          <Table label={text.patientColumns[0]!} columns={text.patientColumns} rows={calls} />
        )}
      </div>
    )
  }
  return (
    <Card title={text.recalls}>
      <Loaded load={load}>
        {({ recalls }) => (recalls.length === 0 ? <p>{text.noRecalls}</p> : recalls.map(show))}
      </Loaded>
    </Card>
  )
}

function Stock({ client, at }: Place): JSX.Element {
  const load = useLoad(() => listStock(client, at), [client])
  const rowOf = (line: StockLine): ComponentChildren[] => [
    line.name ?? line.gtin,
    line.site,
    line.usable,
    line.blocked,
    <>
      {line.level} {line.mustReorder && <Badge tone="warning">{text.reorder}</Badge>}
    </>,
  ]
  return (
    <Card title={text.stock}>
      <Loaded load={load}>
        {({ stock }) =>
          stock.length === 0 ? (
            <p>{text.noStock}</p>
          ) : (
            <Table label={text.stock} columns={text.stockColumns} rows={stock.map(rowOf)} />
          )
        }
      </Loaded>
    </Card>
  )
}
