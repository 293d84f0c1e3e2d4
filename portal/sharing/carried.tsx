/** Says that the hospital carried a refusal over, and asks her again if its meaning was lost. */
import type { JSX } from 'preact'
import type { SharingGroup } from 'stele/portal'
import { text } from '../text/sharing.ts'
import { Note } from '../ui/page.tsx'

export const isCarriedAs = ({ terms }: SharingGroup, how: 'exact' | 'widened'): boolean =>
  terms.some(({ copies }) => copies.some(({ consent }) => consent.carried === how))

export function Carried({ group }: { readonly group: SharingGroup }): JSX.Element | null {
  if (isCarriedAs(group, 'widened')) return <Note tone="warning">{text.carried.widened}</Note>
  return isCarriedAs(group, 'exact') ? <p class="muted">{text.carried.exact}</p> : null
}
