/**
 * Reads one account's chart page by page: first its packed entries, then its "older" records, which
 * are stored one by one in format 1. With a filter, it reads all descriptors first, and then only
 * the bodies that pass.
 */
import { compareBytes, equalBytes, toHex } from '../../primitives/bytes.ts'
import { PAGE_LIMITS } from '../../primitives/calls/charts/chart-requests.ts'
import type { EntryPart } from '../../primitives/calls/charts/chart-requests.ts'
import { SteleError } from '../../primitives/error.ts'
import { openChartPage } from '../actions/request-chart.ts'
import type { ChartCursor, ChartDecision, ChartRequestInput } from '../packs/request-types.ts'
import type { Client, SignedOptions } from '../create-client.ts'
import { clientError } from '../errors.ts'
import type { ShareFault } from '../packs/collect-keys.ts'
import { parseDescriptor } from '../packs/descriptor.ts'
import { entryContent } from '../packs/open-entries.ts'
import type { OpenedEntry } from '../packs/open-entries.ts'
import { readPages } from '../packs/read-pages.ts'
import { withoutVisitOfDeath } from './death-stamp.ts'
import { applyFilter, isNarrowed, reportsFor, timeOf } from './filter.ts'
import { descriptorsOf, listOlderRecords, readOlderRecords } from './format-1.ts'
import type { OlderRecord } from './format-1.ts'
import { nameInDescriptor } from './record-names.ts'
import { provenAccount, signedOf, sourceFinder } from './sources.ts'
import { CHART_READ_DEFAULTS } from './types.ts'
import type { ChartContents, ChartInput, ChartOptions, ChartResource } from './types.ts'
import type { ChartSource, MissingRecord, UnappliedMessages } from './types.ts'

export type Selection = Pick<ChartRequestInput, 'records' | 'after' | 'changedAfter'> & {
  readonly part: EntryPart
}

interface OlderAndSource {
  readonly older: OlderRecord[]
  readonly source: ChartSource
}

/** One decision can open many large files, so a page ends after this much content. */
const PAGE_BYTES = 32 * 1024 * 1024

/** Sorts by clinical date, newest first. Ties go by record id and section. */
export const newestFirst = (resources: readonly ChartResource[]): ChartResource[] =>
  resources
    .map((resource) => ({ resource, time: timeOf(resource.descriptor) }))
    .sort(
      ({ resource: a, time: aTime }, { resource: b, time: bTime }) =>
        bTime - aTime || compareBytes(a.record, b.record) || a.section - b.section,
    )
    .map(({ resource }) => resource)

/** Builds the request for a selection from a chart. */
export function requestOf(input: ChartInput, selection: Selection): ChartRequestInput {
  const { subject, purpose, localPurpose, details } = input
  const { action = 'read', auditors = [], capacity = 'self' } = input
  return {
    subject,
    purpose,
    details,
    action,
    auditors,
    capacity,
    ...(localPurpose && { localPurpose }),
    ...selection,
  }
}

/** One reading of one chart. It lists the chart once, or opens named records any number of times. */
export class ChartReading {
  /** The newest decision. */
  decided: ChartDecision | undefined
  readonly #client: Client
  readonly #input: ChartInput
  readonly #options: ChartOptions
  readonly #signed: SignedOptions
  readonly #sourceOf: (member: number) => Promise<ChartSource>
  readonly #requests: Uint8Array[] = []
  readonly #faults = new Map<string, ShareFault>()
  readonly #missing: MissingRecord[] = []
  /** The chart's institution and its format 1 records are fetched under the first permit. */
  #source: ChartSource | undefined
  #olderRecords: Map<string, OlderRecord> | undefined
  #firstPermitFetch: Promise<OlderAndSource> | undefined
  #mergedInto: Uint8Array | undefined
  #unapplied: UnappliedMessages | undefined
  #bytesRead = 0
  /** Gets the name of each record that the reader may open, by its id in hex. */
  readonly #names: Map<string, string | undefined> | undefined

  constructor(
    client: Client,
    input: ChartInput,
    options: ChartOptions,
    names?: Map<string, string | undefined>,
  ) {
    this.#names = names
    this.#client = client
    this.#input = input
    this.#options = options
    this.#signed = signedOf(options)
    this.#sourceOf = sourceFinder(client, this.#signed)
  }

  /** Whether the reader may open format 1 records. The first decision tells. */
  get hasOlder(): boolean {
    return this.#olderRecords!.size > 0
  }

  /**
   * Yields each page, with the missing records, faults and requests since the one before. `start` is
   * where a reading without a filter begins, if a node has been asked already.
   */
  pages(start: ChartCursor | null = null): AsyncGenerator<ChartContents> {
    const { action, part = action === 'query' ? 'descriptor' : 'body' } = this.#input
    const isFiltered = isNarrowed(this.#input)
    return this.#withReports(isFiltered ? this.#readFiltered(part) : this.#readAll(part, start))
  }

  /** Yields only these packed records, as `pages` does. */
  named(records: readonly Uint8Array[], part: EntryPart): AsyncGenerator<ChartContents> {
    return this.#withReports(this.#readNamed(records, part))
  }

  /** Yields the packed records that have changed above a height, as `pages` does. */
  changed(changedAfter: number): AsyncGenerator<ChartContents> {
    return this.#withReports(this.#readPacked({ part: 'body', changedAfter }))
  }

  async *#withReports(pages: AsyncGenerator<ChartResource[]>): AsyncGenerator<ChartContents> {
    for await (const resources of pages) {
      const faults = [...this.#faults.values()]
      this.#faults.clear()
      const mergedInto = this.#mergedInto
      yield {
        resources: mergedInto ? resources.map((each) => ({ ...each, mergedInto })) : resources,
        missing: this.#missing.splice(0),
        ...(this.#unapplied && { unapplied: [this.#unapplied] }),
        faults,
        requests: this.#requests.splice(0),
      }
    }
  }

  async *#readAll(
    part: EntryPart,
    after: ChartCursor | null = null,
  ): AsyncGenerator<ChartResource[]> {
    yield* this.#readPacked({ part, after })
    const older = [...this.#olderRecords!.values()]
    if (older.length > 0)
      yield await this.#readOlder(part === 'body' ? older : descriptorsOf(older))
  }

  /**
   * Reads all descriptors, applies the filter, and then reads the bodies of the records that pass.
   * Descriptors are requested with the action of the bodies, so a consent need not allow `query`.
   */
  async *#readFiltered(part: EntryPart): AsyncGenerator<ChartResource[]> {
    const keepMatching = (page: readonly ChartResource[]): ChartResource[] =>
      applyFilter(page, { ...this.#input, latest: false })
    const { onReport } = this.#options
    const descriptorsById = new Map<string, ChartResource>()
    for await (const page of this.#readAll('descriptor')) {
      // A later page replaces what an earlier one said of a record.
      for (const { record } of page) descriptorsById.delete(toHex(record))
      // Reports are chosen among all records, so with `onReport` none is dropped yet.
      const retained = onReport ? page : keepMatching(page)
      for (const each of retained) descriptorsById.set(toHex(each.record), each)
    }
    for (const { record } of this.#missing) descriptorsById.delete(toHex(record))
    const wanted = applyFilter([...descriptorsById.values()], this.#input)
    if (part === 'descriptor' || wanted.length === 0) return yield wanted
    const reports = onReport ? reportsFor(wanted, [...descriptorsById.values()]) : []
    const asked = [...new Set([...wanted, ...reports])]
    const wantedIds = new Set(wanted.map(({ record }) => toHex(record)))
    /** Hands the supporting reports to `onReport`, and returns the resources that were asked for. */
    const divertReports = (page: readonly ChartResource[]): ChartResource[] => {
      for (const each of page) if (!wantedIds.has(toHex(each.record))) onReport?.(each)
      return keepMatching(page.filter(({ record }) => wantedIds.has(toHex(record))))
    }
    const records = asked.filter(({ format }) => format === 2).map(({ record }) => record)
    // A record may have been corrected since its descriptor was read, so it is filtered again.
    for await (const page of this.#readNamed(records, part)) yield divertReports(page)
    const older = asked.flatMap(({ record }) => this.#olderRecords!.get(toHex(record)) ?? [])
    if (older.length > 0) yield divertReports(await this.#readOlder(older))
  }

  async *#readNamed(
    records: readonly Uint8Array[],
    part: EntryPart,
  ): AsyncGenerator<ChartResource[]> {
    for (let at = 0; at < records.length; at += PAGE_LIMITS.entriesMax)
      yield* this.#readPacked({ part, records: records.slice(at, at + PAGE_LIMITS.entriesMax) })
  }

  /** Returns the format 1 records that open, and adds the others to `#missing`. */
  async #readOlder(records: readonly OlderRecord[]): Promise<ChartResource[]> {
    const { resources, missing } = await readOlderRecords(this.#client, records, {
      input: this.#input,
      options: this.#options,
      sourceOf: this.#sourceOf,
      spend: (bytes) => this.#countAgainstLimit(bytes),
    })
    for (const each of missing) this.#missing.push(each)
    return resources
  }

  /** Yields the packed entries as resources, and ends a page early after `PAGE_BYTES`. */
  async *#readPacked(selection: Selection): AsyncGenerator<ChartResource[]> {
    for await (const entries of this.#entries(selection)) {
      const resources: ChartResource[] = []
      let bytesBefore = this.#bytesRead
      for (const entry of entries) {
        if (this.#bytesRead - bytesBefore >= PAGE_BYTES) {
          yield resources.splice(0)
          bytesBefore = this.#bytesRead
        }
        // A record that was repacked during the reading is in both lists, so its older copy is
        // dropped.
        if (this.#olderRecords!.size > 0) this.#olderRecords!.delete(toHex(entry.record))
        const resource = await this.#loadResource(entry)
        if (resource !== undefined) resources.push(resource)
      }
      yield resources
    }
  }

  /** Requests and opens the pages, and notes the requests and the surviving account on the way. */
  #entries(selection: Selection): AsyncGenerator<OpenedEntry[]> {
    const { subject } = this.#input
    return readPages(this.#client, requestOf(this.#input, selection), this.#options, {
      pagesMax: this.#options.pagesMax,
      repeatsClosed: true,
      onAccounts: (accounts) => {
        const [survivor = subject] = accounts
        this.#mergedInto = equalBytes(survivor, subject) ? undefined : survivor
        this.#options.onAccounts?.(accounts)
      },
      onDecided: (decided) => {
        const { request, decision } = decided
        this.decided = decided
        this.#requests.push(request)
        const isFirstPermit = decision.decision === 'permit' && !this.#olderRecords
        this.#firstPermitFetch = isFirstPermit ? this.#fetchOlderAndSource(request) : undefined
        // The fetch runs while the page is being opened. `#open` throws its failure, so it is
        // ignored here.
        this.#firstPermitFetch?.catch(() => {})
      },
      open: (decided) => this.#open(decided),
    })
  }

  async #fetchOlderAndSource(permit: Uint8Array): Promise<OlderAndSource> {
    const account = provenAccount(this.#client, this.#input.subject, this.#signed)
    const [older, source] = await Promise.all([
      listOlderRecords(this.#client, permit, this.#signed, {
        onSecondStep: this.#options.onOlderAtSecondStep,
        onUnapplied: (warning) => void (this.#unapplied = warning),
      }),
      account.then(({ member }) => this.#sourceOf(member)),
    ])
    return { older, source }
  }

  /**
   * Opens a permitted page, and notes its faults and missing records. With the first page it also
   * takes over the chart's source and its format 1 records.
   */
  async #open(decided: ChartDecision): Promise<OpenedEntry[]> {
    const { subject } = this.#input
    const { keyWaitMs, partial = false } = this.#options
    const opening = { ...this.#signed, partial, ...(keyWaitMs !== undefined && { keyWaitMs }) }
    const [{ entries, faults, missing = [] }, fetched] = await Promise.all([
      openChartPage(this.#client, decided, opening),
      this.#firstPermitFetch,
    ])
    if (fetched !== undefined) {
      const { older, source } = fetched
      this.#olderRecords = new Map(older.map((each) => [toHex(each.record), each]))
      this.#source = source
    }
    for (const fault of faults) this.#faults.set(`${fault.node} ${fault.code}`, fault)
    for (const { record, code } of missing) {
      // Its version in format 1 must not stand in for the newer one.
      this.#olderRecords!.delete(toHex(record))
      this.#missing.push({ subject, record, format: 2, source: this.#source!, code })
    }
    return entries
  }

  /**
   * Turns an entry into a resource, and downloads its content if that is a separate file. If the
   * download fails, it lists the record as missing and returns undefined.
   */
  async #loadResource(entry: OpenedEntry): Promise<ChartResource | undefined> {
    const { record, version, body } = entry
    const { subject } = this.#input
    const location = { subject, record, format: 2, source: this.#source! } as const
    const described = { ...location, version, descriptor: parseDescriptor(entry.descriptor) }
    this.#names?.set(toHex(record), nameInDescriptor(described.descriptor))
    if (body === undefined) return { ...described, section: 0 }
    const { content } = body
    const size = content.kind === 'inline' ? content.value.length : Number(content.value.size)
    this.#countAgainstLimit(size)
    const withContent = (bytes: Uint8Array): ChartResource => ({
      ...described,
      section: 1,
      bytes: withoutVisitOfDeath(bytes, described.descriptor),
    })
    if (content.kind === 'inline') return withContent(content.value)
    try {
      const { bytesMax = CHART_READ_DEFAULTS.bytesMax } = this.#options
      if (size > bytesMax) throw clientError('CLIENT_CHART_TOO_LARGE', { details: { bytesMax } })
      return withContent(await entryContent(this.#client, entry, size, this.#signed))
    } catch (error) {
      if (this.#signed.signal?.aborted === true || !(error instanceof SteleError)) throw error
      this.#missing.push({ ...location, code: error.code })
      return undefined
    }
  }

  /** Adds to the bytes read, and throws `CLIENT_CHART_TOO_LARGE` beyond `bytesMax`. */
  #countAgainstLimit(bytes: number): void {
    const { bytesMax = Infinity } = this.#options
    this.#bytesRead += bytes
    if (this.#bytesRead > bytesMax)
      throw clientError('CLIENT_CHART_TOO_LARGE', { details: { bytesMax } })
  }
}
