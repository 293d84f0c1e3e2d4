/** Asks twice for a new passphrase, and refuses a weak one. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { text } from '../text/account-screens.ts'
import { Button } from '../ui/button.tsx'
import { Field, Form } from '../ui/form.tsx'

const PASSPHRASE_MIN = 12
const DISTINCT_MIN = 5

export function PassphraseForm(props: {
  readonly action: string
  readonly busy: boolean
  readonly onChosen: (passphrase: string) => unknown
}): JSX.Element {
  const [passphrase, setPassphrase] = useState('')
  const [again, setAgain] = useState('')
  const [isTried, setTried] = useState(false)
  const isWeak = [...passphrase].length < PASSPHRASE_MIN || new Set(passphrase).size < DISTINCT_MIN
  function submit(): void {
    setTried(true)
    if (!isWeak && again === passphrase) props.onChosen(passphrase)
  }
  const password = { type: 'password', autocomplete: 'new-password', required: true } as const
  return (
    <Form onSubmit={submit}>
      <Field
        {...password}
        label={text.newPassphrase}
        hint={text.passphraseHint(PASSPHRASE_MIN)}
        error={isTried && isWeak ? text.passphraseWeak(PASSPHRASE_MIN) : undefined}
        value={passphrase}
        onInput={setPassphrase}
      />
      <Field
        {...password}
        label={text.passphraseAgain}
        error={isTried && again !== passphrase ? text.passphraseDiffers : undefined}
        value={again}
        onInput={setAgain}
      />
      <Button kind="primary" submit busy={props.busy}>
        {props.action}
      </Button>
    </Form>
  )
}
