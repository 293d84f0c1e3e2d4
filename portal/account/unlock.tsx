/** Asks for the passkey or the passphrase of the wallet on this device. */
import type { ComponentChildren, JSX } from 'preact'
import { useState } from 'preact/hooks'
import { useSettings } from '../app/session.ts'
import { text } from '../text/account.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { Field, Form } from '../ui/form.tsx'
import { Loaded, useLoad, type Load } from '../ui/load.tsx'
import { Card } from '../ui/page.tsx'
import { keyByPasskey } from './passkey.ts'
import { readStored, type Locks } from './storage.ts'
import { Vault } from './vault.ts'

/** How this device's wallet is locked, or null if it has none. */
export function useLocks(): Load<Locks | null> {
  const { chain } = useSettings()
  return useLoad(async () => (await readStored(chain)) ?? null, [chain])
}

export function Unlock(props: {
  readonly locks: Locks
  readonly title: string
  readonly lead?: string
  readonly onOpen: (vault: Vault) => unknown
  readonly children?: ComponentChildren
}): JSX.Element {
  const { locks, title, lead, onOpen, children } = props
  const { chain } = useSettings()
  const [passphrase, setPassphrase] = useState('')
  const unlocking = useChange('read')
  const unlock = (keyOf: (present: Locks) => Promise<Uint8Array>): Promise<boolean> =>
    unlocking.run(async () => {
      // Another tab may have changed the passphrase, and later the wallet.
      const key = await keyOf((await readStored(chain)) ?? locks)
      await onOpen(await Vault.open(key, await readStored(chain)))
    })
  const byPassphrase = async (present: Locks): Promise<Uint8Array> =>
    (await import('./passphrase.ts')).keyByPassphrase(present, passphrase)
  const hasPasskey = locks.passkeys.length > 0
  const busy = unlocking.isPending
  return (
    <Card title={title} lead={lead}>
      {hasPasskey && (
        <Button kind="primary" icon="key" busy={busy} onClick={() => unlock(keyByPasskey)}>
          {text.unlockByPasskey}
        </Button>
      )}
      {locks.passphrase && (
        <Form onSubmit={() => unlock(byPassphrase)}>
          <Field
            label={text.passphrase}
            type="password"
            autocomplete="current-password"
            required
            value={passphrase}
            onInput={setPassphrase}
          />
          <Button submit busy={busy} {...(!hasPasskey && { kind: 'primary' })}>
            {text.unlockByPassphrase}
          </Button>
        </Form>
      )}
      <ChangeStatus change={unlocking} pending={text.unlocking} />
      {children}
    </Card>
  )
}

/** Asks again before a step that would give lasting access to someone at an unlocked screen. */
export function Confirmed({ children }: { readonly children: ComponentChildren }): JSX.Element {
  const stored = useLocks()
  const [isConfirmed, setConfirmed] = useState(false)
  if (isConfirmed) return <>{children}</>
  return (
    <Loaded load={stored}>
      {(locks) =>
        locks && <Unlock locks={locks} title={text.confirm} onOpen={() => setConfirmed(true)} />
      }
    </Loaded>
  )
}
