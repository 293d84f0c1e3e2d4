/** Puts a wallet on this device from a copy, after a recovery code or a device link opened it. */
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

export function Restore({ copy }: { readonly copy: WalletCopy }): JSX.Element {
  const stored = useLocks()
  const [mayReplace, setReplace] = useState(false)
  const [vault, setVault] = useState<Vault>()
  const create = async (lock: AddLock): Promise<void> =>
    setVault(await Vault.create({ ...copy, joinings: [], isCodeNew: false }, lock, mayReplace))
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
    navigate(hospitals.some(({ error }) => error) ? '/account' : '/', { replace: true })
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
