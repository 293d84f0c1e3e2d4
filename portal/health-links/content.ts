/** The patient's summary with and without her sensitive records. */
import { ordinaryResources } from 'stele/portal'
import { ipsOfChart, loadUnits, partOfChart, summarizeChart } from 'stele/summary'
import type { IpsOptions, Json, Summary } from 'stele/summary'
import type { Network } from '../app/network.ts'
import type { Session } from '../app/session.ts'
import { unappliedWords, type ShownChart } from '../chart/gaps.tsx'
import { withPlaceNames } from '../chart/sources.ts'
import { wholeOwnChart } from '../records/own-chart.ts'
import { text } from '../text/health-links.ts'

export interface Content {
  readonly chart: ShownChart
  /** The lines that are missing or different without the sensitive records. */
  readonly sensitive: readonly string[]
  readonly options: IpsOptions
  bundleOf(withSensitive: boolean): Json
}

const linesOf = ({ patient: _patient, past: _past, ...lists }: Summary): string[] =>
  Object.values(lists)
    .flat()
    .map((line) => line.text)

export async function loadContent(network: Network, session: Session): Promise<Content> {
  const [chart, convert] = await Promise.all([wholeOwnChart(network, session), loadUnits()])
  const all = withPlaceNames(network, chart.resources)
  const clients = session.patientAccounts.map(({ client }) => client)
  const ordinary = partOfChart(all, await ordinaryResources(clients, all))
  // A session lacks the accounts that nodes refuse, such as a suspended one.
  const refused = session.wallet.relations.filter(
    ({ index, account, recovered }) =>
      account && recovered && !session.patientAccounts.some(({ relation }) => relation === index),
  )
  const hasGaps = chart.missing.length + chart.failed.length + refused.length > 0
  const cautions = [...(hasGaps ? [text.incomplete] : []), ...unappliedWords(network, chart)]
  const options = { nowMs: Date.now(), convert, cautions }
  const kept = new Set(linesOf(summarizeChart(ordinary, options)))
  return {
    chart,
    options,
    sensitive: linesOf(summarizeChart(all, options)).filter((line) => !kept.has(line)),
    bundleOf: (withSensitive) => ipsOfChart(withSensitive ? all : ordinary, options),
  }
}
