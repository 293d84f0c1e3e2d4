/** Keeps the patient's chart for a session, because each reading is in the audit trail. */
import { listErasures, readMergedChart, toHex } from 'stele'
import type { ChartInput, ChartResource, MergedChart, MergedChartInput } from 'stele'
import { openChart, type ChartNews } from 'stele/summary'
import type { Network } from '../app/network.ts'
import type { OwnAccount, Session } from '../app/session.ts'
import { withAdded } from '../chart/accounts.ts'
import { withFirstPart } from '../chart/first-part.ts'
import type { ShownChart } from '../chart/gaps.tsx'
import { HeldChart } from '../chart/held-chart.ts'
import type { LoadOptions } from '../chart/load-types.ts'
import { memory, type Memory } from '../chart/memory.ts'
import { text } from '../text/records.ts'

export interface OwnChart extends ShownChart {
  /** The members at which everything is erased. */
  readonly erased: readonly number[]
}

type NewsLoader = (since: ChartNews['since'], signal: AbortSignal) => Promise<ChartNews>

const PURPOSE = 'PATRQT'
const charts = new WeakMap<Session, Promise<HeldChart<OwnChart>>>()
const homeCharts = new WeakMap<Session, Promise<HeldChart<OwnChart>>>()
/** Adds the news to a held chart. It has the chart's records, so it goes when one of them is erased. */
const newsLoaders = new WeakMap<HeldChart<OwnChart>, NewsLoader>()
/** The sessions whose chart has lost its loader that way. Home reads such a chart again. */
const afterErasure = new WeakSet<Session>()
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

interface Request {
  /** Undefined if everything is erased. */
  readonly asked:
    | { readonly client: OwnAccount['client']; readonly input: MergedChartInput }
    | undefined
  describe(chart?: MergedChart): OwnChart
}

/** Finds the accounts that can be read, and how to show what they hold. */
async function prepare(network: Network, session: Session): Promise<Request> {
  const { patientAccounts } = session
  const gone = session.ward ? [] : await Promise.all(patientAccounts.map(isErased))
  const own = patientAccounts.filter((_, at) => !gone[at])
  const erased = patientAccounts.filter((_, at) => gone[at]).map(({ member }) => member)
  const accounts = own.map(({ subject, account, member }) => ({ subject, account, member }))
  const details = { ...session.details, reason: text.ownReason }
  function describe(chart?: MergedChart): OwnChart {
    const { resources = [], missing = [], unapplied, failed = [], added } = chart ?? {}
    const unread = failed.map(({ subject, error }) => {
      const { member } = withAdded(accounts, added).find(
        (each) => toHex(each.subject) === toHex(subject),
      )!
      return { place: network.institution(member).name, code: error.code }
    })
    return { resources, missing, unapplied, failed: unread, erased, loadedMs: Date.now() }
  }
  const input = { accounts, ...readingAs(session), details }
  return { asked: own[0] && { client: own[0].client, input }, describe }
}

/** Reads the whole chart afresh, and keeps nothing. `marks` say in the trail what that is for. */
export async function readOwnChart(
  network: Network,
  session: Session,
  marks: Partial<Pick<ChartInput, 'details' | 'localPurpose'>>,
): Promise<OwnChart> {
  const { asked, describe } = await prepare(network, session)
  if (asked === undefined) return describe()
  const { client, input } = asked
  return describe(await readMergedChart(client, { ...input, ...marks }, { partial: true }))
}

function start(network: Network, session: Session): Promise<HeldChart<OwnChart>> {
  async function open(): Promise<HeldChart<OwnChart>> {
    const { asked, describe } = await prepare(network, session)
    if (asked === undefined) return new HeldChart(describe())
    function onPart(part: ShownChart): void {
      // A chart that was forgotten meanwhile may have erased records.
      const isKept = charts.get(session) === reading || homeCharts.get(session) === reading
      if (isKept) partOf(session).set({ ...describe(), ...part })
    }
    const { client, input } = asked
    const opened = await withFirstPart((options) => openChart(client, input, options), onPart)
    const held = HeldChart.of(opened, describe)
    newsLoaders.set(held, (since, signal) =>
      opened.loadNews(since, { partial: true, signal }).finally(() => {
        if (newsLoaders.has(held)) held.take(opened, describe)
      }),
    )
    return held
  }
  const reading = open()
  // The caller gets the error. The next call tries again.
  reading.catch(() => {
    for (const kept of [charts, homeCharts]) if (kept.get(session) === reading) kept.delete(session)
  })
  return reading
}

/**
 * The session's chart, which may not be whole. It takes over what Home has read only if that is
 * large, because it may be old.
 */
export function ownChart(network: Network, session: Session): Promise<HeldChart<OwnChart>> {
  const large = partOf(session).get() && homeCharts.get(session)
  if (!charts.has(session)) charts.set(session, large ?? start(network, session))
  homeCharts.delete(session)
  return charts.get(session)!
}

/** The session's chart, with every record. */
export async function wholeOwnChart(
  network: Network,
  session: Session,
  options?: LoadOptions,
): Promise<OwnChart> {
  return (await ownChart(network, session)).whole(options)
}

export function homeChart(network: Network, session: Session): Promise<HeldChart<OwnChart>> {
  if (afterErasure.delete(session)) forgetChart(session)
  const reading = charts.get(session) ?? homeCharts.get(session) ?? start(network, session)
  if (!charts.has(session)) homeCharts.set(session, reading)
  return reading
}

/** Adds what has arrived after `since` to a chart of `homeChart`. Undefined if everything is erased. */
export const loadChartNews = async (
  held: HeldChart<OwnChart>,
  ...asked: Parameters<NewsLoader>
): Promise<ChartNews | undefined> => newsLoaders.get(held)?.(...asked)

const chosen = new WeakMap<Session, string>()

/** Names the record that `/records/one` shows. The chart that Home has read is kept, since it has the record. */
export function chooseRecord(session: Session, key: string): void {
  const reading = homeCharts.get(session)
  if (reading && !charts.has(session)) charts.set(session, reading)
  chosen.set(session, key)
}

export const chosenRecord = (session: Session): string | undefined => chosen.get(session)

/** What can be shown of a large chart until it is whole. */
export const useFirstPart = (session: Session): OwnChart | undefined => partOf(session).use()

export function forgetChart(session: Session): void {
  for (const kept of [charts, homeCharts]) kept.delete(session)
  partOf(session).set(undefined)
}

/** Drops erased records without another reading. */
export async function forgetRecords(
  session: Session,
  gone: readonly Pick<ChartResource, 'record'>[],
): Promise<void> {
  partOf(session).set(undefined)
  const held = await charts.get(session)
  if (held && newsLoaders.delete(held)) afterErasure.add(session)
  // The next load of a chart that is not whole would show them again.
  if (held?.shown.rest) forgetChart(session)
  else held?.forgetRecords(gone)
}
