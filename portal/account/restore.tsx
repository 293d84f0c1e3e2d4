/** Puts a wallet on this device from a recovery code, a device link or a wallet file. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import type { WalletCopy } from 'stele/portal'
import { navigate } from '../app/router.ts'
import { usePortal } from '../app/session.ts'
import { text } from '../text/account-screens.ts'
import { Button } from '../ui/button.tsx'
import { Loaded, useLoad } from '../ui/load.tsx'
import { Card, Note } from '../ui/page.tsx'
import { refresh } from './enter.ts'
import { Protect } from './protect.tsx'
import { useLocks } from './unlock.tsx'
import { Vault, type AddLock } from './vault.ts'

export function Restore({
  copy,
  isCodeNew = false,
}: {
  readonly copy: WalletCopy
  readonly isCodeNew?: boolean
}): JSX.Element {
  const stored = useLocks()
  const [mayReplace, setReplace] = useState(false)
  const [vault, setVault] = useState<Vault>()
  const create = async (lock: AddLock): Promise<void> =>
    setVault(await Vault.create({ ...copy, joinings: [], isCodeNew }, lock, mayReplace))
  if (vault !== undefined) return <Finish vault={vault} />
  return (
    <>
      <Note tone="good">{text.found(copy.name)}</Note>
      <Loaded load={stored}>
        {(locks) =>
          locks === null || mayReplace ? (
            <Protect onLock={create} />
          ) : (
            <Card title={text.replace} tone="warning">
              <p>{text.replaceLead}</p>
              <div class="actions">
                <Button kind="danger" onClick={() => setReplace(true)}>
                  {text.yesReplace}
                </Button>
                <Button to="/">{text.no}</Button>
              </div>
            </Card>
          )
        }
      </Loaded>
    </>
  )
}

function Finish({ vault }: { readonly vault: Vault }): JSX.Element {
  const portal = usePortal()
  const finished = useLoad(async () => {
    const hospitals = await refresh(portal, vault)
    const hasProblem = hospitals.some(({ error, state }) => error || state === 'shutOut')
    const next = vault.keyring.isCodeNew ? '/account/code' : '/'
    navigate(hasProblem ? '/account' : next, { replace: true })
  }, [vault])
  return (
    <Loaded load={finished} label={text.settingUp}>
      {() => null}
    </Loaded>
  )
}

export function LockFirst(): JSX.Element {
  return <Note>{text.lockFirst}</Note>
}
