/** Says what a chart lacks. */
import type { JSX } from 'preact'
import type { ChartResource, MissingRecord, UnappliedMessages } from 'stele'
import type { Network } from '../app/network.ts'
import { useNetwork } from '../app/session.ts'
import { text } from '../text/chart/chart.ts'
import { formatDate, formatTime, joinWords } from '../ui/format.ts'
import { Note } from '../ui/page.tsx'
import type { Rest } from './load-types.ts'
import { withPlaceNames } from './sources.ts'

export interface ShownChart {
  readonly resources: readonly ChartResource[]
  readonly missing: readonly MissingRecord[]
  /** The accounts that could not be read, by their hospital's name. */
  readonly failed: readonly { readonly place: string; readonly code: string }[]
  readonly unapplied?: readonly UnappliedMessages[] | undefined
  readonly loadedMs: number
  /** More pages are on their way. */
  readonly isLoading?: boolean
  /** While it is loading: the records read so far. */
  readonly readCount?: number
  /** Why the reading broke off after a first part was shown. The chart then has no records. */
  readonly error?: unknown
  /** It has all that the summary's current lines need, and loads the rest on request. */
  readonly rest?: Rest
  /** It holds only the hits of a search. */
  readonly isSelection?: boolean
  /** It holds only what the first step of break-glass opens. */
  readonly isEmergencySummary?: boolean
  /** For the patient: the ids of the records that ordinary sharing does not open. */
  readonly closed?: ReadonlySet<string> | 'unknown' | 'later' | undefined
  /** It was read in an outage that began at this time. */
  readonly outageSinceMs?: number | undefined
  /** That of break-glass. It goes into the download too. */
  readonly caution?: string
}

const placesOf = (gaps: ShownChart['failed']): string =>
  joinWords([...new Set(gaps.map(({ place }) => place))])

/** One warning for each hospital whose messages wait to be applied. */
export const unappliedWords = (network: Network, { unapplied = [] }: ShownChart): string[] =>
  withPlaceNames(network, unapplied).map(({ source, sinceMs }) =>
    text.unappliedAt(source.name, formatDate(sinceMs), formatTime(sinceMs)),
  )

export function Gaps({ chart }: { readonly chart: ShownChart }): JSX.Element | null {
  const network = useNetwork()
  const unapplied = unappliedWords(network, chart)
  const hasGaps = chart.missing.length + chart.failed.length > 0
  if (!hasGaps && unapplied.length === 0) return null
  const isRefused = ({ code }: { readonly code: string }): boolean =>
    code === 'CLIENT_ACCESS_DENIED'
  const records = withPlaceNames(network, chart.missing).map(({ source, code }) => ({
    place: source.name,
    code,
  }))
  const refused = [...chart.failed, ...records].filter(isRefused)
  const lacksEmergency = ({ code }: { readonly code: string }): boolean =>
    code === 'CLIENT_NO_EMERGENCY'
  const undeclared = chart.failed.filter(lacksEmergency)
  const failed = chart.failed.filter((each) => !isRefused(each) && !lacksEmergency(each))
  const isLost = ({ code }: { readonly code: string }): boolean => code === 'CLIENT_RECORD_LOST'
  const lost = records.filter(isLost)
  const missing = records.filter((each) => !isRefused(each) && !isLost(each))
  return (
    <Note tone="warning">
      <strong>{hasGaps ? text.incomplete : text.mayBeIncomplete}</strong>
      {refused.length > 0 && <p>{text.refusedAt(placesOf(refused))}</p>}
      {undeclared.length > 0 && <p>{text.noEmergencyAt(placesOf(undeclared))}</p>}
      {failed.length > 0 && <p>{text.failedAt(placesOf(failed))}</p>}
      {missing.length > 0 && <p>{text.missingAt(missing.length, placesOf(missing))}</p>}
      {lost.length > 0 && <p>{text.lostAt(lost.length, placesOf(lost))}</p>}
      {unapplied.map((words) => (
        <p key={words}>{words}</p>
      ))}
    </Note>
  )
}
