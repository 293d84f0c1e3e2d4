/** A site's part in a trial: its participants, and a field to invite or open a patient. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { errorCode, inviteToTrial, type TrialDetails, type TrialPatient } from 'stele/portal'
import { useNetwork, useSession } from '../../../portal/app/session.ts'
import { text } from '../../../portal/text/add-ons/trial-site.ts'
import { Button } from '../../../portal/ui/button.tsx'
import { ChangeStatus, useChange } from '../../../portal/ui/change.tsx'
import { Field, Form } from '../../../portal/ui/form.tsx'
import { List, Row } from '../../../portal/ui/list.tsx'
import { Badge, Card, Note } from '../../../portal/ui/page.tsx'
import { UserError } from '../../../portal/ui/states.tsx'

const TONES = {
  invited: 'info',
  enrolled: 'good',
  'consent-due': 'warning',
  withdrawn: 'info',
} as const
const RECORD_NUMBER_LENGTH_MAX = 256

interface Props {
  readonly trial: TrialDetails
  readonly reload: () => void
  readonly open: (patient: TrialPatient) => void
}

export function Site(props: Props): JSX.Element {
  const { trial, reload, open } = props
  const isOpen = trial.lockedMs === null
  const rowOf = ({ number, name, state }: TrialDetails['own'][number]): JSX.Element => (
    <Row
      key={number}
      title={name ?? text.participant(number)}
      detail={name === null ? text.unnamed : text.participant(number)}
      aside={<Badge tone={TONES[state]}>{text.states[state]}</Badge>}
      {...(isOpen && name !== null && { onClick: () => open(number) })}
    />
  )
  return (
    <>
      {!isOpen && <Note>{text.locked}</Note>}
      <Card
        title={text.participants}
        lead={isOpen && trial.own.length > 0 && text.participantsHint}
        actions={isOpen && <Button onClick={reload}>{text.refresh}</Button>}
      >
        {trial.own.length === 0 ? <p>{text.nobody}</p> : <List>{trial.own.map(rowOf)}</List>}
        {trial.invited > 0 && <p class="muted">{text.unanswered(trial.invited)}</p>}
      </Card>
      {isOpen && trial.protocol !== null && <ByRecordNumber {...props} />}
    </>
  )
}

function ByRecordNumber({ trial, reload, open }: Props): JSX.Element {
  const { institution } = useNetwork()
  const { client, member } = useSession().staff!
  const change = useChange()
  const [typed, setTyped] = useState('')
  const [error, setError] = useState<string>()
  const [done, setDone] = useState<string>()
  const withPatient = (act: (patient: string) => unknown) => (): unknown =>
    typed.trim() === '' ? setError(text.typeNumber) : act(typed.trim())
  const invite = (patient: string): unknown =>
    change.run(async () => {
      try {
        const whom = { trial: trial.id, patient }
        const { state } = await inviteToTrial(client, institution(member), whom)
        setDone(state === 'invited' ? text.invited(patient) : text.alreadyIn(patient))
      } catch (cause) {
        const code = errorCode(cause)
        if (code === 'TRIAL_PATIENT_NOT_FOUND') throw new UserError(text.noPatient)
        throw code === 'TRIAL_REFUSED' ? new UserError(text.cannotInvite) : cause
      } finally {
        reload()
      }
    })
  return (
    <Card title={text.inviteTitle} lead={text.inviteLead}>
      <Form onSubmit={withPatient(invite)}>
        <Field
          label={text.recordNumber}
          hint={text.recordNumberHint}
          value={typed}
          maxLength={RECORD_NUMBER_LENGTH_MAX}
          error={error}
          onInput={(value) => {
            setTyped(value)
            setError(undefined)
          }}
        />
        <div class="actions">
          <Button kind="primary" submit busy={change.isPending}>
            {text.invite}
          </Button>
          <Button onClick={withPatient(open)}>{text.openForms}</Button>
        </div>
      </Form>
      <ChangeStatus change={change}>{done}</ChangeStatus>
    </Card>
  )
}
