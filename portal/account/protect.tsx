/** Lets the person choose a passkey or a passphrase, and hands on the new lock. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { text } from '../text/account-screens.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { Field, Form } from '../ui/form.tsx'
import { Card, Note } from '../ui/page.tsx'
import { newPasskey, NoPasskeys } from './passkey.ts'
import type { AddLock } from './vault.ts'

const PASSPHRASE_MIN = 12
const DISTINCT_MIN = 5

export function Protect({
  onLock,
}: {
  readonly onLock: (lock: AddLock) => Promise<void>
}): JSX.Element {
  const [isByPassphrase, setByPassphrase] = useState(false)
  const [noPasskeys, setNoPasskeys] = useState<string>()
  const [passphrase, setPassphrase] = useState('')
  const [again, setAgain] = useState('')
  const [isTried, setTried] = useState(false)
  const saving = useChange()
  const busy = saving.isPending

  const byPasskey = (): Promise<boolean> =>
    saving.run(async () => {
      try {
        await onLock(await newPasskey())
      } catch (error) {
        if (!(error instanceof NoPasskeys)) throw error
        setNoPasskeys(error.message)
        setByPassphrase(true)
      }
    })
  const isWeak = [...passphrase].length < PASSPHRASE_MIN || new Set(passphrase).size < DISTINCT_MIN
  async function byPassphrase(): Promise<void> {
    setTried(true)
    if (isWeak || again !== passphrase) return
    await saving.run(async () =>
      onLock(await (await import('./passphrase.ts')).newPassphrase(passphrase)),
    )
  }
  const password = { type: 'password', autocomplete: 'new-password', required: true } as const
  const choose = (value: boolean) => (): void => {
    saving.reset()
    setByPassphrase(value)
  }

  return (
    <Card title={text.protect} lead={isByPassphrase ? undefined : text.passkeyLead}>
      <div role="status" class="status">
        {noPasskeys && <Note>{noPasskeys}</Note>}
      </div>
      {isByPassphrase ? (
        <Form onSubmit={byPassphrase}>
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
          <Button kind="primary" submit busy={busy}>
            {text.savePassphrase}
          </Button>
        </Form>
      ) : (
        <Button kind="primary" icon="key" busy={busy} onClick={byPasskey}>
          {text.byPasskey}
        </Button>
      )}
      {noPasskeys === undefined && (
        <Button kind="quiet" busy={busy} onClick={choose(!isByPassphrase)}>
          {isByPassphrase ? text.passkeyInstead : text.passphraseInstead}
        </Button>
      )}
      <ChangeStatus change={saving} pending={text.settingUp} />
    </Card>
  )
}
