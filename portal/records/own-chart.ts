/** Keeps the patient's chart for a session, because each reading is in the audit trail. */
import { listErasures, readMergedChart, toHex } from 'stele'
import type { ChartInput, ChartResource } from 'stele'
import type { Network } from '../app/network.ts'
import type { OwnAccount, Session } from '../app/session.ts'
import { withAdded } from '../chart/accounts.ts'
import { withFirstPart } from '../chart/first-part.ts'
import type { ShownChart } from '../chart/gaps.tsx'
import { memory, type Memory } from '../chart/memory.ts'
import { text } from '../text/records.ts'

export interface OwnChart extends ShownChart {
  /** The members at which everything is erased. */
  readonly erased: readonly number[]
}

const PURPOSE = 'PATRQT'
const charts = new WeakMap<Session, Promise<OwnChart>>()
const homeCharts = new WeakMap<Session, Promise<OwnChart>>()
const parts = new WeakMap<Session, Memory<OwnChart | undefined>>()

function partOf(session: Session): Memory<OwnChart | undefined> {
  if (!parts.has(session)) parts.set(session, memory<OwnChart | undefined>(undefined))
  return parts.get(session)!
}

/** On what ground the session reads the chart that it has open. */
export const readingAs = ({ ward }: Session) =>
  ward ? ({ purpose: 'PWATRNY', capacity: 'guardian' } as const) : ({ purpose: PURPOSE } as const)

/** Reading an erased chart would put a denial into the audit trail. */
async function isErased({ client, account, suspended }: OwnAccount): Promise<boolean> {
  if (suspended) return false
  const params = { subject: toHex(account.id), purpose: PURPOSE } as const
  const { actions } = await client.callSigned('chart_access', params)
  return actions.length === 0 && (await listErasures(client)).some(({ all }) => all)
}

/** Reads afresh. `marks` say in the trail what the reading is for. */
export async function readOwnChart(
  network: Network,
  session: Session,
  marks: Partial<Pick<ChartInput, 'details' | 'localPurpose'>> = {},
): Promise<OwnChart> {
  const { patientAccounts, details } = session
  const gone = session.ward ? [] : await Promise.all(patientAccounts.map(isErased))
  const own = patientAccounts.filter((_, at) => !gone[at])
  const erased = patientAccounts.filter((_, at) => gone[at]).map(({ member }) => member)
  if (own[0] === undefined)
    return { resources: [], missing: [], failed: [], erased, loadedMs: Date.now() }
  const accounts = own.map(({ subject, account, member }) => ({ subject, account, member }))
  const input = {
    accounts,
    ...readingAs(session),
    details: { ...details, reason: text.ownReason },
    ...marks,
  } as const
  const { resources, missing, failed, added } = await withFirstPart(
    (options) => readMergedChart(own[0]!.client, input, options),
    (part) => partOf(session).set({ ...part, erased }),
  )
  const unread = failed.map(({ subject, error }) => {
    const { member } = withAdded(accounts, added).find(
      (each) => toHex(each.subject) === toHex(subject),
    )!
    return { place: network.institution(member).name, code: error.code }
  })
  return { resources, missing, failed: unread, erased, loadedMs: Date.now() }
}

function start(network: Network, session: Session): Promise<OwnChart> {
  const reading = readOwnChart(network, session)
  // The caller gets the error. The next call tries again.
  reading.catch(() => {
    for (const kept of [charts, homeCharts]) if (kept.get(session) === reading) kept.delete(session)
  })
  return reading
}

/** The whole chart. It takes over what Home has read only if that is large, because it may be old. */
export function ownChart(network: Network, session: Session): Promise<OwnChart> {
  const large = partOf(session).get() && homeCharts.get(session)
  if (!charts.has(session)) charts.set(session, large ?? start(network, session))
  homeCharts.delete(session)
  return charts.get(session)!
}

export function homeChart(network: Network, session: Session): Promise<OwnChart> {
  const reading = charts.get(session) ?? homeCharts.get(session) ?? start(network, session)
  if (!charts.has(session)) homeCharts.set(session, reading)
  return reading
}

/** What can be shown of a large chart until it is whole. */
export const useFirstPart = (session: Session): OwnChart | undefined => partOf(session).use()

export function forgetChart(session: Session): void {
  for (const kept of [charts, homeCharts]) kept.delete(session)
  partOf(session).set(undefined)
}

/** Drops erased records without another reading. */
export function forgetRecords(
  session: Session,
  gone: readonly Pick<ChartResource, 'record'>[],
): void {
  const ids = new Set(gone.map(({ record }) => toHex(record)))
  partOf(session).set(undefined)
  const without = charts.get(session)?.then((chart) => ({
    ...chart,
    resources: chart.resources.filter((each) => !ids.has(toHex(each.record))),
  }))
  if (without !== undefined) charts.set(session, without)
}
