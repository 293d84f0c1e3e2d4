/** The public page: anyone makes a request for a proof, and checks a link or a file of any kind. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import {
  challengeLink,
  checkLedgerProof,
  newChallenge,
  readChallenge,
  readProofFile,
  verifyRecordProof,
  type ProofFile,
  type RecordProofReport,
} from 'stele/portal'
import { useAddOns, type ProofVerdict } from '../../../portal/app/add-on.ts'
import { useNetwork } from '../../../portal/app/session.ts'
import { LedgerProofFacts } from '../../../portal/ledger/proof-facts.tsx'
import { text } from '../../../portal/text/add-ons/proofs.ts'
import { Button } from '../../../portal/ui/button.tsx'
import { ChangeStatus, useChange } from '../../../portal/ui/change.tsx'
import { Field, FileField, Form } from '../../../portal/ui/form.tsx'
import { formatDate, formatMoment } from '../../../portal/ui/format.ts'
import { Card, Facts, Note, Page } from '../../../portal/ui/page.tsx'
import { UserError } from '../../../portal/ui/states.tsx'
import { Coverage, LinkToSend, plainly, useArrival } from './shared.tsx'
import { FIRST_DRAFT, StatementFields, statementOf } from './statement-fields.tsx'

export default function CheckProof(): JSX.Element {
  const network = useNetwork()
  const addOns = useAddOns()
  const [proof, setProof] = useState('')
  const [request, setRequest] = useState('')
  const [verdict, setVerdict] = useState<ProofVerdict>()
  const checking = useChange('read')

  async function verify(file: ProofFile): Promise<ProofVerdict> {
    const { client } = network
    const challenge = request.trim() === '' ? undefined : readChallenge(request)
    if (file.text.includes('stele-proof-')) {
      const report = await verifyRecordProof(file.text, { chain: client.chain.id, challenge })
      return { title: text.holds, content: <ProvenFact report={report} /> }
    }
    // Otherwise any valid receipt would pass for the answer to a request.
    if (challenge !== undefined) throw new UserError(text.notAnAnswer)
    const kind = addOns.find(({ proofKind }) => proofKind?.pattern.test(file.text))?.proofKind
    if (kind !== undefined) return kind.check(network, file.text)
    const proven = await checkLedgerProof(client, file)
    return { title: text.holds, content: <LedgerProofFacts {...proven} /> }
  }

  const check = (shown: string | File): Promise<boolean> =>
    checking.run(() =>
      plainly(async () => {
        const file = await readProofFile(new Blob([shown]))
        setVerdict(await verify(file))
      }),
    )
  useArrival('/check', (word) => {
    setProof(word)
    void check(word)
  })
  if (verdict !== undefined && checking.state === 'final')
    return (
      <Page title={verdict.title} back={checking.reset}>
        {verdict.content}
      </Page>
    )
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
            hint={text.proofFileHint}
            onChange={([file]) => file && check(file)}
            clears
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

function ProvenFact(props: { readonly report: RecordProofReport }): JSX.Element {
  const { statement, issuer, attestedMs, expiresMs, isReplayable } = props.report
  const { institution } = useNetwork()
  // The day is in UTC, and must read the same in every time zone.
  const day = attestedMs + new Date(attestedMs).getTimezoneOffset() * 60_000
  return (
    <>
      <Card title={text.statement(statement)} tone="good">
        <Coverage statement={statement} />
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
    </>
  )
}
