/** The dialogs that add a device and report one stolen. */
import type { ComponentChildren, JSX } from 'preact'
import { useState } from 'preact/hooks'
import { DEVICE_LABEL_CHARS_MAX, errorCode, registerDevice, revokeDevice } from 'stele/portal'
import type { Device } from 'stele/portal'
import { text as common } from '../../../portal/text/common.ts'
import { text } from '../../../portal/text/add-ons/devices.ts'
import { Button } from '../../../portal/ui/button.tsx'
import { ChangeStatus, useChange } from '../../../portal/ui/change.tsx'
import { Dialog } from '../../../portal/ui/dialog.tsx'
import { Field, Form } from '../../../portal/ui/form.tsx'
import { UserError } from '../../../portal/ui/states.tsx'
import type { HospitalAccount } from './shared.ts'

interface Props extends HospitalAccount {
  readonly onClose: () => void
  readonly onDone: (label: string) => unknown
}

/** A form in a dialog. It stays open, with the problem, if `save` throws. */
export function FormDialog(props: {
  readonly title: string
  readonly submit: string
  readonly kind?: 'primary' | 'danger'
  readonly save: () => Promise<unknown>
  readonly onClose: () => void
  readonly children: ComponentChildren
}): JSX.Element {
  const { title, submit, kind = 'primary', save, onClose, children } = props
  const change = useChange()
  return (
    <Dialog title={title} onClose={onClose}>
      <Form onSubmit={() => change.run(save)}>
        {children}
        <ChangeStatus change={change} />
        <div class="actions">
          <Button kind={kind} submit busy={change.isPending}>
            {submit}
          </Button>
          <Button onClick={onClose}>{common.cancel}</Button>
        </div>
      </Form>
    </Dialog>
  )
}

const REFUSALS: Readonly<Record<string, string>> = {
  DEVICE_KEY_INVALID: text.add.badKey,
  DEVICE_KEY_TAKEN: text.add.taken,
  DEVICE_STOLEN: text.add.stolen,
  DEVICE_LIMIT: text.add.tooMany,
}

export function AddDevice({ client, at, onClose, onDone }: Props): JSX.Element {
  const [label, setLabel] = useState('')
  const [key, setKey] = useState('')
  async function save(): Promise<void> {
    await registerDevice(client, at, { key, label }).catch((error: unknown) => {
      const message = REFUSALS[errorCode(error) ?? '']
      throw message === undefined ? error : new UserError(message)
    })
    onDone(label)
  }
  return (
    <FormDialog title={text.add.title} submit={text.add.submit} save={save} onClose={onClose}>
      <p>{text.add.lead}</p>
      <Field
        label={text.add.label}
        hint={text.add.labelHint}
        value={label}
        onInput={setLabel}
        maxLength={DEVICE_LABEL_CHARS_MAX}
        required
      />
      <Field label={text.add.key} hint={text.add.keyHint} value={key} onInput={setKey} required />
    </FormDialog>
  )
}

export function ReportStolen(props: Props & { readonly device: Device }): JSX.Element {
  const { client, at, device, onClose, onDone } = props
  const words = text.stolen
  const [day, setDay] = useState('')
  async function save(): Promise<void> {
    // Without a zone, this is midnight where the patient is.
    const sinceMs = Date.parse(`${day}T00:00`)
    if (!(sinceMs >= 0 && sinceMs <= Date.now())) throw new UserError(words.badDay)
    await revokeDevice(client, at, device, sinceMs)
    onDone(device.label)
  }
  const title = words.title(device.label)
  return (
    <FormDialog title={title} submit={words.submit} kind="danger" save={save} onClose={onClose}>
      <p>{words.lead}</p>
      <Field
        type="date"
        label={words.since}
        hint={words.sinceHint}
        value={day}
        onInput={setDay}
        required
      />
    </FormDialog>
  )
}
