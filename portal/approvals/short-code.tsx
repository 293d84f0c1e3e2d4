/** The code of a new device's keys: shown on that device, and typed by each approver. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import type { AccountKeys } from 'stele'
import { fingerprintOf, parseFingerprint, publicKeysOf, type PublicKeys } from 'stele/family'
import { text } from '../text/short-code.ts'
import { Button } from '../ui/button.tsx'
import { Field, Form } from '../ui/form.tsx'
import '../account/account.css'

export function ShortCode({ keys }: { readonly keys: AccountKeys }): JSX.Element {
  return (
    <p class="recovery-code short-code" translate={false}>
      {fingerprintOf(publicKeysOf(keys)).replaceAll('-', ' ')}
    </p>
  )
}

/** Compares in this browser, so that a gateway cannot have other keys approved. */
export function CodeForm(props: {
  readonly keys: PublicKeys
  readonly action: string
  readonly busy: boolean
  readonly onMatch: (code: string) => unknown
}): JSX.Element {
  const [typed, setTyped] = useState('')
  const [error, setError] = useState<string>()
  function submit(): void {
    const code = parseFingerprint(typed)
    if (code === undefined) return setError(text.incomplete)
    if (code !== fingerprintOf(props.keys)) return setError(text.differs)
    setError(undefined)
    props.onMatch(code)
  }
  return (
    <Form onSubmit={submit}>
      <Field
        label={text.label}
        hint={text.hint}
        value={typed}
        onInput={setTyped}
        error={error}
        required
      />
      <Button kind="primary" submit busy={props.busy}>
        {props.action}
      </Button>
    </Form>
  )
}
