/** Saves the account as a wallet file, which the command line opens. */
import type { JSX } from 'preact'
import { sealWalletFile } from 'stele/portal'
import { usePortal } from '../app/session.ts'
import { text } from '../text/wallet-file.ts'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { download } from '../ui/download.ts'
import { Card, Note, Page } from '../ui/page.tsx'
import { UserError } from '../ui/states.tsx'
import { PassphraseForm } from './passphrase-form.tsx'
import { Confirmed } from './unlock.tsx'
import { upkeep } from './upkeep.ts'
import { currentVault } from './vault.ts'

export const FILE_NAME = 'stele-wallet.json'

export default function SaveFile(): JSX.Element {
  return (
    <Page title={text.save} lead={text.saveLead} back="/account">
      <SaveFileForm />
    </Page>
  )
}

export function SaveFileForm(): JSX.Element {
  const { network } = usePortal()
  const saving = useChange('read')
  async function save(passphrase: string): Promise<void> {
    const vault = currentVault()!
    // Another device may have joined a hospital, or replaced the keys.
    const states = (await upkeep(network, vault)).map(({ state }) => state)
    if (states.includes('rotating')) throw new UserError(text.rotating)
    if (states.every((state) => state === 'shutOut')) throw new UserError(text.nothingToSave)
    download(FILE_NAME, await sealWalletFile(vault.openWallet().wallet, passphrase))
  }
  return (
    <Confirmed>
      <Card>
        <Note tone="warning">{text.saveWarning}</Note>
        <PassphraseForm
          action={text.download}
          busy={saving.isPending}
          onChosen={(passphrase) => saving.run(() => save(passphrase))}
        />
        <ChangeStatus change={saving} pending={text.working}>
          {text.saved(FILE_NAME)}
        </ChangeStatus>
      </Card>
    </Confirmed>
  )
}
