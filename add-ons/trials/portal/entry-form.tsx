/** Enters a case report form, or corrects it from its stored values. */
import type { JSX } from 'preact'
import { useLayoutEffect, useState } from 'preact/hooks'
import { enterTrialForm, errorCode, findTrialForm, TRIAL_FORM_NAME } from 'stele/portal'
import type { StoredTrialForm, TrialDetails, TrialField, TrialPatient } from 'stele/portal'
import { useNetwork, useSession } from '../../../portal/app/session.ts'
import { text as common } from '../../../portal/text/common.ts'
import { text } from '../../../portal/text/add-ons/trial-site.ts'
import { Button } from '../../../portal/ui/button.tsx'
import { ChangeStatus, useChange } from '../../../portal/ui/change.tsx'
import { Field, Form } from '../../../portal/ui/form.tsx'
import { Card, Note, Page } from '../../../portal/ui/page.tsx'
import { UserError } from '../../../portal/ui/states.tsx'
import { dayOf, faultOfDay, faultOfValue, valueOf, visitOf } from './draft.ts'
import { AddField, ValueInput } from './entry-fields.tsx'

const REASON_LENGTH_MAX = 2_000

interface Props {
  readonly trial: TrialDetails
  readonly patient: TrialPatient
  /** Names the participant and the trial. */
  readonly who: string
  /** Undefined for a new form that the protocol does not define. */
  readonly name: string | undefined
  readonly forms: readonly StoredTrialForm[]
  /** `saved` says what was saved, if anything was. */
  readonly close: (saved?: string) => void
}

const freeField = (name: string): TrialField => ({
  name,
  label: name,
  type: 'text',
  optional: true,
})

export function EntryForm({ trial, patient, who, name, forms, close }: Props): JSX.Element {
  const { institution } = useNetwork()
  const { client, member } = useSession().staff!
  const definition = name === undefined ? undefined : findTrialForm(trial.protocol, name)
  const earlier = forms.find(({ form }) => form === name)
  const stored = earlier?.content ?? undefined
  const before = new Map(Object.entries(stored?.values ?? {}))
  const storedOf = (field: TrialField): string | undefined =>
    stored && (before.get(field.name) ?? '')

  const change = useChange()
  const [newName, setNewName] = useState('')
  const [day, setDay] = useState(stored === undefined ? '' : dayOf(stored.visitMs))
  const [typed, setTyped] = useState<ReadonlyMap<string, string>>(before)
  const [reason, setReason] = useState('')
  const [isChecked, setChecked] = useState(false)
  const type = (field: string, value: string): void =>
    setTyped((old) => new Map(old).set(field, value))

  // What a failed save said is no longer true once something is changed.
  useLayoutEffect(() => {
    if (change.state === 'failed') change.reset()
  }, [newName, day, typed, reason])

  const defined = definition?.fields ?? []
  const others = [...typed.keys()].filter((each) => !defined.some((field) => field.name === each))
  const inputs = [...defined, ...others.map(freeField)].map((field) => {
    const value = valueOf(field, typed.get(field.name) ?? '', storedOf(field))
    return { field, value, fault: faultOfValue(field, value, storedOf(field)) }
  })
  const form = name ?? newName.trim().toLowerCase()
  const title = definition?.title ?? form
  const isTaken = forms.some((each) => each.form === form) || findTrialForm(trial.protocol, form)
  const nameFault = TRIAL_FORM_NAME.test(form) ? isTaken && text.faults.formTaken : text.faults.name
  const faults = {
    name: name === undefined ? nameFault : undefined,
    day: faultOfDay(day, stored?.visitMs),
    reason: earlier !== undefined && reason.trim() === '' ? text.faults.reason : undefined,
  }
  const shown = (fault: string | undefined): string | undefined => (isChecked ? fault : undefined)

  const save = (): unknown =>
    change.run(async () => {
      setChecked(true)
      if ([...Object.values(faults), ...inputs.map(({ fault }) => fault)].some(Boolean))
        throw new UserError(text.notSaved)
      const given = inputs.filter(({ field, value }) => value !== '' || before.has(field.name))
      if (given.length === 0) throw new UserError(text.empty)
      const visitMs = visitOf(day, stored?.visitMs)
      const isSame = given.every(({ field, value }) => value === before.get(field.name))
      if (isSame && visitMs === stored?.visitMs) throw new UserError(text.unchanged)
      await enterTrialForm(client, institution(member), {
        trial: trial.id,
        patient,
        form,
        visitMs,
        values: Object.fromEntries(given.map(({ field, value }) => [field.name, value])),
        after: earlier?.revision ?? 0,
        ...(earlier !== undefined && { reason: reason.trim() }),
      }).catch((error: unknown) => {
        throw errorCode(error) === 'TRIAL_REFUSED' ? new UserError(text.outdated) : error
      })
      close(earlier === undefined ? text.saved(title) : text.savedCorrection(title))
    })

  const heading = name === undefined ? text.newForm : earlier ? text.correct(title) : title
  return (
    <Page title={heading} tabTitle={text.forms} lead={who} back={() => close()}>
      {earlier && (
        <Note tone={stored ? 'info' : 'warning'}>{stored ? text.correctHint : text.lost}</Note>
      )}
      <Card>
        <Form onSubmit={save}>
          {name === undefined && (
            <Field
              label={text.formName}
              hint={text.formNameHint}
              value={newName}
              error={shown(faults.name)}
              onInput={setNewName}
            />
          )}
          <Field
            type="date"
            label={text.day}
            hint={earlier ? undefined : text.dayHint(trial.windowDays)}
            value={day}
            error={shown(faults.day)}
            onInput={setDay}
          />
          {inputs.map(({ field, fault }) => (
            <ValueInput
              key={field.name}
              field={field}
              value={typed.get(field.name) ?? ''}
              stored={storedOf(field)}
              error={shown(fault)}
              onInput={(value) => type(field.name, value)}
            />
          ))}
          {definition === undefined && <AddField taken={others} add={(field) => type(field, '')} />}
          {earlier && (
            <Field
              label={text.reason}
              hint={text.reasonHint}
              value={reason}
              maxLength={REASON_LENGTH_MAX}
              error={shown(faults.reason)}
              onInput={setReason}
            />
          )}
          <ChangeStatus change={change} />
          <div class="actions">
            <Button kind="primary" submit busy={change.isPending}>
              {earlier ? text.saveCorrection : text.save}
            </Button>
            <Button busy={change.isPending} onClick={() => close()}>
              {common.cancel}
            </Button>
          </div>
        </Form>
      </Card>
    </Page>
  )
}
