/** Tells an open Home that her chart has changed. Asking opens no record, so her trail gets no entry. */
import type { JSX } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { toHex } from 'stele'
import { errorCode, markPatients } from 'stele/portal'
import { useSession, type Session } from '../app/session.ts'
import { readingAs } from '../records/own-chart.ts'
import { text } from '../text/home-cards.ts'
import { Button } from '../ui/button.tsx'
import { Note } from '../ui/page.tsx'
import type { OwnNews } from './own-news.ts'

const CHECK_MS = 15_000

export type Freshness = 'current' | 'changed' | 'unknown'

/** Leaves out the accounts that Home could not check, which it already says. */
async function readFreshness(
  session: Session,
  news: OwnNews,
  signal: AbortSignal,
): Promise<Freshness> {
  const { purpose } = readingAs(session)
  const unchecked = new Set(news.unchecked.map((subject) => toHex(subject)))
  const checked = news.seen.filter(({ subject }) => !unchecked.has(toHex(subject)))
  const statuses = await Promise.all(
    session.patientAccounts.map(({ client, subject }) => {
      const openings = checked
        .filter((each) => toHex(each.subject) === toHex(subject))
        .map((each) => ({ ...each, purpose, openedMs: 0 }))
      return markPatients(client, openings, [{ accounts: [{ subject }] }], { signal })
    }),
  )
  const found = new Set(statuses.flat())
  if (found.has('news')) return 'changed'
  return found.has('delayed') ? 'unknown' : 'current'
}

/** Asks while the page is in view, until something has arrived after `news` was read. */
export function useFreshness(news: OwnNews | null | undefined): Freshness {
  const session = useSession()
  const [freshness, setFreshness] = useState<Freshness>('current')
  useEffect(() => {
    setFreshness('current')
    if (!news) return undefined
    const stop = new AbortController()
    const { signal } = stop
    const check = async (): Promise<void> => {
      if (document.hidden || signal.aborted) return
      try {
        const found = await readFreshness(session, news, signal)
        if (!signal.aborted) setFreshness(found)
        if (found === 'changed') stop.abort()
      } catch (error) {
        if (signal.aborted) return
        setFreshness('unknown')
        if (errorCode(error) === undefined) throw error
      }
    }
    const timer = setInterval(() => void check(), CHECK_MS)
    document.addEventListener('visibilitychange', () => void check(), { signal })
    return () => {
      stop.abort()
      clearInterval(timer)
    }
  }, [session, news])
  return freshness
}

export function FreshnessNote(props: {
  readonly freshness: Freshness
  readonly onUpdate: () => void
}): JSX.Element | null {
  if (props.freshness === 'current') return null
  if (props.freshness === 'unknown') return <Note>{text.changesUnknown}</Note>
  return (
    <Note tone="warning">
      <p role="alert">{text.changed}</p>
      <Button onClick={props.onUpdate}>{text.update}</Button>
    </Note>
  )
}
