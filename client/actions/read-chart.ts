/** Reads everything that a reader may see of a chart (docs/clinicians/charts.md). */
import { ChartReading, newestFirst } from '../charts/chart-reading.ts'
import { collectPages, joined } from '../charts/collect-pages.ts'
import { applyFilter, checkFilter } from '../charts/filter.ts'
import { readAccounts } from '../charts/read-accounts.ts'
import type { ChartContents, ChartInput, ChartOptions } from '../charts/types.ts'
import type { MergedChart, MergedChartInput, WholeChartOptions } from '../charts/types.ts'
import type { Client } from '../create-client.ts'

export type { AddedAccount, MergedChart, MergedChartInput } from '../charts/types.ts'

/**
 * Reads the chart of one account page by page, in no order. The next decision is requested only
 * when its page is asked for. A record that is corrected meanwhile comes again, and the later one
 * counts. Check `missing` in each page. Throws as `readChart`.
 */
export async function* readChartPages(
  client: Client,
  input: ChartInput,
  options: ChartOptions = {},
): AsyncGenerator<ChartContents> {
  checkFilter(input)
  yield* new ChartReading(client, input, options).pages()
}

/**
 * Reads the chart of one account, every byte verified against the ledger. Check `missing` in the
 * result. Throws `CLIENT_ACCESS_DENIED`, `CLIENT_CHART_TOO_LARGE`, `RELEASE_REFUSED` if the consent
 * ends meanwhile, and `UPGRADE_VOTE_MISSING`. Without the option `partial`, a pack that does not
 * open throws too, for example `CLIENT_SHARES_TOO_FEW` or `CLIENT_RECORD_LOST`.
 */
export function readChart(
  client: Client,
  input: ChartInput,
  options: WholeChartOptions = {},
): Promise<ChartContents> {
  return readWithNames(client, input, options, new Map())
}

/** The accounts of a merged patient share `names`, because a record may cite one in another. */
async function readWithNames(
  client: Client,
  input: ChartInput,
  { keep, ...options }: WholeChartOptions,
  names: Map<string, string | undefined>,
): Promise<ChartContents> {
  checkFilter(input)
  const pages = new ChartReading(client, input, options, names).pages()
  const chart = await collectPages(pages, keep, (record) => names.get(record))
  return { ...chart, resources: newestFirst(applyFilter(chart.resources, input)) }
}

/**
 * Reads one person's charts at several hospitals and merges them. Each account gets a request of
 * its own, with its own key and salt. Throws as `readChart` only if no account could be read.
 * It also reads the accounts that are merged with these, as far as the reader may open them.
 */
export async function readMergedChart(
  client: Client,
  { accounts, ...input }: MergedChartInput,
  options: WholeChartOptions = {},
): Promise<MergedChart> {
  const names = new Map<string, string | undefined>()
  const { found, ...outcome } = await readAccounts(
    client,
    { accounts, purpose: input.purpose },
    options,
    (subject, own) => readWithNames(client, { ...input, subject }, own, names),
  )
  const resources = found.flatMap((chart) => chart.resources)
  return { resources: newestFirst(applyFilter(resources, input)), ...joined(found), ...outcome }
}
