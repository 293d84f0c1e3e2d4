/**
 * The one chart that a clinician has open. It is followed also while another screen shows, so that
 * it leaves memory as soon as the consent ends.
 */
import { fetchHits, toHex, watchChart } from 'stele'
import type { MergedChart } from 'stele'
import { errorCode } from 'stele/portal'
import { openChart as openMergedChart } from 'stele/summary'
import { navigate } from '../app/router.ts'
import type { Session } from '../app/session.ts'
import { withAdded } from '../chart/accounts.ts'
import { withFirstPart } from '../chart/first-part.ts'
import type { ShownChart } from '../chart/gaps.tsx'
import { HeldChart } from '../chart/held-chart.ts'
import { memory } from '../chart/memory.ts'
import { forgetHits } from './hits.ts'
import { explain } from './problems.ts'
import { isOf, shownOf, type PatientAccount, type RequestedPatient, type Use } from './target.ts'

export interface OpenChart {
  readonly target: RequestedPatient
  readonly state: 'chosen' | 'open' | 'refused' | 'ended'
  readonly use?: Use | undefined
  readonly chart?: HeldChart
  /** The accounts whose consent ended while the chart was open. */
  readonly ended?: readonly PatientAccount[]
  /** Why a reading broke off after its first part was shown. */
  readonly error?: unknown
  readonly isChanged?: boolean
  readonly isUnfollowed?: boolean
}

export const openChart = memory<OpenChart | undefined>(undefined)
let following = new AbortController()

export function resetChart(next?: OpenChart): void {
  following.abort()
  following = new AbortController()
  openChart.get()?.chart?.close()
  openChart.set(next)
}

const idsOf = ({ accounts }: RequestedPatient): string =>
  accounts.map(({ subject }) => toHex(subject)).join()

/** Goes to the chart, below the path `from`. One that is open already is not read again. */
export function choosePatient(from: string, target: RequestedPatient, use?: Use): void {
  const { state, target: before } = openChart.get() ?? {}
  const isSame = before && idsOf(before) === idsOf(target) && !before.hits && !target.hits
  if (state !== 'open' || !isSame) resetChart({ target, use, state: 'chosen' })
  navigate(`${from}/chart`)
}

async function read(
  session: Session,
  target: RequestedPatient,
  use: Use,
  { signal, onPart }: { signal: AbortSignal; onPart: (chart: ShownChart) => void },
): Promise<{ found: MergedChart; chart: HeldChart }> {
  const { client } = session.staff!
  const { accounts, hits } = target
  const asked = { purpose: use.purpose, details: { ...session.details, reason: use.reason } }
  if (hits !== undefined) {
    const found = { ...(await fetchHits(client, { ...asked, hits })), failed: [] }
    return { found, chart: new HeldChart(shownOf(target, found)) }
  }
  const input = { ...asked, accounts: accounts.map(({ subject }) => ({ subject })) }
  const opened = await withFirstPart(
    (options) => openMergedChart(client, input, { ...options, signal }),
    onPart,
  )
  return { found: opened.chart, chart: HeldChart.of(opened, (found) => shownOf(target, found)) }
}

/** Reads the chosen chart, or reads it again. */
export async function readChosen(session: Session, use: Use): Promise<void> {
  const { target, state } = openChart.get()!
  const { signal } = following
  const onPart = (part: ShownChart): void => {
    if (signal.aborted || state === 'open') return
    openChart.set({ target, use, state: 'open', chart: new HeldChart(part) })
  }
  const result = await read(session, target, use, { signal, onPart }).catch((error: unknown) => {
    if (signal.aborted || errorCode(error) === 'CLIENT_ACCESS_DENIED') return undefined
    if (openChart.get()!.chart?.shown.isLoading) resetChart({ target, use, state: 'chosen', error })
    return explain(error)
  })
  // Meanwhile the clinician chose another patient, or a consent ended.
  if (signal.aborted) return
  const found = result?.found
  const isDenied = ({ code }: { readonly code: string }): boolean => code === 'CLIENT_ACCESS_DENIED'
  if (!found || (target.hits && found.resources.length === 0 && found.missing.every(isDenied)))
    return resetChart({ target: bare(target), use, state: state === 'open' ? 'ended' : 'refused' })
  resetChart({ target, use, state: 'open', chart: result.chart })
  const isRead = ({ subject }: PatientAccount): boolean =>
    target.hits ? found.resources.some(isOf(subject)) : !found.failed.some(isOf(subject))
  const accounts = withAdded(target.accounts, found.added).filter(isRead)
  for (const account of accounts) follow(session, account, accounts.length, use)
}

/** Hits name diagnoses, so they go with the access. */
const bare = ({ accounts, note }: RequestedPatient): RequestedPatient => ({ accounts, note })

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
