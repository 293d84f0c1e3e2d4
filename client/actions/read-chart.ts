/** Reads everything that a reader may see of a chart (docs/clinicians/charts.md). */
import { toHex } from '../../primitives/bytes.ts'
import { SteleError } from '../../primitives/error.ts'
import type { Account } from '../account.ts'
import { ChartReading, newestFirst } from '../charts/chart-reading.ts'
import { applyFilter, checkFilter } from '../charts/filter.ts'
import { fillNames, hasPlaceholders } from '../charts/record-names.ts'
import type { ChartContents, ChartInput, ChartOptions } from '../charts/types.ts'
import type { ChartResource, WholeChartOptions } from '../charts/types.ts'
import type { Client } from '../create-client.ts'
import { invalidCall } from '../invalid.ts'
import { mergedAccounts } from './on-demand.ts'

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
  { keep = (resource) => resource, ...options }: WholeChartOptions,
  names: Map<string, string | undefined>,
): Promise<ChartContents> {
  checkFilter(input)
  const keepWithNames = (resource: ChartResource): ChartResource => {
    const kept = keep(resource)
    if (!hasPlaceholders(resource.bytes)) return kept
    return {
      ...kept,
      // The named record may be on a later page, and `keep` may have moved the content to a disk.
      get bytes() {
        const { bytes } = kept
        return (bytes && fillNames(bytes, (record) => names.get(record)))!
      },
    }
  }
  const pages = new ChartReading(client, input, options, names).pages()
  const found = new Map<string, ChartResource>()
  const reports: Report[] = []
  for await (const { resources, ...report } of pages) {
    // An earlier page may have had an older version of a record that is missing now.
    for (const { record } of report.missing)
      for (const section of [0, 1]) found.delete(`${toHex(record)} ${section}`)
    for (const each of resources)
      found.set(`${toHex(each.record)} ${each.section}`, keepWithNames(each))
    reports.push(report)
  }
  return { resources: newestFirst(applyFilter([...found.values()], input)), ...joined(reports) }
}

type Report = Omit<ChartContents, 'resources'>

function joined(reports: readonly Report[]): Report {
  const faults = reports.flatMap((each) => each.faults)
  return {
    missing: reports.flatMap((each) => each.missing),
    faults: [...new Map(faults.map((each) => [`${each.node} ${each.code}`, each])).values()],
    requests: reports.flatMap((each) => each.requests),
  }
}

export interface MergedChartInput extends Omit<ChartInput, 'subject'> {
  /** The accounts of one person. A patient reads each of their own as that `account`. */
  readonly accounts: readonly { readonly subject: Uint8Array; readonly account?: Account }[]
}

/** An account that was not asked for, and that its hospital has merged with the account `via`. */
export interface AddedAccount {
  readonly subject: Uint8Array
  readonly via: Uint8Array
}

export interface MergedChart extends ChartContents {
  readonly added?: readonly AddedAccount[]
  /** The accounts that could not be read. If this is not empty, the chart is incomplete. */
  readonly failed: readonly { readonly subject: Uint8Array; readonly error: SteleError }[]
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
  if (accounts.length === 0) {
    throw invalidCall('accounts', 'must not be empty')
  }
  const failed: MergedChart['failed'][number][] = []
  const added: AddedAccount[] = []
  const names = new Map<string, string | undefined>()
  const seen = new Set(accounts.map(({ subject }) => toHex(subject)))
  async function read(
    { subject, account }: (typeof accounts)[number],
    via = subject,
  ): Promise<ChartContents[]> {
    const own = { ...options, ...(account && { account }) }
    const fail = (error: unknown): [] => {
      if (options.signal?.aborted === true || !(error instanceof SteleError)) throw error
      failed.push({ subject, error })
      return []
    }
    let merged: readonly Uint8Array[] | undefined
    const onAccounts = (told: readonly Uint8Array[]): void => {
      merged = told
      options.onAccounts?.(told)
    }
    const found = [
      await readWithNames(client, { ...input, subject }, { ...own, onAccounts }, names).catch(fail),
    ].flat()
    if (via !== subject) return found
    // The node's first answer was lost, and half a chart must not pass for the whole.
    if (merged === undefined && found.length > 0)
      merged = await mergedAccounts(client, subject, { ...own, purpose: input.purpose }).then(
        (all) => all.accounts,
        fail,
      )
    const others = (merged ?? []).filter((id) => !seen.has(toHex(id)) && seen.add(toHex(id)))
    added.push(...others.map((id) => ({ subject: id, via })))
    const rest = others.map((id) => read({ subject: id, ...(account && { account }) }, via))
    return found.concat(...(await Promise.all(rest)))
  }
  const charts = (await Promise.all(accounts.map((each) => read(each)))).flat()
  if (charts.length === 0) throw failed[0]!.error
  const resources = charts.flatMap((chart) => chart.resources)
  return {
    resources: newestFirst(applyFilter(resources, input)),
    ...joined(charts),
    failed,
    ...(added.length > 0 && { added }),
  }
}
