/** The charts that the clinician opened last and may still read. One tap opens each again. */
import type { JSX } from 'preact'
import { useEffect } from 'preact/hooks'
import { toHex } from 'stele'
import { listRecentCharts, PURPOSE_WORDS, type RecentChart } from 'stele/portal'
import { joined } from 'stele/summary'
import { useNetwork, useSession } from '../app/session.ts'
import { withPlaceNames } from '../chart/sources.ts'
import { text } from '../text/staff/clinician.ts'
import { List, Row } from '../ui/list.tsx'
import { useLoad } from '../ui/load.tsx'
import { Card } from '../ui/page.tsx'
import { Problem } from '../ui/states.tsx'
import { NewsMark } from './news-mark.tsx'
import { openFound } from './open-found.ts'
import { bornWords, idsOf, isOf, placesOf, type RequestedPatient } from './target.ts'

const RELOAD_MS = 10_000

/** `except` are the patients whom the screen lists already. */
export function RecentCharts(props: {
  readonly except?: readonly RequestedPatient[]
}): JSX.Element | null {
  const { except = [] } = props
  const { institution } = useNetwork()
  const { client, member } = useSession().staff!
  const { value, error, reload } = useLoad(
    (signal) => listRecentCharts(client, institution(member), { signal }),
    // A patient who has left the other list may have ended her consent, so all are checked again.
    [client, except.map(idsOf).join(' ')],
  )
  useEffect(() => {
    // Listing makes no audit entry. The timer starts once the last list has come.
    const timer = value && setTimeout(reload, RELOAD_MS)
    return () => clearTimeout(timer)
  }, [value])
  // A list that cannot be checked may name a chart that has closed, so it is not shown.
  if (error !== undefined)
    return (
      <Card title={text.recent}>
        <Problem error={error} onRetry={reload} />
      </Card>
    )
  // A chart with a further account stays, because the other list would miss that account's news.
  const isListed = ({ accounts }: RecentChart): boolean =>
    accounts.every(({ subject }) => except.some((each) => each.accounts.some(isOf(subject))))
  const charts = value?.filter((chart) => !isListed(chart)) ?? []
  if (charts.length === 0) return null
  return (
    <Card title={text.recent}>
      <List>
        {charts.map((chart) => (
          <RecentRow key={toHex(chart.accounts[0]!.subject)} {...chart} />
        ))}
      </List>
    </Card>
  )
}

function RecentRow({ name, birthDate, purpose, status, ...chart }: RecentChart): JSX.Element {
  const accounts = withPlaceNames(useNetwork(), chart.accounts)
  // The chart opens for the purpose of last time, so an unusual one is named beforehand.
  const unusual = purpose === 'TREAT' ? '' : text.openedFor(PURPOSE_WORDS[purpose])
  return (
    <Row
      avatar={name}
      title={
        <>
          <bdi>{name || text.noName}</bdi> <NewsMark status={status} />
        </>
      }
      detail={joined([bornWords(birthDate), placesOf(accounts), unusual], ' · ')}
      onClick={() => openFound(accounts, purpose)}
    />
  )
}
