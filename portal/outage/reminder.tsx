/** Reminds a privacy officer, once the network is back, of restrictions that are not on the ledger. */
import type { JSX } from 'preact'
import { listOutageRestrictions } from 'stele'
import { errorCode } from 'stele/portal'
import { useStaff } from '../institution/use-staff.ts'
import { text } from '../text/staff/outage.ts'
import { Button } from '../ui/button.tsx'
import { useLoad } from '../ui/load.tsx'
import { Note } from '../ui/page.tsx'
import { isNetworkUp } from './status.ts'

export function RestrictionReminder(): JSX.Element | null {
  const { client } = useStaff()
  const isUp = isNetworkUp.use()
  const { value = [], error } = useLoad(
    async () => (isUp ? listOutageRestrictions(client) : []),
    [client, isUp],
  )
  // A node of an earlier release has no restrictions.
  if (error !== undefined && errorCode(error) !== 'RPC_METHOD_UNKNOWN')
    return <p class="muted">{text.waitingUnread}</p>
  if (value.length === 0) return null
  return (
    <Note tone="warning">
      <p>{text.waiting(value.length)}</p>
      <Button to="/outage">{text.seeRestrictions}</Button>
    </Note>
  )
}
