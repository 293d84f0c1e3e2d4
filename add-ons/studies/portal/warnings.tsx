/** Sentences that the reader must not miss. */
import type { JSX } from 'preact'
import { Note } from '../../../portal/ui/page.tsx'

export function Warnings({
  warnings,
}: {
  readonly warnings: readonly string[]
}): JSX.Element | null {
  if (warnings.length === 0) return null
  return (
    <Note tone="warning">
      {warnings.map((warning, at) => (
        <p key={at} class="study-warning">
          {warning}
        </p>
      ))}
    </Note>
  )
}
