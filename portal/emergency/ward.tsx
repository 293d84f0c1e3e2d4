/** One person for whom the user is a contact: their name, and asking for emergency access. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { startPetition, type PetitionView } from 'stele/family'
import { useNetwork, useSession } from '../app/session.ts'
import { text as common } from '../text/common.ts'
import { text } from '../text/contacts.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { Dialog } from '../ui/dialog.tsx'
import { Field, Form } from '../ui/form.tsx'
import { formatMoment } from '../ui/format.ts'
import { Row } from '../ui/list.tsx'
import { Note } from '../ui/page.tsx'
import { UserError } from '../ui/states.tsx'
import { checkNumber, clientOf, hospitalsOf, requireAll } from './accounts.ts'
import { ReadForm, type WardChart } from './ward-chart.tsx'
import type { WardAccount } from './ward-chart.tsx'

interface Props {
  readonly accounts: readonly WardAccount[]
  readonly onChange: () => void
}

const NAME_MAX = 64

function stateOf({ state, approvals, needed, readyMs, untilMs }: PetitionView): string {
  if (readyMs === null) return text.collecting(approvals.length, needed)
  return state === 'waiting'
    ? text.waiting(formatMoment(readyMs))
    : text.ready(formatMoment(untilMs))
}

export function WardRow(
  props: Props & { readonly onRead: (chart: WardChart) => void },
): JSX.Element {
  const { accounts, onChange, onRead } = props
  const network = useNetwork()
  const client = clientOf(useSession())
  const [isAsking, setAsking] = useState(false)
  const change = useChange()
  const { label } = accounts[0]!
  const states = new Set(accounts.flatMap(({ access }) => (access ? [stateOf(access)] : [])))
  const numbers = accounts.map(({ subject }) => checkNumber(subject)).join(' / ')
  const readable = accounts.filter(
    ({ access, hasAgreed }) => hasAgreed && access?.state === 'ready',
  )
  const ask = (): Promise<boolean> => {
    setAsking(false)
    return change.run(async () => {
      const outcomes = await Promise.all(
        accounts.map(({ subject, account, member }) =>
          startPetition(client, { subject, aim: 'access' }, { account }).then(
            () => ({ member }),
            (error: unknown) => ({ member, error }),
          ),
        ),
      )
      onChange()
      requireAll(network, outcomes)
    })
  }
  return (
    <Row
      icon="person"
      title={label ?? text.unnamed}
      detail={text.contactDetail(hospitalsOf(network, accounts), numbers)}
    >
      {label === null && <NameForm {...{ accounts, onChange }} />}
      {[...states].map((state) => (
        <Note key={state}>{state}</Note>
      ))}
      {readable.length > 0 && <ReadForm accounts={readable} onRead={onRead} />}
      {accounts.some(({ hasAgreed }) => !hasAgreed) && (
        <Button
          kind="danger"
          icon="emergency"
          busy={change.isPending}
          onClick={() => setAsking(true)}
        >
          {accounts.some(({ access, hasAgreed }) => access && !hasAgreed) ? text.approve : text.ask}
        </Button>
      )}
      <ChangeStatus change={change}>{states.size > 0 && text.asked}</ChangeStatus>
      {isAsking && (
        <Dialog title={text.askTitle} onClose={() => setAsking(false)}>
          <p>{text.askHint}</p>
          <div class="actions">
            <Button onClick={() => setAsking(false)}>{common.cancel}</Button>
            <Button kind="danger" onClick={ask}>
              {text.askConfirm}
            </Button>
          </div>
        </Dialog>
      )}
    </Row>
  )
}

function NameForm({ accounts, onChange }: Props): JSX.Element {
  const session = useSession()
  const [label, setLabel] = useState('')
  const change = useChange()
  const save = (): Promise<boolean> =>
    change.run(async () => {
      if (!/^[^\p{Cc}\p{Cs}]+$/u.test(label.trim())) throw new UserError(text.badName)
      for (const { subject: account, member, relation } of accounts)
        session.wallet.wards.set({ label, account, member, relation })
      await session.save()
      onChange()
    })
  return (
    <Form onSubmit={save}>
      <Field
        label={text.name}
        hint={text.whoHint}
        value={label}
        onInput={setLabel}
        maxLength={NAME_MAX}
        required
      />
      <Button submit busy={change.isPending}>
        {text.saveName}
      </Button>
      <ChangeStatus change={change} />
    </Form>
  )
}
