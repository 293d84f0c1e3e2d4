/** The steps in which staff invite a patient who has joined before. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { createInvitation, type NewInvitation, type OwnPatient } from 'stele/portal'
import { InvitationLink } from '../institution/invitation-link.tsx'
import { InviteFor } from '../representatives/invite.tsx'
import { explainWith, useStaff } from '../institution/use-staff.ts'
import { text } from '../text/staff/approvals-staff.ts'
import { text as invite } from '../text/staff/invite.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { Check, Field, Form } from '../ui/form.tsx'
import { Card, Page } from '../ui/page.tsx'
import { UserError } from '../ui/states.tsx'
import { Access } from './account-access.tsx'

export function InviteAgain(props: {
  readonly patient: OwnPatient
  readonly onDone: () => void
}): JSX.Element {
  const { patient, onDone } = props
  const { name, account } = patient
  const { client, at } = useStaff()
  const [birthDate, setBirthDate] = useState(
    patient.birthDate.length === 10 ? patient.birthDate : '',
  )
  const [isChecked, setChecked] = useState(false)
  const [needsNewAccount, setNewAccount] = useState(false)
  const [invitation, setInvitation] = useState<NewInvitation>()
  const change = useChange()
  if (needsNewAccount) return <InviteToNewAccount onDone={onDone} />
  if (invitation !== undefined) return <InvitationLink invitation={invitation} onDone={onDone} />
  const submit = (): Promise<boolean> =>
    change.run(async () => {
      if (!isChecked) throw new UserError(text.checkFirst)
      const invitee = { kind: 'recovery', name, birthDate, account } as const
      setInvitation(await createInvitation(client, at, invitee).catch(explainWith(text.refused)))
    })
  return (
    <Page
      title={text.inviteAgainOf(name)}
      tabTitle={text.inviteAgain}
      lead={text.lostLead}
      back={onDone}
    >
      <Card>
        <Form onSubmit={submit}>
          <Field
            type="date"
            label={invite.birthDate}
            hint={invite.birthDateHint}
            value={birthDate}
            onInput={setBirthDate}
            required
          />
          <Check
            label={text.identityChecked}
            hint={text.identityHint}
            checked={isChecked}
            onChange={setChecked}
          />
          <Button kind="primary" submit busy={change.isPending}>
            {invite.create}
          </Button>
          <ChangeStatus change={change} />
        </Form>
      </Card>
      <Card>
        <Access patient={account} onNewAccount={() => setNewAccount(true)} />
      </Card>
    </Page>
  )
}

export function InviteToNewAccount({ onDone }: { readonly onDone: () => void }): JSX.Element {
  return <InviteFor kind="patient" stored={undefined} onDone={onDone} />
}
