/** Tells a member of staff since when the network is down, and what she can still do. */
import type { ComponentChildren, JSX } from 'preact'
import { useEffect } from 'preact/hooks'
import { href } from '../app/router.ts'
import { useNetwork, useSession } from '../app/session.ts'
import { mayBreakGlass } from '../clinician/roles.ts'
import { deskRoleOf } from '../desk/roles.ts'
import { text } from '../text/staff/outage.ts'
import { sinceWords } from './since.ts'
import { outageStatus, watchOutageStatus, type OutageStatus } from './status.ts'

/** The children are the general banner, which stands in while the own node reports no outage. */
export function StaffBanner({ children }: { readonly children: ComponentChildren }): JSX.Element {
  const { client } = useSession().staff!
  const status = outageStatus.use()
  useEffect(() => watchOutageStatus(client), [client])
  if (status === undefined) return <>{children}</>
  return (
    <p class="strip offline" lang="en">
      {text.downSince(sinceWords(status.sinceMs))} <Advice {...status} />
    </p>
  )
}

function Advice({ reading, member }: OutageStatus): JSX.Element {
  const session = useSession()
  const place = useNetwork().institution(member).name
  if (reading !== 'open')
    return <>{text.closed[reading === 'off' || reading === 'expired' ? reading : 'other']}</>
  if (mayBreakGlass(session))
    return (
      <>
        {text.clinicianCan(place)} <a href={href('/break-glass')}>{text.useEmergencyAccess}</a>
      </>
    )
  if (deskRoleOf(session) !== 'privacy-officer') return <>{text.othersCannot}</>
  return (
    <>
      {text.officerCan} <a href={href('/outage')}>{text.seeRestrictions}</a>
    </>
  )
}
