/** Asks for a typed word before an erasure, which cannot be undone. */
import type { ComponentChildren, JSX } from 'preact'
import { useState } from 'preact/hooks'
import { LinksToStop } from '../health-links/links.tsx'
import { text as common } from '../text/common.ts'
import { text } from '../text/records.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { Dialog } from '../ui/dialog.tsx'
import { Field, Form } from '../ui/form.tsx'
import { Note } from '../ui/page.tsx'

export function ConfirmErasure(props: {
  readonly title: string
  /** Undefined until the dialog shows all that she has to know. */
  readonly erase: (() => Promise<void>) | undefined
  readonly onClose: () => void
  readonly children: ComponentChildren
}): JSX.Element {
  const { title, erase, onClose, children } = props
  const [typed, setTyped] = useState('')
  const [error, setError] = useState<string>()
  const change = useChange()
  async function submit(): Promise<void> {
    if (erase === undefined) return
    const isMeant = typed.trim().toUpperCase() === text.word
    setError(isMeant ? undefined : text.wrongWord(text.word))
    if (isMeant && (await change.run(erase))) onClose()
  }
  return (
    <Dialog title={title} onClose={onClose}>
      {children}
      <Note tone="danger">{text.noUndo}</Note>
      <Form onSubmit={submit}>
        <Field label={text.typeWord(text.word)} value={typed} onInput={setTyped} error={error} />
        <ChangeStatus change={change} pending={text.erasing} />
        <div class="actions">
          {erase && (
            <Button kind="danger" submit busy={change.isPending}>
              {text.confirm}
            </Button>
          )}
          <Button busy={change.isPending} onClick={onClose}>
            {common.cancel}
          </Button>
        </div>
      </Form>
      <LinksToStop />
    </Dialog>
  )
}
