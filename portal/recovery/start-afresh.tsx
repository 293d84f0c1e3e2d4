/** Lets the invitation after a loss replace a wallet that its owner can no longer use. */
import type { JSX } from 'preact'
import { previewInvitation, type PortalLink } from 'stele/portal'
import { useNetwork } from '../app/session.ts'
import { text } from '../text/recovery.ts'
import { Button } from '../ui/button.tsx'
import { useLoad } from '../ui/load.tsx'
import { Card } from '../ui/page.tsx'

/** Shows `otherwise` for any other link. The next step reports a link that does not work. */
export function StartAfresh(props: {
  readonly link: PortalLink
  readonly onStart: () => void
  readonly otherwise?: JSX.Element
}): JSX.Element | null {
  const { member, token } = props.link
  const at = useNetwork().institution(member)
  const { value, error } = useLoad(() => previewInvitation(at, { token }), [token])
  if (value === undefined && error === undefined) return null
  if (value?.kind !== 'recovery' && !value?.isReplacement) return props.otherwise ?? null
  return (
    <Card title={text.afresh} tone="warning">
      <p>{text.afreshLead}</p>
      <Button kind="danger" onClick={props.onStart}>
        {text.startAfresh}
      </Button>
    </Card>
  )
}
