/** The public page: anyone makes a request for a proof, and checks a link or a file. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import {
  challengeLink,
  newChallenge,
  PROOF_TEXT_MAX,
  readChallenge,
  verifyRecordProof,
  type RecordProofReport,
} from 'stele/portal'
import { useNetwork } from '../../../portal/app/session.ts'
import { text } from '../../../portal/text/proofs.ts'
import { Button } from '../../../portal/ui/button.tsx'
import { ChangeStatus, useChange } from '../../../portal/ui/change.tsx'
import { Field, FileField, Form } from '../../../portal/ui/form.tsx'
import { formatDate, formatMoment } from '../../../portal/ui/format.ts'
import { Card, Facts, Note, Page } from '../../../portal/ui/page.tsx'
import { LinkToSend, plainly, useArrival } from './shared.tsx'
import { FIRST_DRAFT, StatementFields, statementOf } from './statement-fields.tsx'

export default function CheckProof(): JSX.Element {
  const { client } = useNetwork()
  const [proof, setProof] = useState('')
  const [request, setRequest] = useState('')
  const [report, setReport] = useState<RecordProofReport>()
  const checking = useChange('read')
  const check = (shown: string | Promise<string>): Promise<boolean> =>
    checking.run(() =>
      plainly(async () => {
        const challenge = request.trim() === '' ? undefined : readChallenge(request)
        setReport(await verifyRecordProof(await shown, { chain: client.chain.id, challenge }))
      }),
    )
  useArrival('/check', (word) => {
    setProof(word)
    void check(word)
  })
  if (report !== undefined && checking.state === 'final')
    return <Verdict report={report} onBack={checking.reset} />
  return (
    <Page title={text.checkTitle} lead={text.checkLead}>
      <Card>
        <Form onSubmit={() => check(proof)}>
          <Field
            label={text.ownRequest}
            hint={text.ownRequestHint}
            value={request}
            onInput={setRequest}
          />
          <Field label={text.proof} value={proof} onInput={setProof} required />
          <FileField
            label={text.proofFile}
            onChange={([file]) => file && check(file.slice(0, PROOF_TEXT_MAX + 1).text())}
          />
          <div class="actions">
            <Button kind="primary" submit busy={checking.isPending}>
              {text.check}
            </Button>
          </div>
          <ChangeStatus change={checking} pending={text.checking} />
        </Form>
      </Card>
      <Ask onMade={setRequest} />
    </Page>
  )
}

function Ask({ onMade }: { readonly onMade: (link: string) => void }): JSX.Element {
  const [draft, setDraft] = useState(FIRST_DRAFT)
  const [link, setLink] = useState('')
  const asking = useChange('read')
  const ask = (): void => {
    const made = challengeLink(location.origin, newChallenge(statementOf(draft)))
    setLink(made)
    onMade(made)
  }
  return (
    <Card title={text.ask} lead={text.askHint}>
      <Form onSubmit={() => asking.run(() => plainly(ask))}>
        <StatementFields draft={draft} onChange={setDraft} />
        <div class="actions">
          <Button submit>{text.makeRequest}</Button>
        </div>
        <ChangeStatus change={asking}>{text.sendRequest}</ChangeStatus>
      </Form>
      {asking.state === 'final' && <LinkToSend link={link} />}
    </Card>
  )
}

function Verdict(props: {
  readonly report: RecordProofReport
  readonly onBack: () => void
}): JSX.Element {
  const { statement, issuer, attestedMs, expiresMs, isReplayable } = props.report
  const { institution } = useNetwork()
  // The day is in UTC, and must read the same in every time zone.
  const day = attestedMs + new Date(attestedMs).getTimezoneOffset() * 60_000
  return (
    <Page title={text.holds} back={props.onBack}>
      <Card title={text.statement(statement)} tone="good">
        <Facts
          items={[
            [text.from, institution(issuer.member).name],
            [text.on, formatDate(day)],
            [text.until, formatMoment(expiresMs)],
          ]}
        />
      </Card>
      <Note tone={isReplayable ? 'warning' : 'good'}>
        <p>{isReplayable ? text.replayable : text.fresh}</p>
        <p>{text.notWho}</p>
      </Note>
    </Page>
  )
}
