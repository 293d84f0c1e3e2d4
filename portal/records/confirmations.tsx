/** One past erasure, and the hospitals that have carried it out. */
import type { JSX } from 'preact'
import { useEffect } from 'preact/hooks'
import { getErasureStatus, toHex } from 'stele'
import type { ErasureStatus, MemberConfirmation } from 'stele'
import type { ExplainedErasure } from 'stele/portal'
import { useNetwork, type OwnAccount } from '../app/session.ts'
import { text } from '../text/records.ts'
import { formatMoment } from '../ui/format.ts'
import { List, Row } from '../ui/list.tsx'
import { Loaded, useLoad } from '../ui/load.tsx'
import { Badge } from '../ui/page.tsx'

const POLL_MS = 3000

function Confirmation({ node, custodian }: MemberConfirmation): JSX.Element {
  if (node === 'unreachable') return <Badge tone="warning">{text.unreachable}</Badge>
  if (node === 'pending' || custodian === 'pending') return <Badge>{text.notYet}</Badge>
  return (
    <Badge tone="good" icon="check">
      {text.confirmed}
    </Badge>
  )
}

function statusText(
  state: ErasureStatus['state'],
  dueMs: number | null,
  complete: boolean,
): string {
  if (state === 'waiting') return text.delayed(formatMoment(dueMs!))
  if (state === 'undone') return text.undone
  return complete ? text.allConfirmed : text.waiting
}

/** A follow-up waits if its link was added later, and such a link is only the hospital's word. */
function reasonText({ isFollowUp, waiting }: ExplainedErasure): string {
  if (!isFollowUp) return text.byHospital
  return waiting ? text.followUpWaiting : text.followUp
}

export function PastErasure(props: {
  readonly own: OwnAccount
  readonly erasure: ExplainedErasure
}): JSX.Element {
  const { own, erasure } = props
  const network = useNetwork()
  const status = useLoad(
    (signal) => getErasureStatus(own.client, erasure.id, { signal }),
    [toHex(erasure.id)],
  )
  useEffect(() => {
    if (status.value?.complete !== false) return undefined
    const timer = setTimeout(status.reload, POLL_MS)
    return () => clearTimeout(timer)
  }, [status.value])
  const place = network.institution(own.member).name
  return (
    <Row
      icon="trash"
      title={erasure.all ? text.pastAll(place) : text.pastSome(erasure.records.length, place)}
      detail={formatMoment(erasure.timeMs)}
    >
      <Loaded load={status}>
        {({ by, complete, members, state, dueMs }) => (
          <>
            {by === 'custodian' && <p>{reasonText(erasure)}</p>}
            <p role="status">{statusText(state, dueMs, complete)}</p>
            <List>
              {(state === 'final' ? members : []).map((each) => (
                <Row
                  key={each.member}
                  title={network.institution(each.member).name}
                  aside={<Confirmation {...each} />}
                />
              ))}
            </List>
          </>
        )}
      </Loaded>
    </Row>
  )
}
