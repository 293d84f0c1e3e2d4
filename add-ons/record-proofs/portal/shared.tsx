/** What the two screens share: links that arrive and leave, and errors in plain words. */
import type { ComponentChildren, JSX } from 'preact'
import { useEffect, useRef } from 'preact/hooks'
import { SteleError } from 'stele'
import type { Statement } from 'stele/portal'
import { text } from '../../../portal/text/add-ons/proofs.ts'
import { Button } from '../../../portal/ui/button.tsx'
import { ChangeStatus, useChange } from '../../../portal/ui/change.tsx'
import { UserError } from '../../../portal/ui/states.tsx'

const UNREADABLE = /^(?:CODEC_|RECEIPT_UNREADABLE)/
const INVALID = /^(?:PROOF|CERTIFICATE|HISTORY|RECOVERY|RECEIPT|DEVICE_PROOF)_/

/** Takes what follows `?` out of the address bar, so that it does not stay in view. */
export function useArrival(path: string, onArrival: (word: string) => void): void {
  const handler = useRef(onArrival)
  handler.current = onArrival
  useEffect(() => {
    const take = (): void => {
      const [at, word] = location.hash.slice(1).split('?')
      if (at !== path || word === undefined) return
      history.replaceState(null, '', `#${path}`)
      handler.current(word)
    }
    take()
    addEventListener('hashchange', take)
    return () => removeEventListener('hashchange', take)
  }, [path])
}

/** Runs `work` after the page has shown that it is busy, because a proof blocks it for a moment. */
export async function plainly(work: () => unknown): Promise<void> {
  await new Promise((resolve) => setTimeout(resolve, 30))
  try {
    await work()
  } catch (error) {
    if (!(error instanceof SteleError)) throw error
    const { code, details } = error
    const words = text.problems[code === 'FACT_NOT_ATTESTED' ? String(details['reason']) : code]
    if (words !== undefined) throw new UserError(words)
    if (UNREADABLE.test(code)) throw new UserError(text.unreadable)
    throw INVALID.test(code) ? new UserError(text.notTrue) : error
  }
}

/** Says which codes a statement about a result covers. Other statements have nothing to add. */
export function Coverage({ statement }: { readonly statement: Statement }): JSX.Element | null {
  const words = text.coverage(statement)
  return words === undefined ? null : <p class="muted">{words}</p>
}

export function LinkToSend(props: {
  readonly link: string
  readonly children?: ComponentChildren
}): JSX.Element {
  const copying = useChange()
  return (
    <>
      <div class="field">
        <label for="link-to-send">{text.link}</label>
        <input
          id="link-to-send"
          readOnly
          value={props.link}
          onFocus={(event) => event.currentTarget.select()}
        />
      </div>
      <div class="actions">
        <Button
          kind="primary"
          onClick={() => copying.run(() => navigator.clipboard.writeText(props.link))}
        >
          {text.copy}
        </Button>
        {props.children}
      </div>
      <ChangeStatus change={copying}>{text.copied}</ChangeStatus>
    </>
  )
}
