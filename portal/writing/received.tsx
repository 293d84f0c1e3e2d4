/** The records office and privacy officers answer patients' reports of wrong records. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import {
  answerReport,
  errorCode,
  listReceivedReports,
  REPORT_LIMITS,
  REPORT_OUTCOMES,
} from 'stele/portal'
import type { ReceivedReports, ReportAnswer } from 'stele/portal'
import { useNetwork, useSession } from '../app/session.ts'
import { personWords } from '../clinician/target.ts'
import { text as menu } from '../text/writing-menu.ts'
import { text } from '../text/staff/writing-staff.ts'
import { text as shared } from '../text/writing.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { Choice, Field, Form } from '../ui/form.tsx'
import { List } from '../ui/list.tsx'
import { Loaded, useLoad } from '../ui/load.tsx'
import { Card, Facts, Note, Page } from '../ui/page.tsx'
import { Empty, UserError } from '../ui/states.tsx'
import { ReportRow } from './own-reports.tsx'

export default function Received(): JSX.Element {
  const network = useNetwork()
  const { client, member } = useSession().staff!
  const load = useLoad(() => listReceivedReports(client, network.institution(member)), [client])
  return (
    <Page title={menu.corrections} lead={text.reportsLead}>
      <Loaded load={load}>
        {({ items }) =>
          items.map((each) => (
            <Report key={each.patient.account + each.id} report={each} onAnswered={load.reload} />
          ))
        }
      </Loaded>
      {load.value?.items.length === 0 && <Empty icon="inbox" title={text.noReports} />}
      {load.value?.hasMore && <Note>{text.moreReports}</Note>}
    </Page>
  )
}

function Report(props: {
  readonly report: ReceivedReports['items'][number]
  readonly onAnswered: () => void
}): JSX.Element {
  const { id, patient, subject, record, isPrivate, answer } = props.report
  const network = useNetwork()
  const { client, member } = useSession().staff!
  const sending = useChange()
  const [outcome, setOutcome] = useState<ReportAnswer['outcome']>()
  const [message, setMessage] = useState('')
  async function send(): Promise<void> {
    if (outcome === undefined || message.trim() === '') throw new UserError(text.needsAnswer)
    const given = { patient: patient.account, id, outcome, message }
    await answerReport(client, network.institution(member), given).catch((error: unknown) => {
      throw errorCode(error) === 'REPORT_ANSWERED' ? new UserError(text.answeredAlready) : error
    })
    props.onAnswered()
  }
  const outcomes = REPORT_OUTCOMES.map((value) => ({ value, label: shared.outcomes[value] }))
  return (
    <Card title={personWords(patient)} lead={patient.numbers.join(', ')}>
      {isPrivate && <Note>{text.isPrivate}</Note>}
      <List>
        <ReportRow report={props.report} />
      </List>
      <details class="written">
        <summary>{text.howToCorrect}</summary>
        <p>{text.correctHint}</p>
        <Facts
          items={[
            [text.account, subject],
            [text.record, record],
          ]}
        />
      </details>
      {!answer && (
        <Form onSubmit={() => sending.run(send)}>
          <Choice label={text.outcome} options={outcomes} value={outcome} onChange={setOutcome} />
          <Field
            label={text.answer}
            type="multiline"
            maxLength={REPORT_LIMITS.messageMax}
            value={message}
            onInput={setMessage}
          />
          <ChangeStatus change={sending} />
          <Button kind="primary" submit busy={sending.isPending}>
            {text.sendAnswer}
          </Button>
        </Form>
      )}
    </Card>
  )
}
