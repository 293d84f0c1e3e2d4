/** Certifies or withdraws one person's role, specialty and licence. */
import type { ComponentChildren, JSX } from 'preact'
import { useState } from 'preact/hooks'
import { attributeValues, certifyStaff, STAFF_ATTRIBUTES, type Role } from 'stele/portal'
import type { Certified, StaffAttribute, StaffMember } from 'stele/portal'
import { text as common, roleName } from '../text/common.ts'
import { text } from '../text/staff/staff.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange, type Change } from '../ui/change.tsx'
import { Dialog } from '../ui/dialog.tsx'
import { Field, Form, Select } from '../ui/form.tsx'
import { formatDate } from '../ui/format.ts'
import { List, Row } from '../ui/list.tsx'
import { Card, Note, Page } from '../ui/page.tsx'
import { explainWith, useStaff } from './use-staff.ts'
import { RoleNote } from './role-note.tsx'

const YEAR_MS = 365 * 86_400_000

function stateOf(certified: Certified | undefined): string {
  if (certified === undefined) return text.notCertified
  const sentence = certified.untilMs > Date.now() ? text.certifiedUntil : text.ended
  return sentence(roleName(certified.value), formatDate(certified.untilMs))
}

export function StaffPerson(props: {
  readonly person: StaffMember
  readonly isSelf: boolean
  readonly onChange: () => void
  readonly onBack: () => void
  readonly children: ComponentChildren
}): JSX.Element {
  const { person, isSelf } = props
  const { client, at } = useStaff()
  const [editing, setEditing] = useState<StaffAttribute>()
  const change = useChange()
  const save = (attribute: StaffAttribute, certified: Certified | null): Promise<boolean> =>
    change.run(async () => {
      await certifyStaff(client, at, { account: person.account, attribute, certified }).catch(
        explainWith(text.refused),
      )
      props.onChange()
      setEditing(undefined)
    })
  const edit = (attribute: StaffAttribute): void => {
    change.reset()
    setEditing(attribute)
  }
  return (
    <Page title={person.name} tabTitle={text.personTab} back={props.onBack}>
      {isSelf && <Note>{text.own}</Note>}
      <Card>
        <List>
          {STAFF_ATTRIBUTES.map((attribute) => (
            <Row
              key={attribute}
              title={text.attributes[attribute]}
              detail={stateOf(person[attribute])}
              aside={
                !isSelf && (
                  <Button
                    label={text.changeOf(text.attributes[attribute])}
                    onClick={() => edit(attribute)}
                  >
                    {text.change}
                  </Button>
                )
              }
            />
          ))}
        </List>
      </Card>
      {props.children}
      {editing === undefined ? (
        <ChangeStatus change={change}>{text.saved}</ChangeStatus>
      ) : (
        <Edit
          attribute={editing}
          present={person[editing]}
          change={change}
          onSave={(certified) => save(editing, certified)}
          onClose={() => setEditing(undefined)}
        />
      )}
    </Page>
  )
}

function Edit(props: {
  readonly attribute: StaffAttribute
  readonly present: Certified | undefined
  readonly change: Change
  readonly onSave: (certified: Certified | null) => unknown
  readonly onClose: () => void
}): JSX.Element {
  const { attribute, present, change, onSave, onClose } = props
  const words = Object.keys(attributeValues(attribute)!).sort()
  const [value, setValue] = useState(
    present?.value ?? (attribute === 'role' ? 'physician' : words[0]!),
  )
  const [day, setDay] = useState(new Date(Date.now() + YEAR_MS).toISOString().slice(0, 10))
  const untilMs = new Date(`${day}T23:59:59`).getTime()
  const isValid = untilMs > Date.now() && untilMs < Date.now() + 10 * YEAR_MS
  const label = text.attributes[attribute]
  return (
    <Dialog title={text.changeOf(label)} onClose={onClose}>
      <Form onSubmit={() => isValid && onSave({ value, untilMs })}>
        <Select
          label={label}
          options={words.map((word) => ({ value: word, label: roleName(word) }))}
          value={value}
          onChange={setValue}
        />
        <Field
          type="date"
          label={text.until}
          value={day}
          onInput={setDay}
          error={isValid ? undefined : text.badDay}
        />
        {attribute === 'role' && <RoleNote role={value as Role} />}
        {attribute === 'licence' && <p class="muted">{text.licenceHint}</p>}
        <div class="actions">
          <Button kind="primary" submit busy={change.isPending}>
            {text.certify}
          </Button>
          {present && (
            <Button kind="danger" busy={change.isPending} onClick={() => onSave(null)}>
              {text.withdraw}
            </Button>
          )}
          <Button kind="quiet" onClick={onClose}>
            {common.cancel}
          </Button>
        </div>
        <ChangeStatus change={change} />
      </Form>
    </Dialog>
  )
}
