/** The patient chooses a statement or opens a request, and gets a proof as a link or a file. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import {
  getFeature,
  makeRecordProof,
  prepareRecordProofs,
  proofLink,
  readChallenge,
  type Challenge,
  type Statement,
} from 'stele/portal'
import { useNetwork, useSession } from '../../../portal/app/session.ts'
import { text as common } from '../../../portal/text/common.ts'
import { text } from '../../../portal/text/add-ons/proofs.ts'
import { Button } from '../../../portal/ui/button.tsx'
import { ChangeStatus, useChange } from '../../../portal/ui/change.tsx'
import { download } from '../../../portal/ui/download.ts'
import { Form, Select } from '../../../portal/ui/form.tsx'
import { Loaded, useLoad } from '../../../portal/ui/load.tsx'
import { Card, Note, Page } from '../../../portal/ui/page.tsx'
import { Coverage, LinkToSend, plainly, useArrival } from './shared.tsx'
import { FIRST_DRAFT, StatementFields, statementOf } from './statement-fields.tsx'

export default function MakeProof(): JSX.Element {
  const { institution } = useNetwork()
  const { patientAccounts } = useSession()
  const [account, setAccount] = useState(patientAccounts[0]!)
  const [draft, setDraft] = useState(FIRST_DRAFT)
  const [asked, setAsked] = useState<Challenge>()
  const [made, setMade] = useState<{ proof: string; statement: Statement }>()
  const change = useChange()
  const ready = useLoad(async () => {
    if ((await getFeature(account.client, 'credentials'))?.on !== true) return false
    await prepareRecordProofs()
    return true
  }, [])

  const restart = (): void => {
    setAsked(undefined)
    setMade(undefined)
    change.reset()
  }
  // The patient reads what a request asks before anything is proved.
  const open = (request: string) =>
    change.run(() => plainly(() => setAsked(readChallenge(request))))
  useArrival('/proofs', (request) => {
    restart()
    void open(request)
  })
  const prove = async (): Promise<void> => {
    const challenge = asked ?? { statement: statementOf(draft), nonce: null }
    const proof = await makeRecordProof(account.client, institution(account.member), challenge)
    setMade({ proof, statement: challenge.statement })
  }
  const isPasting = asked === undefined && draft.kind === 'request'

  if (made !== undefined) {
    return (
      <Page title={text.ready} lead={text.readyHint}>
        <Card title={text.statement(made.statement)} tone="good">
          <Coverage statement={made.statement} />
          <LinkToSend link={proofLink(location.origin, made.proof)}>
            <Button icon="download" onClick={() => download(text.fileName, `${made.proof}\n`)}>
              {text.save}
            </Button>
            <Button kind="quiet" onClick={restart}>
              {text.another}
            </Button>
          </LinkToSend>
        </Card>
      </Page>
    )
  }
  const hospitals = patientAccounts.map((value) => ({
    value,
    label: institution(value.member).name,
  }))
  const form = (
    <Form onSubmit={() => (isPasting ? open(draft.request) : change.run(() => plainly(prove)))}>
      {asked === undefined ? (
        <StatementFields draft={draft} onChange={setDraft} takesRequest />
      ) : (
        <Note>
          <p>{text.asked}</p>
          <p class="row-title">{text.statement(asked.statement)}</p>
          <Coverage statement={asked.statement} />
          <p>{text.askedHint}</p>
        </Note>
      )}
      {hospitals.length > 1 && (
        <Select label={text.hospital} options={hospitals} value={account} onChange={setAccount} />
      )}
      <p class="muted">{text.shows}</p>
      <div class="actions">
        <Button kind="primary" submit busy={change.isPending}>
          {isPasting ? text.read : text.make}
        </Button>
        {asked && <Button onClick={restart}>{common.cancel}</Button>}
      </div>
      <ChangeStatus change={change} pending={text.making} />
    </Form>
  )
  return (
    <Page title={text.title} lead={text.lead} actions={<Button to="/check">{text.toCheck}</Button>}>
      <Loaded load={ready}>
        {(isOn) =>
          isOn ? (
            <Card>{form}</Card>
          ) : (
            <Note>
              <p>{text.problems['FEATURE_OFF']}</p>
            </Note>
          )
        }
      </Loaded>
    </Page>
  )
}
