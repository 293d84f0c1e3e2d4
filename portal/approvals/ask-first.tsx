/** A button that asks before it acts. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { text } from '../text/common.ts'
import { Button } from '../ui/button.tsx'
import { Dialog } from '../ui/dialog.tsx'

export function AskFirst(
  props: Readonly<Record<'label' | 'question' | 'lead' | 'yes', string>> & {
    readonly busy: boolean
    readonly onYes: () => unknown
  },
): JSX.Element {
  const [isAsking, setAsking] = useState(false)
  function agree(): void {
    setAsking(false)
    props.onYes()
  }
  return (
    <>
      <Button busy={props.busy} onClick={() => setAsking(true)}>
        {props.label}
      </Button>
      {isAsking && (
        <Dialog title={props.question} onClose={() => setAsking(false)}>
          <p>{props.lead}</p>
          <div class="actions">
            <Button onClick={() => setAsking(false)}>{text.cancel}</Button>
            <Button kind="danger" onClick={agree}>
              {props.yes}
            </Button>
          </div>
        </Dialog>
      )}
    </>
  )
}
