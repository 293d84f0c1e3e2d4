/** The parts of the staff's form for a draft that outlives a lock. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { text as common } from '../text/common.ts'
import { text } from '../text/staff/writing-staff.ts'
import { text as shared } from '../text/writing.ts'
import { Button } from '../ui/button.tsx'
import { Dialog } from '../ui/dialog.tsx'
import { List, Row } from '../ui/list.tsx'
import { Note } from '../ui/page.tsx'

/** Takes one name away for each attached file, because a camera gives several pages the same name. */
export function withoutAttached(lost: readonly string[], attached: readonly File[]): string[] {
  const left = [...lost]
  for (const { name } of attached) if (left.includes(name)) left.splice(left.indexOf(name), 1)
  return left
}

export function LostFiles(props: {
  readonly names: readonly string[]
  readonly onChange: (names: readonly string[]) => void
}): JSX.Element | null {
  const { names, onChange } = props
  if (names.length === 0) return null
  return (
    <>
      <Note tone="warning">{text.lostFiles}</Note>
      <List>
        {names.map((name, at) => (
          <Row
            key={at}
            icon="alert"
            title={<span class="written">{name}</span>}
            aside={
              <Button
                kind="quiet"
                label={shared.removeFile(name)}
                onClick={() => onChange(names.toSpliced(at, 1))}
              >
                {shared.remove}
              </Button>
            }
          />
        ))}
      </List>
    </>
  )
}

export function Discard({ onDiscard }: { readonly onDiscard: () => void }): JSX.Element {
  const [isAsking, setAsking] = useState(false)
  const close = (): void => setAsking(false)
  return (
    <>
      <Button kind="quiet" onClick={() => setAsking(true)}>
        {text.discard}
      </Button>
      {isAsking && (
        <Dialog title={text.discardQuestion} onClose={close}>
          <p>{text.discardWarning}</p>
          <div class="actions">
            <Button onClick={close}>{common.cancel}</Button>
            <Button kind="danger" onClick={onDiscard}>
              {text.confirmDiscard}
            </Button>
          </div>
        </Dialog>
      )}
    </>
  )
}
