/** Shows how far a planned change of members has come, and whom it waits for. */
import type { JSX } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import type { PlannedChange as Plan } from 'stele/portal'
import { useNetwork } from '../app/session.ts'
import { text } from '../text/staff/planned-change-staff.ts'
import { List, Row } from './list.tsx'
import { Badge, Card, Note } from './page.tsx'

const PAUSE_MS = 3_000

interface Watched {
  readonly plan?: Plan | undefined
  readonly isStale?: boolean
}

function usePlan(): Watched {
  const { client } = useNetwork()
  const [watched, setWatched] = useState<Watched>({})
  useEffect(() => {
    const stop = new AbortController()
    let timer: ReturnType<typeof setTimeout> | undefined
    const ask = async (): Promise<void> => {
      await client.call('cluster_membership', {}, { signal: stop.signal }).then(
        ({ plan }) => setWatched({ plan }),
        () => setWatched((old) => ({ ...old, isStale: true })),
      )
      if (!stop.signal.aborted) timer = setTimeout(ask, PAUSE_MS)
    }
    void ask()
    return () => {
      stop.abort()
      clearTimeout(timer)
    }
  }, [client])
  return watched
}

function stateBadge({ awaited, waived }: Plan, member: number): JSX.Element {
  if (waived.includes(member)) return <Badge tone="danger">{text.waived}</Badge>
  if (awaited.includes(member)) return <Badge tone="warning">{text.awaited}</Badge>
  return <Badge tone="good">{text.confirmed}</Badge>
}

/** With `proposal`, it shows only the change of that proposal. */
export function PlannedChange({ proposal }: { readonly proposal?: string }): JSX.Element | null {
  const network = useNetwork()
  const { plan, isStale } = usePlan()
  if (plan === undefined || (proposal !== undefined && proposal !== plan.proposal)) return null
  const name = (member: number): string => network.institution(member).name
  const owner = name(plan.member)
  const isWaiting = plan.awaited.length > 0
  const lead = [plan.incoming === null ? text.leaves(owner) : text.replaced(owner)]
  if (plan.successor !== null) lead.push(text.succeeds(name(plan.successor)))
  if (isWaiting || plan.incoming === null) lead.push(text.keepRunning(owner))
  if (plan.successor !== null && plan.stage === 'dealing') lead.push(text.handsOver)
  return (
    <Card title={text.title} lead={lead.join(' ')}>
      {isStale && <Note tone="warning">{text.outOfDate}</Note>}
      <List>
        {plan.keepers.map(({ member, percentDealt }) => (
          <Row
            key={member}
            title={name(member)}
            detail={text.dealt(percentDealt)}
            aside={stateBadge(plan, member)}
          />
        ))}
      </List>
      <Note>{isWaiting ? text.whileWaiting : text.whenConfirmed}</Note>
    </Card>
  )
}
