/** Lets a person take the account in this browser elsewhere, as her code or as a file. It needs no network. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { sealWalletFile, type PortalSettings } from 'stele/portal'
import { AutoLock } from '../account/auto-lock.tsx'
import { PassphraseForm } from '../account/passphrase-form.tsx'
import { CodeCard } from '../account/recovery-code.tsx'
import { FILE_NAME } from '../account/save-file.tsx'
import { Unlock, useLocks } from '../account/unlock.tsx'
import type { Vault } from '../account/vault.ts'
import { text } from '../text/departed.ts'
import { text as fileText } from '../text/wallet-file.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { download } from '../ui/download.ts'
import { Loaded } from '../ui/load.tsx'
import { Card, Note } from '../ui/page.tsx'

/** A new page is the only sure way to drop the keys from memory. */
const lock = (): void => location.reload()

export function OwnKeys({ settings }: { readonly settings: PortalSettings }): JSX.Element {
  const { successor, hasPassedCodes } = settings.left!
  const stored = useLocks()
  const [vault, setVault] = useState<Vault>()
  const codeWorksAt = hasPassedCodes ? successor : undefined
  if (vault === undefined) {
    const title = codeWorksAt ? text.lostCode : text.takeAccount
    const lead = codeWorksAt ? text.unlockForCode : text.unlockForFile
    return (
      <Loaded load={stored}>
        {(locks) => locks && <Unlock locks={locks} title={title} lead={lead} onOpen={setVault} />}
      </Loaded>
    )
  }
  return (
    <>
      {codeWorksAt && (
        <>
          <h2>{text.yourCode}</h2>
          <CodeCard code={vault.keyring.recovery.code} at={[codeWorksAt]} />
        </>
      )}
      <SaveWallet vault={vault} lead={codeWorksAt ? text.fileIfCodeFails : text.fileUse} />
      <Button icon="lock" onClick={lock}>
        {text.lock}
      </Button>
      <AutoLock onLock={lock} />
    </>
  )
}

function SaveWallet(props: { readonly vault: Vault; readonly lead: string }): JSX.Element {
  const saving = useChange('read')
  const save = async (passphrase: string): Promise<void> =>
    download(FILE_NAME, await sealWalletFile(props.vault.openWallet().wallet, passphrase))
  return (
    <Card title={fileText.save} lead={props.lead}>
      <Note tone="warning">{fileText.saveWarning}</Note>
      <PassphraseForm
        action={fileText.download}
        busy={saving.isPending}
        onChosen={(passphrase) => saving.run(() => save(passphrase))}
      />
      <ChangeStatus change={saving} pending={fileText.working}>
        {text.fileSaved}
      </ChangeStatus>
    </Card>
  )
}
