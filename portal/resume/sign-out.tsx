/** The button with which staff sign out. Unlike a lock, that deletes their work, so it asks first. */
import type { JSX } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { usePortal } from '../app/session.ts'
import { text as common } from '../text/common.ts'
import { text } from '../text/sign-out.ts'
import { Button } from '../ui/button.tsx'
import { Dialog } from '../ui/dialog.tsx'
import { Note } from '../ui/page.tsx'
import { otherTabs } from './resume.ts'
import { work } from './work.ts'

// The first screen has little room, so it loads all of this with one import.
export { forgetWork, resumeWork } from './resume.ts'

export function SignOut({ look = '' }: { readonly look?: string }): JSX.Element {
  const { signOut } = usePortal()
  const [isAsking, setAsking] = useState(false)
  useEffect(() => {
    otherTabs.addEventListener('signout', signOut)
    return () => otherTabs.removeEventListener('signout', signOut)
  }, [signOut])
  const close = (): void => setAsking(false)
  const { drafts } = work.get()
  return (
    <>
      <button class={`button ${look}`} onClick={() => setAsking(true)}>
        {text.signOut}
      </button>
      {isAsking && (
        <Dialog title={text.question} onClose={close}>
          <p>{text.deletes}</p>
          {drafts.length > 0 && <Note tone="warning">{text.unsaved(drafts.length)}</Note>}
          <div class="actions">
            <Button onClick={close}>{common.cancel}</Button>
            <Button kind={drafts.length > 0 ? 'danger' : 'primary'} onClick={signOut}>
              {text.confirm}
            </Button>
          </div>
        </Dialog>
      )}
    </>
  )
}
