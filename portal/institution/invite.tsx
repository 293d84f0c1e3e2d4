/** Finds a stored patient, starts an invitation, and lists the open ones. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { cancelInvitation, findOwnPatients, listInvitations } from 'stele/portal'
import { dateWords } from 'stele/summary'
import type { Invitation, NewInvitation, OwnPatient } from 'stele/portal'
import { roleName } from '../text/common.ts'
import { text } from '../text/staff/invite.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { Field, Form } from '../ui/form.tsx'
import { formatDate } from '../ui/format.ts'
import { List, Row } from '../ui/list.tsx'
import { Loaded, useLoad } from '../ui/load.tsx'
import { Card, Page } from '../ui/page.tsx'
import { Empty } from '../ui/states.tsx'
import { InvitationLink } from './invitation-link.tsx'
import { StaffForm } from './invite-forms.tsx'
import { explainWith, useStaff } from './use-staff.ts'
import { ErasureReviews } from './erasure-reviews.tsx'
import { Requests } from '../approvals/requests.tsx'
import { InviteAgain } from '../recovery/invite-again.tsx'
import { text as again } from '../text/staff/approvals-staff.ts'
import { InviteFor } from '../representatives/invite.tsx'
import { text as acting } from '../text/staff/representatives-staff.ts'

type Step =
  | { readonly name: 'start' | 'staff' }
  | { readonly name: 'patient' | 'representative'; readonly stored?: OwnPatient }
  | { readonly name: 'again'; readonly stored: OwnPatient }
  | { readonly name: 'link'; readonly invitation: NewInvitation }

export default function Invite(): JSX.Element {
  const { role } = useStaff()
  const [step, setStep] = useState<Step>({ name: 'start' })
  const onBack = (): void => setStep({ name: 'start' })
  const onMade = (invitation: NewInvitation): void => setStep({ name: 'link', invitation })
  if (step.name === 'patient' || step.name === 'representative')
    return <InviteFor kind={step.name} stored={step.stored} onDone={onBack} />
  if (step.name === 'again') return <InviteAgain patient={step.stored} onDone={onBack} />
  if (step.name === 'staff') return <StaffForm {...{ onBack, onMade }} />
  if (step.name === 'link') return <InvitationLink invitation={step.invitation} onDone={onBack} />
  return (
    <Page title={text.title} lead={text.lead}>
      <ErasureReviews />
      <div class="actions">
        <Button kind="primary" icon="invite" onClick={() => setStep({ name: 'patient' })}>
          {text.patient}
        </Button>
        <Button icon="heart" onClick={() => setStep({ name: 'representative' })}>
          {acting.invite}
        </Button>
        {role === 'administrator' && (
          <Button icon="people" onClick={() => setStep({ name: 'staff' })}>
            {text.colleague}
          </Button>
        )}
      </div>
      <FindPatient
        onRepresent={(stored) => setStep({ name: 'representative', stored })}
        onInvite={(stored) =>
          setStep(stored.hasJoined ? { name: 'again', stored } : { name: 'patient', stored })
        }
      />
      <Requests />
      <OpenInvitations />
    </Page>
  )
}

function FindPatient({
  onInvite,
  onRepresent,
}: {
  readonly onRepresent: (patient: OwnPatient) => void
  readonly onInvite: (patient: OwnPatient) => void
}): JSX.Element {
  const { client, at } = useStaff()
  const [typed, setTyped] = useState('')
  const [asked, setAsked] = useState<{ readonly words: string }>()
  const found = useLoad(
    async () => (asked ? findOwnPatients(client, at, asked.words) : []),
    [asked],
  )
  const asideOf = (patient: OwnPatient): JSX.Element =>
    patient.hasJoined ? (
      <Button label={again.inviteAgainOf(patient.name)} onClick={() => onInvite(patient)}>
        {again.inviteAgain}
      </Button>
    ) : (
      <Button label={text.inviteOf(patient.name)} onClick={() => onInvite(patient)}>
        {text.invite}
      </Button>
    )
  return (
    <Card title={text.find} lead={text.findLead}>
      <Form onSubmit={() => setAsked({ words: typed })}>
        <Field
          type="search"
          label={text.findLabel}
          hint={text.findHint}
          value={typed}
          onInput={setTyped}
          maxLength={200}
          required
        />
        <Button icon="search" submit>
          {text.search}
        </Button>
      </Form>
      {asked && (
        <Loaded load={found}>
          {(patients) =>
            patients.length === 0 ? (
              <Empty icon="search" title={text.nobody} />
            ) : (
              <List>
                {patients.map((patient) => (
                  <Row
                    key={patient.account}
                    title={patient.name || text.unnamed}
                    detail={[
                      text.born(dateWords(patient.birthDate)),
                      patient.hasJoined ? text.joined : text.notJoined,
                    ].join(' · ')}
                    aside={asideOf(patient)}
                  >
                    <Button
                      kind="quiet"
                      label={acting.inviteFor(patient.name)}
                      onClick={() => onRepresent(patient)}
                    >
                      {acting.invite}
                    </Button>
                  </Row>
                ))}
              </List>
            )
          }
        </Loaded>
      )}
    </Card>
  )
}

function detailOf({ role, patientName, state, expiresMs }: Invitation): string {
  if (state === 'locked') return text.locked
  const withoutRole = patientName ? acting.aRepresentative(patientName) : text.aPatient
  return text.until(role ? roleName(role) : withoutRole, formatDate(expiresMs))
}

function OpenInvitations(): JSX.Element {
  const { client, at } = useStaff()
  const list = useLoad(
    async () => (await listInvitations(client, at)).filter(({ state }) => state !== 'joined'),
    [client],
  )
  const change = useChange()
  const cancel = ({ id }: Invitation): Promise<boolean> =>
    change.run(() =>
      cancelInvitation(client, at, id).catch(explainWith(text.refused)).finally(list.reload),
    )
  return (
    <Card title={text.open}>
      <ChangeStatus change={change}>{text.cancelled}</ChangeStatus>
      <Loaded load={list}>
        {(open) =>
          open.length === 0 ? (
            <Empty icon="inbox" title={text.noneOpen} />
          ) : (
            <List>
              {open.map((each) => (
                <Row
                  key={each.id}
                  title={each.name}
                  detail={[
                    detailOf(each),
                    ...(each.author ? [text.by(each.author.name)] : []),
                  ].join(' · ')}
                  aside={
                    <Button
                      kind="quiet"
                      label={text.cancelOf(each.name)}
                      busy={change.isPending}
                      onClick={() => cancel(each)}
                    >
                      {text.cancel}
                    </Button>
                  }
                />
              ))}
            </List>
          )
        }
      </Loaded>
    </Card>
  )
}
