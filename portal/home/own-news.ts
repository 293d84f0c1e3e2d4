/** Finds what has arrived since the patient's last visit, and notes this visit at her hospitals. */
import { toHex } from 'stele'
import { listOpenings, saveOpening, sinceOf } from 'stele/portal'
import type { ChartNews } from 'stele/summary'
import type { Network } from '../app/network.ts'
import type { Session } from '../app/session.ts'
import type { HeldChart } from '../chart/held-chart.ts'
import { loadChartNews, readingAs, type OwnChart } from '../records/own-chart.ts'
import { continueVisit, keepVisit, keptVisit, type KeptVisit, type Visitor } from './kept-visit.ts'

interface LastVisit extends KeptVisit {
  /** The accounts, in hex, whose hospitals did not answer. */
  readonly unread: ReadonlySet<string>
}

export interface OwnNews extends ChartNews, Omit<LastVisit, 'since'> {}

/** A visit lasts for the session, so that opening one new record does not take the others off Home. */
const lastVisits = new WeakMap<Session, LastVisit>()

const visitorOf = ({ wallet, ward }: Session): Visitor => ({
  secret: wallet.relations[0]!.seed,
  ward: ward?.key ?? '',
})

async function readLastVisit(
  network: Network,
  session: Session,
  signal: AbortSignal,
): Promise<LastVisit> {
  const accounts = session.patientAccounts
  const answers = await Promise.allSettled(
    accounts.map(({ client, member }) =>
      listOpenings(client, network.institution(member), { signal }),
    ),
  )
  signal.throwIfAborted()
  const openings = answers.flatMap((each) => (each.status === 'fulfilled' ? each.value : []))
  const failed = accounts.filter((_, at) => answers[at]!.status === 'rejected')
  const since = sinceOf(openings, accounts, readingAs(session).purpose)
  const unread = new Set(failed.map(({ subject }) => toHex(subject)))
  const kept = await keptVisit(sessionStorage, visitorOf(session), Date.now())
  return { ...continueVisit({ since, isFirst: since.length === 0 }, kept), unread }
}

/** Null if all her records are erased. */
export async function loadOwnNews(
  network: Network,
  session: Session,
  held: HeldChart<OwnChart>,
  signal: AbortSignal,
): Promise<OwnNews | null> {
  const visit = lastVisits.get(session) ?? (await readLastVisit(network, session, signal))
  const news = await loadChartNews(held, visit.since, signal)
  if (news === undefined) return null
  lastVisits.set(session, { ...visit, since: news.since })
  // The height of an account whose hospital did not answer is a guess, so the next session asks again.
  const since = news.since.filter(({ subject }) => !visit.unread.has(toHex(subject)))
  if (since.length > 0)
    await keepVisit(sessionStorage, visitorOf(session), { ...visit, since }, Date.now())
  return { ...visit, ...news }
}

/**
 * Call it once the news is shown. An account whose last visit is unknown keeps it, because what
 * arrived after that visit may not have been shown.
 */
export async function noteVisit(network: Network, session: Session, news: OwnNews): Promise<void> {
  const { purpose } = readingAs(session)
  const known = session.patientAccounts.filter(({ subject }) => !news.unread.has(toHex(subject)))
  await Promise.all(
    known.map(({ client, member, subject }) => {
      const accounts = news.seen.filter((each) => toHex(each.subject) === toHex(subject))
      return saveOpening(client, network.institution(member), { accounts, purpose })
    }),
  )
}
