/** A modal question. It is open for as long as it is rendered. */
import type { ComponentChildren, JSX } from 'preact'
import { useContext, useId, useLayoutEffect, useRef } from 'preact/hooks'
import { PortalContext } from '../app/session.ts'

interface Props {
  readonly title: string
  /** Called on Escape. The dialog stays open if the event's default is prevented. */
  readonly onClose: (event?: Event) => void
  readonly children: ComponentChildren
}

export function Dialog({ title, onClose, children }: Props): JSX.Element {
  const element = useRef<HTMLDialogElement>(null)
  const id = useId()
  const ward = useContext(PortalContext)?.session?.ward
  useLayoutEffect(() => {
    const dialog = element.current!
    dialog.showModal()
    // Closing gives the focus back to where it was.
    return () => dialog.close()
  }, [])
  return (
    <dialog ref={element} aria-labelledby={id} onCancel={onClose}>
      <div class="stack">
        <h2 id={id}>{title}</h2>
        {ward && <p class="whose">{ward.banner}</p>}
        {children}
      </div>
    </dialog>
  )
}
