/** Tells every institution when no node may be stopped, and which successions wait. */
import type { JSX } from 'preact'
import type { NetworkView } from 'stele/portal'
import { useNetwork } from '../app/session.ts'
import { text } from '../text/staff/planned-change-staff.ts'
import { formatMoment, formatNumber } from '../ui/format.ts'
import { Note } from '../ui/page.tsx'

export function ShareAlarms({ view }: { readonly view: NetworkView }): JSX.Element {
  const network = useNetwork()
  const { needingEveryHolder = 0, successions = [] } = view.status.shares ?? {}
  return (
    <>
      {needingEveryHolder > 0 && (
        <div role="alert">
          <Note tone="danger">{text.stopNoNode(formatNumber(needingEveryHolder))}</Note>
        </div>
      )}
      {successions.map(({ departed, waitsFor, delayEnds }) => (
        <Note key={departed} tone="warning">
          <p>
            {text.succession(network.institution(departed).name)} {text.waitsFor[waitsFor]}
          </p>
          {delayEnds !== null && <p>{text.delayEnds(formatMoment(delayEnds))}</p>}
        </Note>
      ))}
    </>
  )
}
