/** Takes codes from a scanner that types them, or from a person, and lists what came of each. */
import type { JSX } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import { text } from '../../../../portal/text/add-ons/pharmacy.ts'
import { Button } from '../../../../portal/ui/button.tsx'
import { Field, Form } from '../../../../portal/ui/form.tsx'
import { Card } from '../../../../portal/ui/page.tsx'

const GROUP_SEPARATOR = '\u001d'

/**
 * Sends a scanner's keys to the field, wherever the focus is. Otherwise a scan would be lost after
 * any click, and its closing Enter would press the button that has the focus.
 */
function catchKey(event: KeyboardEvent, field: HTMLInputElement): void {
  const { key, code, ctrlKey, altKey, metaKey } = event
  if (metaKey || document.querySelector('dialog[open]')) return
  // A scanner types the group separator as Ctrl+], which a text field ignores.
  if (ctrlKey && !altKey && (key === ']' || code === 'BracketRight')) {
    event.preventDefault()
    field.focus()
    field.setRangeText(GROUP_SEPARATOR, field.selectionStart!, field.selectionEnd!, 'end')
    field.dispatchEvent(new Event('input'))
  } else if (/^\S$/.test(key) && ctrlKey === altKey) field.focus()
}

export function Scanner(props: {
  readonly label: string
  /** Shows one scan, and does its work. A scan never waits for an earlier one. */
  readonly children: (code: string) => JSX.Element
}): JSX.Element {
  const [typed, setTyped] = useState('')
  const [scans, setScans] = useState<readonly { id: number; code: string }[]>([])
  const box = useRef<HTMLDivElement>(null)
  const field = (): HTMLInputElement => box.current!.querySelector('input')!
  useEffect(() => {
    const stop = new AbortController()
    field().focus()
    addEventListener('keydown', (event) => catchKey(event, field()), { signal: stop.signal })
    return () => stop.abort()
  }, [])
  function submit(): void {
    // A scanner types faster than the page is drawn, so the field is read and emptied directly.
    const code = field().value.trim()
    field().value = ''
    setTyped('')
    if (code === '') return
    setScans((all) => [
      { id: (all[0]?.id ?? 0) + 1, code },
      ...all.filter((each) => each.code !== code),
    ])
  }
  return (
    <>
      <Card>
        <div ref={box}>
          <Form onSubmit={submit}>
            <Field
              label={props.label}
              hint={text.codeHint}
              value={typed}
              onInput={setTyped}
              required
              maxLength={2048}
            />
            <div class="actions">
              <Button submit>{text.submit}</Button>
            </div>
          </Form>
        </div>
      </Card>
      <div role="log" aria-label={text.scans} class="stack">
        {scans.map(({ id, code }) => (
          <div key={id}>{props.children(code)}</div>
        ))}
      </div>
    </>
  )
}
