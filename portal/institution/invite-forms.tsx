/** The forms that invite a patient or a colleague. */
import type { ComponentChildren, JSX } from 'preact'
import { useState } from 'preact/hooks'
import { attributeValues, createInvitation } from 'stele/portal'
import type {
  InvitedPatient,
  Invitee,
  NewInvitation,
  OwnPatient,
  Role,
  Specialty,
  StaffMember,
} from 'stele/portal'
import { roleName } from '../text/common.ts'
import { text } from '../text/staff/invite.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { Check, Field, Form, Select, type Option } from '../ui/form.tsx'
import { Card, Note, Page } from '../ui/page.tsx'
import { explainWith, useStaff } from './use-staff.ts'
import { useOwnNumberKind } from './own-numbers.tsx'
import { RoleNote } from './role-note.tsx'

interface Props {
  readonly onBack: () => void
  readonly onMade: (invitation: NewInvitation) => void
}

/** By the kind of an account that has no certified role. */
const DEFAULT_ROLES: Readonly<Record<string, Role>> = {
  auditor: 'privacy-officer',
  researcher: 'researcher',
}

const optionsOf = <T extends string>(attribute: 'role' | 'specialty'): Option<T>[] =>
  Object.keys(attributeValues(attribute)!)
    .sort()
    .map((word) => ({ value: word as T, label: roleName(word) }))

export function InviteForm(
  props: Props & {
    readonly title: string
    readonly action?: string
    readonly invitee: Invitee
    readonly children: ComponentChildren
  },
): JSX.Element {
  const { client, at } = useStaff()
  const change = useChange()
  const submit = (): Promise<boolean> =>
    change.run(() =>
      createInvitation(client, at, props.invitee).then(props.onMade, explainWith(text.refused)),
    )
  return (
    <Page title={props.title} back={props.onBack}>
      <Card>
        <Form onSubmit={submit}>
          {props.children}
          <Button kind="primary" submit busy={change.isPending}>
            {props.action ?? text.create}
          </Button>
          <ChangeStatus change={change} />
        </Form>
      </Card>
    </Page>
  )
}

/** The fields that name a patient. With `stored`, the invitation leads to that patient's account. */
export function usePatientFields(
  stored: OwnPatient | undefined,
  labels: { readonly name: string; readonly birthDate: string; readonly hint?: string },
): { patient: InvitedPatient; fields: JSX.Element } {
  const [name, setName] = useState(stored?.name ?? '')
  const [birthDate, setBirthDate] = useState(
    stored?.birthDate.length === 10 ? stored.birthDate : '',
  )
  const [number, setNumber] = useState('')
  const { fields: kindFields, kind: system, isLoading } = useOwnNumberKind()
  const hasNumber = stored === undefined && number.trim() !== ''
  const patient: InvitedPatient = {
    name: name.trim(),
    birthDate,
    ...(stored && { account: stored.account }),
    ...(hasNumber && { identifier: { system, value: number.trim() } }),
  }
  const fields = (
    <>
      {stored && <Note>{text.hasRecords}</Note>}
      <Field label={labels.name} value={name} onInput={setName} required />
      <Field
        type="date"
        label={labels.birthDate}
        hint={labels.hint}
        value={birthDate}
        onInput={setBirthDate}
        required
      />
      {!stored && !isLoading && (
        <Field label={text.number} hint={text.numberHint} value={number} onInput={setNumber} />
      )}
      {hasNumber && kindFields}
    </>
  )
  return { patient, fields }
}

/** `same` is an account that the person has already. The new one is linked to it, or replaces it. */
export function StaffForm({
  same,
  isLost = false,
  ...props
}: Props & { readonly same?: StaffMember; readonly isLost?: boolean }): JSX.Element {
  const [name, setName] = useState(same?.name ?? '')
  const [role, setRole] = useState(
    (same?.role?.value ?? DEFAULT_ROLES[same?.kind ?? ''] ?? 'physician') as Role,
  )
  const [specialty, setSpecialty] = useState(same?.specialty?.value as Specialty | undefined)
  const [licensed, setLicensed] = useState(
    isLost && same?.licence?.value === 'active' && same.licence.untilMs > Date.now(),
  )
  const invitee: Invitee = {
    kind: 'staff',
    name: name.trim(),
    role,
    licensed,
    ...(specialty && { specialty }),
    ...(same && (isLost ? { replaces: same.account } : { sameAs: same.account })),
  }
  return (
    <InviteForm
      {...props}
      title={isLost ? text.replace : text.colleague}
      action={isLost ? text.shutAndInvite : text.create}
      invitee={invitee}
    >
      {isLost ? (
        <Note tone="warning">{text.willReplace}</Note>
      ) : (
        <Note>{same ? text.willLink : text.hasSignIn}</Note>
      )}
      <Field label={text.name} value={name} onInput={setName} required />
      <Select<Role> label={text.role} options={optionsOf('role')} value={role} onChange={setRole} />
      <RoleNote role={role} />
      <Select<Specialty | undefined>
        label={text.specialty}
        options={[
          { value: undefined, label: text.noSpecialty },
          ...optionsOf<Specialty>('specialty'),
        ]}
        value={specialty}
        onChange={setSpecialty}
      />
      <Check
        label={text.licensed}
        hint={text.licensedHint}
        checked={licensed}
        onChange={setLicensed}
      />
    </InviteForm>
  )
}
