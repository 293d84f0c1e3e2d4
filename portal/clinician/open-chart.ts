/**
 * The one chart that a clinician has open. It is followed also while another screen shows, so that
 * it leaves memory as soon as the consent ends.
 */
import { fetchHits, watchChart } from 'stele'
import type { MergedChart } from 'stele'
import { errorCode } from 'stele/portal'
import { openChart as openMergedChart } from 'stele/summary'
import type { Network } from '../app/network.ts'
import { navigate } from '../app/router.ts'
import type { Session } from '../app/session.ts'
import { withAdded } from '../chart/accounts.ts'
import { withFirstPart } from '../chart/first-part.ts'
import type { ShownChart } from '../chart/gaps.tsx'
import { HeldChart } from '../chart/held-chart.ts'
import { memory } from '../chart/memory.ts'
import { keep, work } from '../resume/work.ts'
import { candidatesIn, type Candidate } from './candidates.ts'
import { ownOpenings, readNews, type Baseline, type FoundNews } from './chart-news.ts'
import { forgetHits } from './hits.ts'
import { explain } from './problems.ts'
import { idsOf, isOf, shownOf, storable } from './target.ts'
import type { PatientAccount, RequestedPatient, Use } from './target.ts'

export interface OpenChart {
  readonly target: RequestedPatient
  /** `chosen` waits for a purpose. `linked`, and `restored` after a lock, have one already. */
  readonly state: 'chosen' | 'linked' | 'restored' | 'ambiguous' | 'open' | 'refused' | 'ended'
  /** Whom an `ambiguous` link may mean. */
  readonly candidates?: readonly Candidate[]
  readonly use?: Use | undefined
  readonly chart?: HeldChart
  readonly baseline?: Baseline | undefined
  /** Absent while the chart loads, and for the hits of a search. */
  readonly news?: FoundNews | 'unknown' | undefined
  /** The accounts whose consent ended while the chart was open. */
  readonly ended?: readonly PatientAccount[]
  /** Why a reading broke off after its first part was shown. */
  readonly error?: unknown
  readonly isChanged?: boolean
  readonly isUnfollowed?: boolean
}

export interface Reader {
  readonly network: Network
  readonly session: Session
}

export const openChart = memory<OpenChart | undefined>(undefined)
let following = new AbortController()

export function resetChart(next?: OpenChart): void {
  following.abort()
  following = new AbortController()
  openChart.get()?.chart?.close()
  openChart.set(next)
}

const KEPT_STATES: readonly OpenChart['state'][] = ['linked', 'restored', 'ambiguous', 'open']

openChart.subscribe(() => {
  const { state, target, use, baseline } = openChart.get() ?? {}
  const isKept = state !== undefined && KEPT_STATES.includes(state)
  keep({ chart: isKept ? { target: storable(target!), use: use!, baseline } : undefined })
})

/** Chooses the chart that was open before a lock or a reload, unless she has chosen another since. */
export function restoreChart(): void {
  const { chart } = work.get()
  if (chart && !openChart.get()) resetChart({ ...chart, state: 'restored' })
}

/** Goes to the chart, below the path `from`. One that is open is read again only if it has changed. */
export function choosePatient(from: string, target: RequestedPatient, use?: Use): void {
  const { state, target: before, use: earlierUse, isChanged } = openChart.get() ?? {}
  const isSame = before && idsOf(before) === idsOf(target) && !before.hits && !target.hits
  if (state !== 'open' || !isSame) resetChart({ target, use, state: 'chosen' })
  else if (isChanged) resetChart({ target, use: earlierUse, state: 'linked' })
  navigate(`${from}/chart`)
}

interface Reading {
  readonly found: MergedChart
  readonly chart: HeldChart
  readonly news?: OpenChart['news']
}

async function read(
  { network, session }: Reader,
  { target, use, baseline }: Pick<OpenChart, 'target' | 'baseline'> & { readonly use: Use },
  { signal, onPart }: { signal: AbortSignal; onPart: (chart: ShownChart) => void },
): Promise<Reading> {
  const { client } = session.staff!
  const { accounts, hits } = target
  const asked = { purpose: use.purpose, details: { ...session.details, reason: use.reason } }
  if (hits !== undefined) {
    const found = { ...(await fetchHits(client, { ...asked, hits })), failed: [] }
    return { found, chart: new HeldChart(shownOf(target, found)) }
  }
  const input = { ...asked, accounts: accounts.map(({ subject }) => ({ subject })) }
  // If the gateway fails, the chart still opens, and says that its news is unknown.
  const known = baseline ?? ownOpenings(network, session.staff!, signal).catch(() => undefined)
  const opened = await withFirstPart(
    (options) => openMergedChart(client, input, { ...options, signal }),
    onPart,
  )
  const news = (await readNews(opened, input, await known, signal)) ?? 'unknown'
  const chart = HeldChart.of(opened, (found) => shownOf(target, found))
  return { found: opened.chart, chart, news }
}

/** Reads the chosen chart, or reads it again. */
export async function readChosen(reader: Reader, use: Use): Promise<void> {
  const { target, state, ...before } = openChart.get()!
  const baseline = before.use?.purpose === use.purpose ? before.baseline : undefined
  const { signal } = following
  const mayBeSeveral = target.link?.isChecked === false && target.accounts.length > 1
  const onPart = (part: ShownChart): void => {
    if (signal.aborted || state === 'open' || mayBeSeveral) return
    openChart.set({ target, use, baseline, state: 'open', chart: new HeldChart(part) })
  }
  const reading = read(reader, { target, use, baseline }, { signal, onPart })
  const result = await reading.catch((error: unknown) => {
    if (signal.aborted || errorCode(error) === 'CLIENT_ACCESS_DENIED') return undefined
    if (openChart.get()!.chart?.shown.isLoading)
      resetChart({ target, use, baseline, state: 'chosen', error })
    return explain(error)
  })
  // Meanwhile the clinician chose another patient, or a consent ended.
  if (signal.aborted) return
  const found = result?.found
  const isDenied = ({ code }: { readonly code: string }): boolean => code === 'CLIENT_ACCESS_DENIED'
  if (!found || (target.hits && found.resources.length === 0 && found.missing.every(isDenied)))
    return resetChart(closedChart({ target, use, state }))
  const candidates = mayBeSeveral && candidatesIn(target.accounts, found.resources)
  if (candidates) {
    result.chart.close()
    return resetChart({ target, use, state: 'ambiguous', candidates })
  }
  const link = target.link && { ...target.link, isChecked: true }
  // A chart that was erased during the lock may open empty.
  const note = state === 'restored' && found.resources.length === 0 ? undefined : target.note
  const { chart, news } = result
  resetChart({
    target: { ...target, link, note },
    use,
    state: 'open',
    chart,
    news,
    baseline: typeof news === 'object' ? news.baseline : baseline,
  })
  const isRead = ({ subject }: PatientAccount): boolean =>
    target.hits ? found.resources.some(isOf(subject)) : !found.failed.some(isOf(subject))
  const accounts = withAdded(target.accounts, found.added).filter(isRead)
  for (const account of accounts) follow(reader.session, account, accounts.length, use)
}

/** Hits name diagnoses, so they go with the access. */
function bare({ accounts, note, link }: RequestedPatient): RequestedPatient {
  return { accounts, note, link }
}

/** What is left of a chart whose reading was denied. */
function closedChart({ target, use, state }: OpenChart): OpenChart {
  // The chart may have been erased during the lock, so not even the name is left.
  if (state === 'restored')
    return { target: { ...bare(target), note: undefined }, use, state: 'ended' }
  return { target: bare(target), use, state: state === 'open' ? 'ended' : 'refused' }
}

function follow(session: Session, account: PatientAccount, all: number, { purpose }: Use): void {
  const { signal } = following
  const update = (change: Partial<OpenChart>): void => {
    if (!signal.aborted) openChart.set({ ...openChart.get()!, ...change })
  }
  function onError(error: unknown): void {
    if (signal.aborted) return
    if (errorCode(error) !== 'CHART_NOT_PERMITTED') return update({ isUnfollowed: true })
    forgetHits(account.subject)
    const { target, use, chart, ended = [] } = openChart.get()!
    if (ended.length + 1 === all) return resetChart({ target: bare(target), use, state: 'ended' })
    const isKept = (each: { readonly subject: Uint8Array }): boolean => !isOf(account.subject)(each)
    chart!.forgetAccount(account.subject)
    update({
      ended: [...ended, account],
      target: { ...target, ...(target.hits && { hits: target.hits.filter(isKept) }) },
    })
  }
  const handlers = { onEvent: () => update({ isChanged: true }), onError }
  watchChart(session.staff!.client, { subject: account.subject, purpose }, handlers)
    .then((watch) =>
      signal.aborted ? watch.close() : signal.addEventListener('abort', () => void watch.close()),
    )
    .catch(onError)
}
