/** Adds and removes the patient's emergency contacts, and sets how many must agree. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { parseEmergencyCard } from 'stele/emergency'
import { errorCode } from 'stele/portal'
import { useNetwork, useSession } from '../app/session.ts'
import { text as common } from '../text/common.ts'
import { text } from '../text/contacts.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { Dialog } from '../ui/dialog.tsx'
import { Field, Form, Select } from '../ui/form.tsx'
import { List, Row } from '../ui/list.tsx'
import { Loaded, useLoad } from '../ui/load.tsx'
import { Card, Note, Page } from '../ui/page.tsx'
import { Empty, UserError } from '../ui/states.tsx'
import { cardOf, checkNumber, clientOf, ownNumbers, requireAll } from './accounts.ts'
import { CONTACTS_MAX, loadContacts, mayLinkAnew, saveContacts, shareAccount } from './circle.ts'
import type { Contacts, ContactsChange } from './circle.ts'
import { StaffAppointments } from '../representatives/staff-appointments.tsx'

interface Question {
  readonly title: string
  readonly lines: readonly string[]
  readonly action: string
  readonly change: ContactsChange
  readonly acceptsLinking?: boolean
}

interface Editing {
  readonly contacts: Contacts
  readonly isBusy: boolean
  readonly onSave: (change: ContactsChange) => unknown
}

const guardiansOf = ({ people }: Contacts): ContactsChange['guardians'] =>
  people.map(({ accounts }) => accounts)

export default function ContactsScreen(): JSX.Element {
  const network = useNetwork()
  const session = useSession()
  const { wallet } = session
  const client = clientOf(session)
  const loaded = useLoad((signal) => loadContacts(client, wallet, signal), [client])
  /** The list that the last change replaced. Another change to it would undo that one. */
  const [replaced, setReplaced] = useState<Contacts>()
  const [question, setQuestion] = useState<Question>()
  const [hasAdded, setAdded] = useState(false)
  const saving = useChange()

  async function save(change: ContactsChange, acceptsLinking = false): Promise<void> {
    const contacts = loaded.value!
    let needsConsent = false
    setQuestion(undefined)
    await saving.run(async () => {
      const allowLinking = acceptsLinking || !mayLinkAnew(contacts, change)
      try {
        const outcomes = await saveContacts(client, wallet, contacts, { ...change, allowLinking })
        setReplaced(contacts)
        setAdded(change.guardians.length > contacts.people.length)
        loaded.reload()
        requireAll(network, outcomes)
      } catch (error) {
        needsConsent = errorCode(error) === 'CLIENT_ACCOUNTS_LINKED'
        throw errorCode(error) === 'RPC_NOT_FOUND' ? new UserError(text.badCode) : error
      }
    })
    if (!needsConsent) return
    saving.reset()
    setQuestion({
      title: text.linkAsk,
      lines: text.linking,
      action: text.linkAnyway,
      change,
      acceptsLinking: true,
    })
  }

  return (
    <Page title={text.title} lead={text.lead} back="/emergency">
      <Loaded load={loaded}>
        {(contacts) => {
          const editing = {
            contacts,
            isBusy: saving.isPending || contacts === replaced,
            onSave: save,
          }
          return (
            <>
              <Card title={text.list}>
                <People {...editing} onAsk={setQuestion} />
                {contacts.people.length > 1 && (
                  <Threshold key={contacts.people.length} {...editing} />
                )}
              </Card>
              <Add key={contacts.people.length} {...editing} />
            </>
          )
        }}
      </Loaded>
      <ChangeStatus change={saving}>
        <p>{text.saved}</p>
        {hasAdded && <p>{`${text.tellNumber} ${ownNumbers(session)}`}</p>}
      </ChangeStatus>
      {question && (
        <Dialog title={question.title} onClose={() => setQuestion(undefined)}>
          {question.lines.map((line) => (
            <p key={line}>{line}</p>
          ))}
          <div class="actions">
            <Button onClick={() => setQuestion(undefined)}>{common.cancel}</Button>
            <Button kind="danger" onClick={() => save(question.change, question.acceptsLinking)}>
              {question.action}
            </Button>
          </div>
        </Dialog>
      )}
      <StaffAppointments />
    </Page>
  )
}

function People(props: Editing & { readonly onAsk: (question: Question) => void }): JSX.Element {
  const { contacts, isBusy } = props
  const { people, circle, isSame } = contacts
  const network = useNetwork()
  if (circle === null) return <Empty icon="people" title={text.none} />
  const { threshold } = circle
  const remove = (at: number): void => {
    const guardians = guardiansOf(contacts).toSpliced(at, 1)
    props.onAsk({
      title: text.removeAsk(text.contact(at + 1)),
      lines: [text.endsRequests],
      action: text.remove,
      change: { guardians, threshold: Math.min(threshold, guardians.length) },
    })
  }
  return (
    <>
      <List>
        {people.map(({ accounts, member }, at) => (
          <Row
            key={at}
            title={text.contact(at + 1)}
            detail={text.contactDetail(network.institution(member).name, checkNumber(accounts[0]!))}
            aside={
              <Button
                kind="quiet"
                label={text.removeOf(text.contact(at + 1))}
                busy={isBusy}
                onClick={() => remove(at)}
              >
                {text.remove}
              </Button>
            }
          />
        ))}
      </List>
      <p class="muted">{text.delay(Math.ceil(Number(circle.accessDelayMs) / 60_000))}</p>
      {!isSame && (
        <Note tone="warning">
          <p>{text.differs}</p>
          <Button
            busy={isBusy}
            onClick={() => props.onSave({ guardians: guardiansOf(contacts), threshold })}
          >
            {text.makeSame}
          </Button>
        </Note>
      )}
    </>
  )
}

function Threshold({ contacts, isBusy, onSave }: Editing): JSX.Element {
  const [threshold, setThreshold] = useState(contacts.circle!.threshold)
  const options = contacts.people.map((_, at, { length }) => ({
    value: at + 1,
    label: text.outOf(at + 1, length),
  }))
  return (
    <Form onSubmit={() => onSave({ guardians: guardiansOf(contacts), threshold })}>
      <Select label={text.threshold} options={options} value={threshold} onChange={setThreshold} />
      <Button submit busy={isBusy}>
        {text.saveThreshold}
      </Button>
    </Form>
  )
}

function Add({ contacts, isBusy, onSave }: Editing): JSX.Element {
  const own = cardOf(useSession())
  const [code, setCode] = useState('')
  const [error, setError] = useState<string>()
  if (contacts.people.length >= CONTACTS_MAX) return <Note>{text.full(CONTACTS_MAX)}</Note>

  function submit(): void {
    let accounts: readonly Uint8Array[]
    try {
      accounts = parseEmergencyCard(code, own.chain).accounts
    } catch (cause) {
      if (errorCode(cause) !== 'CLIENT_CARD_INVALID') throw cause
      return setError(text.badCode)
    }
    const present = guardiansOf(contacts)
    if (shareAccount(accounts, own.accounts)) return setError(text.ownCode)
    if (shareAccount(accounts, present.flat())) return setError(text.known)
    setError(undefined)
    const majority = Math.floor((present.length + 1) / 2) + 1
    const threshold = Math.max(majority, contacts.circle?.threshold ?? 0)
    onSave({ guardians: [...present, accounts], threshold })
  }
  return (
    <Card title={text.add} lead={text.addLead}>
      <Form onSubmit={submit}>
        <Field
          label={text.code}
          hint={text.codeHint}
          value={code}
          onInput={setCode}
          error={error}
          required
        />
        <Button kind="primary" icon="plus" submit busy={isBusy}>
          {text.addButton}
        </Button>
      </Form>
    </Card>
  )
}
