/** Opens what a chart's summary needs, and loads the rest when it is asked for (ADR 0182). */
import { equalBytes } from '../../primitives/bytes.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import { AccountLoads } from '../charts/account-loads.ts'
import { newestFirst } from '../charts/chart-reading.ts'
import { joined } from '../charts/collect-pages.ts'
import { checkFilter, type ChartFilter } from '../charts/filter.ts'
import { chosenSinceMs, type Listed } from '../charts/keeper-choice.ts'
import type { Held, Shared } from '../charts/load.ts'
import { readAccounts } from '../charts/read-accounts.ts'
import type { FindName } from '../charts/record-names.ts'
import type { ChartResource, WholeChartOptions } from '../charts/types.ts'
import type { Client } from '../create-client.ts'
import type { ChartNews } from '../news/chart-news.ts'
import type { SeenAccount } from '../news/seen.ts'
import type { MergedChart, MergedChartInput } from './read-chart.ts'

export type OpenChartInput = Omit<MergedChartInput, keyof ChartFilter | 'part'>

export interface ChartPart {
  /** FHIR resource types. A plain file counts as a DocumentReference. Default: all. */
  readonly types?: readonly string[]
  /**
   * Only the records of the same test, drug or visit as these, which `chart` has. A keeper learns only of
   * its own account's, so name a record from each account that has one.
   */
  readonly like?: readonly Pick<ChartResource, 'subject' | 'record'>[]
}

/**
 * A chart that is loaded in parts. It always summarizes to the same current lines and conflicts as
 * the whole. Only `past` and the lines' `records` are partial while `isWhole` is false.
 *
 * Loads run one after another, with the opening's options apart from `signal` and `keep`. One that
 * throws adds nothing. An account that is now denied moves to `chart.failed` and loses its records,
 * and the load throws `CLIENT_ACCESS_DENIED` if no other is left.
 */
export interface OpenedChart<Chart extends MergedChart = MergedChart> {
  /** All that has been read so far, as `readMergedChart` gives it. Each load replaces this object. */
  readonly chart: Chart
  /** Every account that could be read has been read whole. */
  readonly isWhole: boolean
  /** Loads the next page of a part from each account. Where a keeper does not answer, it reads that account whole. */
  loadMore(part: ChartPart, options?: WholeChartOptions): Promise<void>
  /**
   * `chart` has every record of the part whose `descriptor.date` starts at or after this, and the
   * undated ones. Infinity before the first page, and -Infinity once it has all.
   */
  loadedSinceMs(part: ChartPart): number
  /** Reads the rest. After an abort by `options.signal`, `chart` is as before. */
  loadAll(options?: WholeChartOptions): Promise<void>
  /** Drops an account whose consent has ended, and everything read from it. */
  forget(subject: Uint8Array): void
}

export interface OpenedChartWithNews extends OpenedChart {
  /**
   * Adds the records that have arrived after the heights of `since`, which `sinceOf` gives. With no
   * heights it is a first opening, and nothing is new. It reads no whole chart.
   */
  loadNews(since: readonly SeenAccount[], options?: WholeChartOptions): Promise<ChartNews>
}

type Accounts = Map<AccountLoads, Held>
type Step = (account: AccountLoads, held: Held) => Promise<Held> | Held

/** What an account's keeper is asked to list. Undefined if the part has nothing of this account. */
function listedIn({ subject }: AccountLoads, { types, like }: ChartPart): Listed | undefined {
  const own = like?.filter((each) => equalBytes(each.subject, subject)).map(({ record }) => record)
  return own?.length === 0 ? undefined : { types: types ? [...types] : null, like: own ?? [] }
}

function sinceMsOf(account: AccountLoads, { choice }: Held, part: ChartPart): number {
  const listed = listedIn(account, part)
  return choice && listed ? chosenSinceMs(choice, listed) : -Infinity
}

/** Lists the records whose names are lacking, and that may be in this account. */
function lackingNames(accounts: Accounts, account: AccountLoads, held: Held): string[] {
  if (held.choice === undefined) return []
  // An id goes on the ledger, so it must not reach an account at another hospital.
  const merged = [...accounts]
    .filter(([{ subject }]) =>
      [account.subject, ...account.merged].some((id) => equalBytes(id, subject)),
    )
    .map(([, each]) => each)
  const cited = new Set(merged.flatMap((each) => [...each.cited.values()].flat()))
  return [...cited].filter(
    (id) => !held.names.has(id) && !merged.some(({ names }) => names.get(id)),
  )
}

/** It is made apart from the chart, so that a record which outlives the chart keeps no other's content alive. */
const nameFinder =
  (accounts: readonly Held['names'][]): FindName =>
  (record) =>
    accounts.map((names) => names.get(record)).find(Boolean)

class ChartInParts implements OpenedChartWithNews {
  chart: MergedChart = { resources: [], missing: [], faults: [], requests: [], failed: [] }
  #accounts: Accounts = new Map()
  #lastLoad: Promise<unknown> = Promise.resolve()
  #isOpening = true
  readonly #names: Held['names'][] = []

  get isWhole(): boolean {
    return [...this.#accounts.values()].every(({ choice }) => choice === undefined)
  }

  async open(client: Client, input: OpenChartInput, options: WholeChartOptions): Promise<void> {
    const { accounts, purpose, localPurpose, details, action, auditors, capacity } = input
    const use = {
      purpose,
      details,
      ...(localPurpose && { localPurpose }),
      ...(action && { action }),
      ...(auditors && { auditors }),
      ...(capacity && { capacity }),
    }
    const shared: Shared = { client, findName: nameFinder(this.#names), silent: new Set() }
    const { found, ...outcome } = await readAccounts(
      client,
      { accounts, purpose },
      options,
      async (subject, own) => {
        const { signal: _signal, keep: _keep, ...lasting } = own
        const { onAccounts: _onAccounts, onReadingWhole: _onReadingWhole, ...defaults } = lasting
        const account = new AccountLoads(shared, { ...use, subject }, defaults)
        return [account, await account.open(own)] as const
      },
    )
    this.#accounts = new Map(found)
    this.chart = { ...this.chart, ...outcome }
    await this.#load((_, held) => held, options)
    this.#isOpening = false
  }

  async loadMore(part: ChartPart, options: WholeChartOptions = {}): Promise<void> {
    checkFilter(part)
    const step: Step = (account, held) =>
      sinceMsOf(account, held, part) === -Infinity
        ? held
        : account.readMore(held, listedIn(account, part)!, options)
    return this.#load(step, options)
  }

  loadedSinceMs(part: ChartPart): number {
    return Math.max(...[...this.#accounts].map(([account, held]) => sinceMsOf(account, held, part)))
  }

  loadAll(options: WholeChartOptions = {}): Promise<void> {
    const step: Step = (account, held) => (held.choice ? account.readWhole(held, options) : held)
    return this.#load(step, options)
  }

  async loadNews(
    since: readonly SeenAccount[],
    options: WholeChartOptions = {},
  ): Promise<ChartNews> {
    const { NewsReading } = await import('../news/chart-news.ts')
    const reading = new NewsReading(since)
    const step: Step = (account, held) =>
      reading.readAccount(account.newsSource(held, options), held)
    await this.#load(step, options)
    const read = [...this.#accounts.keys()].map(({ subject }) => subject)
    return reading.result(read, this.chart)
  }

  forget(subject: Uint8Array): void {
    for (const account of this.#accounts.keys())
      if (equalBytes(account.subject, subject)) this.#accounts.delete(account)
    this.#assemble()
  }

  #assemble(): void {
    const all = [...this.#accounts.values()]
    this.#names.splice(0, Infinity, ...all.map(({ names }) => names))
    const resources = newestFirst(all.flatMap((each) => each.resources))
    // The accounts say anew whether messages are unapplied, since one may have been read again.
    const { unapplied: _earlier, ...before } = this.chart
    this.chart = { ...before, resources, ...joined(all) }
  }

  /** Waits for earlier loads, runs a step at each account, and reads the names that are lacking then. */
  #load(step: Step, options: WholeChartOptions): Promise<void> {
    const load = this.#lastLoad.then(async () => {
      options.signal?.throwIfAborted()
      const read = await this.#runAtEach(this.#accounts, step)
      const named = await this.#runAtEach(read, (account, held) => {
        const lacking = lackingNames(read, account, held)
        return lacking.length > 0 ? account.readNames(held, lacking, options) : held
      })
      options.signal?.throwIfAborted()
      // An account may have been forgotten meanwhile.
      this.#accounts = new Map([...named].filter(([account]) => this.#accounts.has(account)))
      this.#assemble()
    })
    // The caller gets the failure, and later loads go on.
    this.#lastLoad = load.catch(() => {})
    return load
  }

  /** Waits for every account, so that none is still being read after a failure. */
  async #runAtEach(accounts: Accounts, step: Step): Promise<Accounts> {
    const next: Accounts = new Map(accounts)
    const errors: unknown[] = []
    const run = async ([account, held]: [AccountLoads, Held]): Promise<void> => {
      try {
        next.set(account, await step(account, held))
      } catch (error) {
        next.delete(account)
        // At the opening, one hospital's failure must not hide the others.
        const endsAccount = this.#isOpening || errorCode(error) === 'CLIENT_ACCESS_DENIED'
        if (!endsAccount || !(error instanceof SteleError)) {
          errors.push(error)
          return
        }
        const { subject } = account
        const failed = [...this.chart.failed, { subject, error }]
        this.chart = { ...this.chart, failed }
        this.forget(subject)
        if (this.#accounts.size === 0) errors.push(error)
      }
    }
    await Promise.all([...accounts].map(run))
    if (errors.length > 0) throw errors[0]
    return next
  }
}

/**
 * Opens what the summary needs, from each of one person's accounts. A short chart, or one whose
 * keeper does not answer, is read whole. Throws as `readMergedChart`.
 */
export async function openChart(
  client: Client,
  input: OpenChartInput,
  options: WholeChartOptions = {},
): Promise<OpenedChartWithNews> {
  const opened = new ChartInParts()
  await opened.open(client, input, options)
  return opened
}
