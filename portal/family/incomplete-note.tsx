/** Warns that a list of people or requests may lack entries, because the audit archive is unreadable. */
import type { JSX } from 'preact'
import { text } from '../text/recovery.ts'
import { Note } from '../ui/page.tsx'

/** Several lists of one page may each render it. The style sheet then shows only the first. */
export function IncompleteNote(): JSX.Element {
  return (
    <div class="incomplete-note">
      <Note tone="warning">{text.incomplete}</Note>
    </div>
  )
}
