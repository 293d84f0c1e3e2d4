/** Says how far a limit or a refusal reaches into documents that repeat other records. */
import type { JSX } from 'preact'
import { hasLinks } from 'stele/portal'
import { useNetwork } from '../app/session.ts'
import { text } from '../text/sharing.ts'
import { useLoad } from '../ui/load.tsx'
import { Note } from '../ui/page.tsx'

/** Until the network has answered, it promises nothing. */
export function Repeats(): JSX.Element {
  const { client } = useNetwork()
  const isLinked = useLoad((signal) => hasLinks(client, signal), [client]).value
  if (isLinked === false) return <Note tone="warning">{text.repeats.notYet}</Note>
  return (
    <p class="muted">
      {isLinked && text.repeats.closed} {text.repeats.otherWords}
    </p>
  )
}
