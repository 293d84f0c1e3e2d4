/** Lets the person choose a passkey or a passphrase, and hands on the new lock. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { text } from '../text/account-screens.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { Card, Note } from '../ui/page.tsx'
import { newPasskey, NoPasskeys } from './passkey.ts'
import { PassphraseForm } from './passphrase-form.tsx'
import type { AddLock } from './vault.ts'

export function Protect({
  onLock,
}: {
  readonly onLock: (lock: AddLock) => Promise<void>
}): JSX.Element {
  const [isByPassphrase, setByPassphrase] = useState(false)
  const [noPasskeys, setNoPasskeys] = useState<string>()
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
  const byPassphrase = (passphrase: string): Promise<boolean> =>
    saving.run(async () =>
      onLock(await (await import('./passphrase.ts')).newPassphrase(passphrase)),
    )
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
        <PassphraseForm action={text.savePassphrase} busy={busy} onChosen={byPassphrase} />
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
