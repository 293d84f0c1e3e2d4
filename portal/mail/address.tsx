/** The screen on which a person gives, confirms, changes and removes her e-mail address. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { confirmMailCode, errorCode, parseMailAddress, removeMailAddress } from 'stele/portal'
import { requestMailCode, sendsMail, type MailPlace } from 'stele/portal'
import { href } from '../app/router.ts'
import { useNetwork } from '../app/session.ts'
import { text as common } from '../text/common.ts'
import { text } from '../text/mail.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { Field, Form } from '../ui/form.tsx'
import { Loaded } from '../ui/load.tsx'
import { Card, Note, Page } from '../ui/page.tsx'
import { UserError } from '../ui/states.tsx'
import { Gaps, type OverviewProps } from './cards.tsx'
import { NewsSetting } from './news-setting.tsx'
import { mailPreferences, useMailOverview } from './overview.ts'

interface StepProps {
  readonly place: MailPlace
  readonly onDone: () => void
}

function explainRefusal(error: unknown): never {
  const words: Readonly<Record<string, string>> = text.refusals
  const sentence = words[errorCode(error) ?? '']
  throw sentence === undefined ? error : new UserError(sentence)
}

export default function MailAddress(): JSX.Element {
  const load = useMailOverview()
  return (
    <Page title={text.title} back="/account">
      <Loaded load={load}>
        {(overview) => (
          <>
            <Steps overview={overview} reload={load.reload} />
            <Gaps overview={overview} reload={load.reload} />
          </>
        )}
      </Loaded>
    </Page>
  )
}

function Steps({ overview, reload }: OverviewProps): JSX.Element | null {
  // The form is open for one overview, so it closes when the next has loaded.
  const [editing, setEditing] = useState<typeof overview>()
  const senders = overview.places.filter(sendsMail)
  const place = senders.find(({ status }) => status?.pending) ?? senders[0]
  if (place?.status === undefined) return null
  const { pending, delivery } = place.status
  const address = overview.latest?.choice?.address
  // Another key's removal is not copied, so her other hospitals may still write.
  const isRemoved = address === null && !overview.latest?.needsReview
  const isEditing = editing === overview
  const step = { place, onDone: reload }
  const edit = (): void => setEditing(overview)
  return (
    <>
      {isRemoved && !pending && <Note>{text.removed}</Note>}
      {address && <Present {...step} address={address} onEdit={edit} />}
      {pending && !isEditing && <CodeForm {...step} address={pending} onEdit={edit} />}
      {(isEditing || (!address && !pending)) && (
        <AddressForm {...step} onCancel={isEditing ? () => setEditing(undefined) : undefined} />
      )}
      {delivery === 'outbox' && (
        <Note>
          <p>{text.outboxLead}</p>
          <a class="button" href={href('/outbox')} target="_blank">
            {text.openOutbox}
          </a>
        </Note>
      )}
      <p>{text.lead}</p>
      {address && <NewsSetting overview={overview} reload={reload} />}
    </>
  )
}

type AddressProps = StepProps & { readonly address: string; readonly onEdit: () => void }

function Present({ place, address, onEdit, onDone }: AddressProps): JSX.Element {
  const removing = useChange()
  const remove = (): Promise<boolean> => removing.run(() => removeMailAddress(place).then(onDone))
  return (
    <Card>
      <Note tone="good">
        <p class="mail-text" role="status">
          {text.goesTo(address)}
        </p>
      </Note>
      <div class="actions">
        <Button onClick={onEdit}>{text.change}</Button>
        <Button kind="danger" busy={removing.isPending} onClick={remove}>
          {text.remove}
        </Button>
      </div>
      <ChangeStatus change={removing} />
    </Card>
  )
}

function AddressForm(
  props: StepProps & { readonly onCancel: (() => void) | undefined },
): JSX.Element {
  const { place, onDone, onCancel } = props
  const network = useNetwork()
  const [typed, setTyped] = useState(place.status?.pending ?? '')
  const sending = useChange()
  const send = (): Promise<boolean> =>
    sending.run(async () => {
      const address = parseMailAddress(typed)
      if (address === undefined) throw new UserError(text.invalid)
      await requestMailCode(place, address, mailPreferences(network)).catch(explainRefusal)
      onDone()
    })
  return (
    <Card>
      <Form onSubmit={send}>
        <Field
          label={text.address}
          hint={text.addressHint}
          inputMode="email"
          value={typed}
          onInput={setTyped}
          required
        />
        <p class="muted">{text.discreet}</p>
        <div class="actions">
          <Button kind="primary" submit busy={sending.isPending || sending.state === 'final'}>
            {text.send}
          </Button>
          {onCancel && <Button onClick={onCancel}>{common.cancel}</Button>}
        </div>
        <ChangeStatus change={sending} />
      </Form>
    </Card>
  )
}

function CodeForm({ place, address, onEdit, onDone }: AddressProps): JSX.Element {
  const [typed, setTyped] = useState('')
  const confirming = useChange()
  const confirm = (): Promise<boolean> =>
    confirming.run(() =>
      confirmMailCode(place, typed.replaceAll(/\D/g, '')).then(onDone, explainRefusal),
    )
  return (
    <Card>
      <Form onSubmit={confirm}>
        <p class="mail-text" role="status">
          {text.sentTo(address)}
        </p>
        <Field
          label={text.code}
          hint={text.codeHint}
          inputMode="numeric"
          maxLength={32}
          value={typed}
          onInput={setTyped}
          required
        />
        <div class="actions">
          <Button kind="primary" submit busy={confirming.isPending || confirming.state === 'final'}>
            {text.confirm}
          </Button>
          <Button onClick={onEdit}>{text.again}</Button>
        </div>
        <ChangeStatus change={confirming} />
      </Form>
    </Card>
  )
}
