/** What the patient's and the staff's page share. */
import type { ComponentChildren, JSX } from 'preact'
import { useState } from 'preact/hooks'
import type { Client } from 'stele'
import { errorCode, getFeature, type Verification } from 'stele/portal'
import { text } from '../../../portal/text/add-ons/drugs.ts'
import { Button } from '../../../portal/ui/button.tsx'
import { ChangeStatus, useChange } from '../../../portal/ui/change.tsx'
import { Field, Form } from '../../../portal/ui/form.tsx'
import { Loaded, useLoad } from '../../../portal/ui/load.tsx'
import type { Tone } from '../../../portal/ui/page.tsx'
import { Empty, UserError } from '../../../portal/ui/states.tsx'

export const toneOf = ({ verdict, isFlagged }: Verification): Tone =>
  verdict !== 'genuine' ? 'danger' : isFlagged ? 'warning' : 'good'

export function WhileOn(props: {
  readonly client: Client
  readonly off: string
  readonly children: ComponentChildren
}): JSX.Element {
  const { client, off, children } = props
  const load = useLoad(async () => (await getFeature(client, 'drugs'))?.on === true, [client])
  return (
    <Loaded load={load}>{(isOn) => (isOn ? children : <Empty icon="pill" title={off} />)}</Loaded>
  )
}

/** Shows an answer only for the code that is in the field. */
export function CodeForm(props: {
  readonly label: string
  readonly hint?: string
  readonly check: (code: string) => Promise<JSX.Element>
  readonly children?: ComponentChildren
}): JSX.Element {
  const [code, setCode] = useState('')
  const [answer, setAnswer] = useState<{ code: string; view: JSX.Element }>()
  const change = useChange('read')
  const submit = (): Promise<boolean> =>
    change.run(async () => {
      setAnswer(undefined)
      try {
        setAnswer({ code, view: await props.check(code) })
      } catch (error) {
        throw errorCode(error)?.startsWith('GS1_') ? new UserError(text.badCode) : error
      }
    })
  return (
    <Form onSubmit={submit}>
      <Field
        label={props.label}
        hint={props.hint}
        value={code}
        onInput={setCode}
        required
        maxLength={2048}
      />
      {props.children}
      <div class="actions">
        <Button kind="primary" submit busy={change.isPending}>
          {text.submit}
        </Button>
      </div>
      <ChangeStatus change={change} pending={text.checking} />
      <div role="status" class="stack">
        {answer?.code === code && answer.view}
      </div>
    </Form>
  )
}
