/** Finds what is new to a clinician in the chart that she opens (ADR 0223). */
import { SteleError } from 'stele'
import { listOpenings, sinceOf } from 'stele/portal'
import type { Opening, Purpose, SeenAccount } from 'stele/portal'
import type { ChartNews, OpenChartInput, OpenedChartWithNews } from 'stele/summary'
import type { Network } from '../app/network.ts'
import type { OwnAccount } from '../app/session.ts'
import { isOf } from './target.ts'

/** A silent gateway must not hold up a chart. */
const GATEWAY_WAIT_MS = 5_000

/** What the news of an open chart is compared with. It outlives a refresh, a lock and a reload. */
export interface Baseline {
  readonly heights: readonly SeenAccount[]
  /** When she last opened the chart, or else when she opened it now. */
  readonly sinceMs: number
  readonly isFirst: boolean
}

export interface FoundNews {
  readonly news: ChartNews
  readonly baseline: Baseline
}

/** Lists her openings at her own hospital's gateway, or throws after a short wait. */
export function ownOpenings(
  network: Network,
  { client, member }: OwnAccount,
  signal: AbortSignal,
): Promise<Opening[]> {
  const limited = AbortSignal.any([signal, AbortSignal.timeout(GATEWAY_WAIT_MS)])
  return listOpenings(client, network.institution(member), { signal: limited })
}

/** Adds the news to an opened chart. Undefined means that it could not be checked. */
export async function readNews(
  opened: OpenedChartWithNews,
  { accounts, purpose }: Pick<OpenChartInput, 'accounts' | 'purpose'>,
  known: Baseline | readonly Opening[] | undefined,
  signal: AbortSignal,
): Promise<FoundNews | undefined> {
  if (known === undefined) return undefined
  const baseline =
    'heights' in known
      ? known
      : baselineOf(known, [...accounts, ...(opened.chart.added ?? [])], purpose)
  try {
    const news = await opened.loadNews(baseline.heights, { partial: true, signal })
    if (news.since.length === 0) return undefined
    return { news, baseline: { ...baseline, heights: news.since } }
  } catch (error) {
    // The chart is still of use, unless its last account has been closed.
    if (!(error instanceof SteleError) || error.code === 'CLIENT_ACCESS_DENIED') throw error
    return undefined
  }
}

function baselineOf(
  openings: readonly Opening[],
  accounts: readonly { readonly subject: Uint8Array }[],
  purpose: Purpose,
): Baseline {
  const last = openings.find(
    (each) => each.purpose === purpose && accounts.some(isOf(each.subject)),
  )
  const heights = sinceOf(openings, accounts, purpose)
  return { heights, sinceMs: last?.openedMs ?? Date.now(), isFirst: last === undefined }
}
