/**
 * Loads one account's chart in parts (ADR 0182). A long chart is limited to the records that its
 * keeper names, and the ledger decides each of them. In any doubt the account is read whole.
 *
 * A load returns a new `Held` and changes no earlier one, so a failed load leaves nothing behind.
 */
import { equalBytes, fromHex, toHex } from '../../primitives/bytes.ts'
import { SteleError } from '../../primitives/error.ts'
import type { NewsSource } from '../news/chart-news.ts'
import { outageOf } from '../outage/marks.ts'
import { buildRequest, START } from '../packs/decide-chart.ts'
import { nameRecords, type NamedChart } from '../packs/named-records.ts'
import { nextVolume } from '../packs/next-volume.ts'
import type { ChartCursor, ChartDecision } from '../packs/request-types.ts'
import { askKeeper, findKeeper, type Keeper } from './ask-keeper.ts'
import { requestOf } from './chart-reading.ts'
import { joined, type Report } from './collect-pages.ts'
import { chooseAnew, NO_CHOICE, withPages } from './keeper-choice.ts'
import type { Ask, Choice, Listed } from './keeper-choice.ts'
import { Load, NOTHING, type Held, type Shared } from './load.ts'
import { signedOf } from './sources.ts'
import { summaryFirst } from './summary-first.ts'
import type { ChartContents, ChartInput, WholeChartOptions } from './types.ts'

/** A chart is read whole if the named records fail to open in their versions so many times. */
const ATTEMPTS = 3
/** A permit that ends sooner than this is not used for further questions. */
const PERMIT_LEFT_MS = 30_000

/** Returns `fallback` if the work fails, unless that is an abort or a bug. */
const orElse = <T, F>(
  work: Promise<T>,
  fallback: F,
  { signal }: WholeChartOptions,
): Promise<T | F> =>
  work.catch((error: unknown) => {
    if (signal?.aborted === true || !(error instanceof SteleError)) throw error
    return fallback
  })

export class AccountLoads {
  readonly subject: Uint8Array
  /** The patient's accounts that the reader may open at this hospital, the survivor of a merge first. */
  merged: readonly Uint8Array[]
  readonly #shared: Shared
  readonly #input: ChartInput
  /** What every load inherits from the opening. */
  readonly #defaults: WholeChartOptions
  #keeper: Keeper | undefined
  /** The permit under which the keeper is asked. */
  #standing: ChartDecision | undefined

  constructor(shared: Shared, input: ChartInput, defaults: WholeChartOptions) {
    this.subject = input.subject
    this.merged = [input.subject]
    this.#shared = shared
    this.#input = input
    this.#defaults = defaults
  }

  get #mergedInto(): Uint8Array | undefined {
    const [survivor = this.subject] = this.merged
    return equalBytes(survivor, this.subject) ? undefined : survivor
  }

  #startLoad(held: Held, options: WholeChartOptions): Load {
    // Each account is read as the account that opened it.
    const { account } = this.#defaults
    const all = { ...this.#defaults, ...options, ...(account && { account }) }
    return new Load(this.#shared, this.#input, all, held)
  }

  /** Reads what the summary needs. A short chart costs the same calls as in `readChart`. */
  async open(options: WholeChartOptions): Promise<Held> {
    const load = this.#startLoad(NOTHING, options)
    const onAccounts = (accounts: readonly Uint8Array[]): void => {
      this.merged = accounts
      options.onAccounts?.(accounts)
    }
    // A keeper answers questions only under a permit of the ledger.
    if (outageOf(this.#shared.client)) return this.readWhole(NOTHING, { ...options, onAccounts })
    const volume = await orElse(this.#findVolume(load, 0, onAccounts), null, options)
    if (volume === undefined) return this.readWhole(NOTHING, options, START)
    // A question needs a permit to read bodies.
    if (volume === null || this.#input.action === 'query') return this.readWhole(NOTHING, options)
    return (await this.#choose(load, NOTHING)) ?? this.#readSummaryFirst(load)
  }

  /** Reads the next page of a part. */
  async readMore(held: Held, listed: Listed, options: WholeChartOptions): Promise<Held> {
    const load = this.#startLoad(held, options)
    return (await this.#choose(load, held, listed)) ?? this.readWhole(joined(load.reports), options)
  }

  /** Starts the load that reads the account's news. */
  newsSource(held: Held, options: WholeChartOptions): NewsSource {
    const load = this.#startLoad(held, options)
    const { client } = this.#shared
    return { client, subject: this.subject, mergedInto: this.#mergedInto, load }
  }

  /** Reads the whole account, which replaces all that was held. */
  readWhole(earlier: Report, options: WholeChartOptions, start?: ChartCursor): Promise<Held> {
    return this.#collectWhole(earlier, options, ({ reading }) => reading.pages(start))
  }

  async #collectWhole(
    { faults, requests }: Report,
    options: WholeChartOptions,
    readPages: (load: Load) => AsyncIterable<ChartContents>,
  ): Promise<Held> {
    const load = this.#startLoad({ ...NOTHING, faults, requests }, options)
    const { resources } = await load.collect(readPages(load), this.#mergedInto)
    const { names, cited, reading } = load
    const height = reading.decided?.receipt.height
    return { resources, ...joined(load.reports), names, cited, permits: [], height }
  }

  /**
   * Reads the whole account after an opening without a keeper. A caller who shows the records as they
   * come gets them in the order of `summaryFirst`, if a node names them. That puts every key on the
   * ledger, so other callers get a listing.
   */
  async #readSummaryFirst({ reading, reports, options }: Load): Promise<Held> {
    const { client } = this.#shared
    options.onReadingWhole?.()
    const named =
      options.onReadingWhole && !reading.hasOlder
        ? await orElse(
            nameRecords(client, this.#standing!.request, signedOf(options)),
            undefined,
            options,
          )
        : undefined
    // Only a listing tells that the reader sees nothing of a chart.
    if (!named?.packs.length) return this.readWhole(joined(reports), options)
    return this.#collectWhole(joined(reports), options, (load) => this.#namedPages(load, named))
  }

  /** Yields the named records, and then those that were stored or corrected meanwhile. */
  async *#namedPages(load: Load, named: NamedChart): AsyncGenerator<ChartContents> {
    for (const records of summaryFirst(named)) yield* load.reading.named(records, 'body')
    const changed = await orElse(this.#findVolume(load, named.height), undefined, load.options)
    if (changed !== null) yield* load.reading.changed(named.height)
  }

  /** Reads the descriptors of records whose names others need. */
  async readNames(held: Held, records: string[], options: WholeChartOptions): Promise<Held> {
    const load = this.#startLoad(held, { ...options, keep: (resource) => resource })
    for (const record of records) load.names.set(record, undefined)
    const ids = records.map((record) => fromHex(record))
    const { missing, requests } = await load.collect(load.reading.named(ids, 'descriptor'))
    const report = joined(load.reports)
    if (missing.length > 0) return this.readWhole(report, options)
    return { ...held, ...report, names: load.names, permits: [...held.permits, ...requests] }
  }

  /**
   * Asks a node for the first volume with a record that the reader may open, and that has changed
   * above a height. That costs no decision. Returns null if there is none, and undefined if the
   * chart is short or the reader would be denied.
   */
  #findVolume(
    { options }: Load,
    changedAfter: number,
    onAccounts?: WholeChartOptions['onAccounts'],
  ): ReturnType<typeof nextVolume> {
    const { client } = this.#shared
    const part = this.#input.action === 'query' ? 'descriptor' : 'body'
    const { args } = buildRequest(client, { ...requestOf(this.#input, { part }), changedAfter })
    return nextVolume(client, args, undefined, signedOf(options), onAccounts)
  }

  /** Returns the function that asks the keeper, or undefined if the account must be read whole. */
  async #prepareQuestions(load: Load): Promise<Ask | undefined> {
    const { client, silent } = this.#shared
    const { reading, options } = load
    const signed = signedOf(options)
    const leftMs = Number(this.#standing?.decision.until ?? 0) - client.nowMs()
    // A random id opens no record, so the trail claims none, and no later change ends the permit.
    const [keeper] = await Promise.all([
      this.#keeper ?? orElse(findKeeper(client, this.subject, signed), undefined, options),
      leftMs < PERMIT_LEFT_MS && load.collect(reading.named([client.random.bytes(32)], 'body')),
    ])
    const permit = (this.#standing = reading.decided ?? this.#standing!)
    if (keeper === undefined || (reading.decided && reading.hasOlder)) return undefined
    this.#keeper = keeper
    const name = toHex(keeper.operatorKey)
    return async (kind, question) => {
      if (silent.has(name)) return undefined
      const answer = await askKeeper(client, { permit, keeper, kind, question }, signed)
      if (answer === undefined) silent.add(name)
      if (answer === undefined || !('height' in answer)) return undefined
      // The keeper has seen the permit's block, so a true answer is not older.
      return answer.height >= permit.receipt.height ? answer : undefined
    }
  }

  /** Whether no record of these permits has been closed since. One that has expired cannot tell. */
  async #areInForce({ options }: Load, permits: readonly Uint8Array[]): Promise<boolean> {
    const { client } = this.#shared
    const check = (permit: Uint8Array): Promise<unknown> =>
      client.callSigned('chart_records', { request: toHex(permit) }, signedOf(options))
    return (await orElse(Promise.all(permits.map(check)), undefined, options)) !== undefined
  }

  /**
   * Opens the records that the keeper names, with the next page of `listed`. Returns undefined if the
   * account must be read whole.
   *
   * After any change, all questions are repeated, because a correction can make an older result the
   * latest. The second answers stand even if the chart changes again: they show it as it was during
   * this load, and a patient on a live feed would otherwise never get the short way.
   */
  async #choose(load: Load, held: Held, listed?: Listed): Promise<Held | undefined> {
    const { client } = this.#shared
    const ask = await this.#prepareQuestions(load)
    if (ask === undefined) return undefined
    const askAnew = (earlier: Choice): Promise<Choice | undefined> =>
      chooseAnew(ask, earlier, client.nowMs())
    const opened = new Map(held.resources.map((each) => [toHex(each.record), each]))
    const permits = [...held.permits]
    let choice = await (listed ? withPages(ask, held.choice!, listed) : askAnew(NO_CHOICE))
    const { news = [] } = held
    for (let attempt = 1; choice !== undefined; attempt++) {
      const { records, height } = choice
      const findLacking = (): Uint8Array[] =>
        [...records].flatMap(([id, { record, version }]) =>
          opened.get(id)?.version === version ? [] : [record],
        )
      const lackingNews = news.filter((id) => !opened.has(id) && !records.has(id))
      const wanted = [...findLacking(), ...lackingNews.map((id) => fromHex(id))]
      const [page, isInForce] = await Promise.all([
        load.collect(load.reading.named(wanted, 'body'), this.#mergedInto),
        attempt > 1 || this.#areInForce(load, held.permits),
      ])
      if (page.missing.length > 0 || (load.reading.decided && load.reading.hasOlder)) break
      if (!isInForce) {
        // The ledger decides the held records again, so that no keeper can keep a closed one.
        opened.clear()
        permits.length = 0
      }
      for (const each of page.resources) opened.set(toHex(each.record), each)
      permits.push(...page.requests)
      const stands =
        findLacking().length === 0 &&
        isInForce &&
        (attempt > 1 ||
          (await orElse(this.#findVolume(load, height), false, load.options)) === null)
      if (stands) {
        const kept = new Set([...records.keys(), ...news.filter((id) => opened.has(id))])
        const isKept = ([id]: readonly [string, unknown]): boolean => kept.has(id)
        return {
          resources: [...kept].map((id) => opened.get(id)!),
          ...joined(load.reports),
          // After a change, the names of records that are not held are read again.
          names: attempt > 1 ? new Map([...load.names].filter(isKept)) : load.names,
          cited: new Map([...load.cited].filter(isKept)),
          choice,
          permits,
          height: Math.min(height, this.#standing!.receipt.height),
          news,
        }
      }
      choice = attempt < ATTEMPTS ? await askAnew(choice) : undefined
    }
    return undefined
  }
}
