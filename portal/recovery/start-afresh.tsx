/** Lets the invitation after a loss replace a wallet that its owner can no longer use. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import type { Wallet } from 'stele'
import { previewInvitation, type PortalLink } from 'stele/portal'
import { SaveFileForm } from '../account/save-file.tsx'
import { usePortal } from '../app/session.ts'
import { text } from '../text/recovery.ts'
import { Button } from '../ui/button.tsx'
import { useLoad } from '../ui/load.tsx'
import { Card } from '../ui/page.tsx'

function kindOf({ acting, recovered }: Wallet['relations'][number]): keyof typeof text.held {
  if (acting) return 'acting'
  return recovered ? 'patient' : 'staff'
}

/** Shows `otherwise` for any other link. The next step reports a link that does not work. */
export function StartAfresh(props: {
  readonly link: PortalLink
  readonly onStart: () => void
  readonly otherwise?: JSX.Element
}): JSX.Element | null {
  const { member, token } = props.link
  const { network, session } = usePortal()
  const [isSaving, setSaving] = useState(false)
  const at = network.institution(member)
  const { value, error } = useLoad(() => previewInvitation(at, { token }), [token])
  if (value === undefined && error === undefined) return null
  if (value?.kind !== 'recovery' && !value?.isReplacement) return props.otherwise ?? null
  const replaced = value.kind === 'recovery' ? 'patient' : 'staff'
  const others = (session?.wallet.relations ?? [])
    .filter((each) => each.account && (each.member !== member || kindOf(each) !== replaced))
    .map((each) => text.held[kindOf(each)](network.institution(each.member).name))
  return (
    <>
      {others.length > 0 && (
        <Card title={text.wouldLose} tone="warning">
          <ul>
            {[...new Set(others)].map((line) => (
              <li key={line}>{line}</li>
            ))}
          </ul>
          <p>{text.keepOthers}</p>
          {!isSaving && (
            <Button kind="primary" onClick={() => setSaving(true)}>
              {text.saveFirst}
            </Button>
          )}
        </Card>
      )}
      {isSaving && <SaveFileForm />}
      <Card title={text.afresh} tone="warning">
        <p>{text.afreshLead}</p>
        {session === undefined && <p>{text.unlockToKeep}</p>}
        <Button kind="danger" onClick={props.onStart}>
          {text.startAfresh}
        </Button>
      </Card>
    </>
  )
}
