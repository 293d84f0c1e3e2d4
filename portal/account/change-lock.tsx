/** Adds a passkey, or sets a new passphrase, on this device. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { text } from '../text/account-screens.ts'
import { Note, Page } from '../ui/page.tsx'
import { Protect } from './protect.tsx'
import { Confirmed } from './unlock.tsx'
import { currentVault, type AddLock } from './vault.ts'

export default function ChangeLock(): JSX.Element {
  const [isSaved, setSaved] = useState(false)
  const save = async (lock: AddLock): Promise<void> => {
    await currentVault()!.addLock(lock)
    setSaved(true)
  }
  return (
    <Page title={text.changeLock} lead={text.changeLockLead} back="/account">
      <Confirmed>{!isSaved && <Protect onLock={save} />}</Confirmed>
      <div role="status" class="status">
        {isSaved && <Note tone="good">{text.lockSaved}</Note>}
      </div>
    </Page>
  )
}
