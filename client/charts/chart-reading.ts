/** One reading of one account's chart: its pages of packed entries, and its format 1 records. */
import { compareBytes, toHex } from '../../primitives/bytes.ts'
import { PAGE_LIMITS } from '../../primitives/calls/chart-requests.ts'
import type { EntryPart } from '../../primitives/calls/chart-requests.ts'
import { SteleError } from '../../primitives/error.ts'
import { openChartPage } from '../actions/request-chart.ts'
import type { ChartDecision, ChartRequestInput } from '../actions/request-chart.ts'
import type { Client, SignedOptions } from '../create-client.ts'
import { clientError } from '../errors.ts'
import type { ShareFault } from '../packs/collect-keys.ts'
import { decideChart } from '../packs/decide-chart.ts'
import { parseDescriptor } from '../packs/descriptor.ts'
import { entryContent } from '../packs/open-entries.ts'
import type { OpenedEntry } from '../packs/open-entries.ts'
import { applyFilter, isNarrowed, timeOf } from './filter.ts'
import { listOlderRecords, readOlderRecords } from './format-1.ts'
import type { OlderRecord } from './format-1.ts'
import { provenAccount, signedOf, sourceFinder } from './sources.ts'
import { CHART_READ_DEFAULTS } from './types.ts'
import type { ChartContents, ChartInput, ChartOptions, ChartResource } from './types.ts'
import type { ChartSource, MissingRecord } from './types.ts'

type Selection = Pick<ChartRequestInput, 'records' | 'after'> & { readonly part: EntryPart }

export const newestFirst = (resources: readonly ChartResource[]): ChartResource[] =>
  resources
    .map((resource) => ({ resource, time: timeOf(resource.descriptor) }))
    .sort(
      ({ resource: a, time: aTime }, { resource: b, time: bTime }) =>
        bTime - aTime || compareBytes(a.record, b.record) || a.section - b.section,
    )
    .map(({ resource }) => resource)

export class ChartReading {
  readonly #client: Client
  readonly #input: ChartInput
  readonly #options: ChartOptions
  readonly #signed: SignedOptions
  readonly #sourceOf: (member: number) => Promise<ChartSource>
  readonly #requests: Uint8Array[] = []
  readonly #faults = new Map<string, ShareFault>()
  readonly #missing: MissingRecord[] = []
  /** Both are fetched under the first permit. */
  #source: ChartSource | undefined
  #older: readonly OlderRecord[] | undefined
  #bytes = 0

  constructor(client: Client, input: ChartInput, options: ChartOptions) {
    this.#client = client
    this.#input = input
    this.#options = options
    this.#signed = signedOf(options)
    this.#sourceOf = sourceFinder(client, this.#signed)
  }

  async read(): Promise<ChartContents> {
    const { action, part = action === 'query' ? 'descriptor' : 'body' } = this.#input
    const found =
      part === 'body' && isNarrowed(this.#input) ? await this.#narrowed() : await this.#whole(part)
    return {
      // A record may have been corrected since its descriptor was read.
      resources: newestFirst(applyFilter(found, this.#input)),
      missing: this.#missing,
      faults: [...this.#faults.values()],
      requests: this.#requests,
    }
  }

  async #whole(part: EntryPart): Promise<ChartResource[]> {
    const packed = await this.#packed({ part })
    const older = this.#olderBesides(packed)
    return [...packed, ...(await this.#readOlder(part === 'body' ? older : descriptorsOf(older)))]
  }

  /** Descriptors are requested with the action of the bodies, so a consent need not allow `query`. */
  async #narrowed(): Promise<ChartResource[]> {
    const packed = await this.#packed({ part: 'descriptor' })
    const older = this.#olderBesides(packed)
    const described = await this.#readOlder(descriptorsOf(older))
    const wanted = applyFilter([...packed, ...described], this.#input)
    const records = wanted.filter(({ format }) => format === 2).map(({ record }) => record)
    const bodies: ChartResource[][] = []
    for (let at = 0; at < records.length; at += PAGE_LIMITS.entriesMax) {
      const batch = records.slice(at, at + PAGE_LIMITS.entriesMax)
      bodies.push(await this.#packed({ part: 'body', records: batch }))
    }
    const ids = new Set(wanted.map(({ record }) => toHex(record)))
    bodies.push(await this.#readOlder(older.filter(({ record }) => ids.has(toHex(record)))))
    return bodies.flat()
  }

  /** A record that was repacked during the reading is in both lists. */
  #olderBesides(packed: readonly ChartResource[]): OlderRecord[] {
    const ids = new Set(packed.map(({ record }) => toHex(record)))
    return this.#older!.filter(({ record }) => !ids.has(toHex(record)))
  }

  async #readOlder(records: readonly OlderRecord[]): Promise<ChartResource[]> {
    const { resources, missing } = await readOlderRecords(this.#client, records, {
      input: this.#input,
      options: this.#options,
      sourceOf: this.#sourceOf,
      spend: (bytes) => this.#spend(bytes),
    })
    for (const each of missing) this.#missing.push(each)
    return resources
  }

  async #packed(selection: Selection): Promise<ChartResource[]> {
    const { pagesMax = CHART_READ_DEFAULTS.pagesMax } = this.#options
    // A record that is corrected between two pages comes again, in its newer version.
    const found = new Map<string, ChartResource>()
    let after: ChartDecision['next'] = null
    for (let page = 0; page < pagesMax; page++) {
      const asked: Selection = { ...selection, after }
      const { entries, next } = await this.#page(asked).catch((error: unknown) => {
        if (!wasClosed(error)) throw error
        return this.#page(asked)
      })
      for (const entry of entries) {
        const resource = await this.#resourceOf(entry)
        if (resource !== undefined) found.set(toHex(entry.record), resource)
      }
      if (next === null) return [...found.values()]
      after = next
    }
    throw clientError('CLIENT_CHART_TOO_LARGE', { details: { pagesMax } })
  }

  async #page(
    selection: Selection,
  ): Promise<{ readonly entries: OpenedEntry[]; readonly next: ChartDecision['next'] }> {
    const [client, signed] = [this.#client, this.#signed]
    const {
      subject,
      purpose,
      localPurpose,
      details,
      action = 'read',
      auditors = [],
      capacity = 'self',
    } = this.#input
    const asked = {
      subject,
      purpose,
      details,
      action,
      auditors,
      capacity,
      ...(localPurpose && { localPurpose }),
      ...selection,
    }
    const { decided, deposit } = await decideChart(client, asked, this.#options)
    const { request, decision, next } = decided
    this.#requests.push(request)
    if (decision.decision === 'deny') {
      await deposit()
      throw clientError('CLIENT_ACCESS_DENIED', { details: { request: toHex(request) } })
    }
    const { keyWaitMs } = this.#options
    const opening = { ...signed, ...(keyWaitMs !== undefined && { keyWaitMs }) }
    const deposited = deposit()
    const [{ entries, faults }, older, source] = await Promise.all([
      deposited.then(() => openChartPage(client, decided, opening)),
      this.#older ?? listOlderRecords(client, request, signed),
      this.#source ??
        provenAccount(client, subject, signed).then(({ member }) => this.#sourceOf(member)),
      // The audit trail gets the details even if the reading fails.
    ]).finally(() => deposited)
    this.#older = older
    this.#source = source
    for (const fault of faults) this.#faults.set(`${fault.node} ${fault.code}`, fault)
    return { entries, next }
  }

  /** Undefined if the entry is a large file that cannot be downloaded. */
  async #resourceOf(entry: OpenedEntry): Promise<ChartResource | undefined> {
    const { record, version, body } = entry
    const { subject } = this.#input
    const place = { subject, record, format: 2, source: this.#source! } as const
    const described = { ...place, version, descriptor: parseDescriptor(entry.descriptor) }
    if (body === undefined) return { ...described, section: 0 }
    const { content } = body
    const size = content.kind === 'inline' ? content.value.length : Number(content.value.size)
    this.#spend(size)
    if (content.kind === 'inline') return { ...described, section: 1, bytes: content.value }
    try {
      const bytes = await entryContent(this.#client, entry, size, this.#signed)
      return { ...described, section: 1, bytes }
    } catch (error) {
      if (this.#signed.signal?.aborted === true || !(error instanceof SteleError)) throw error
      this.#missing.push({ ...place, code: error.code })
      return undefined
    }
  }

  #spend(bytes: number): void {
    const { bytesMax = CHART_READ_DEFAULTS.bytesMax } = this.#options
    this.#bytes += bytes
    if (this.#bytes > bytesMax)
      throw clientError('CLIENT_CHART_TOO_LARGE', { details: { bytesMax } })
  }
}

const descriptorsOf = (records: readonly OlderRecord[]): OlderRecord[] =>
  records.filter(({ sections }) => sections.includes(0)).map((each) => ({ ...each, sections: [0] }))

/** Whether an entry was closed between the decision and the release. A new decision leaves it out. */
function wasClosed(error: unknown): boolean {
  if (!(error instanceof SteleError)) return false
  const { reason, faults } = error.details
  if (error.code === 'RELEASE_REFUSED') return reason === 'ENTRY_CLOSED'
  return (
    error.code === 'CLIENT_SHARES_TOO_FEW' &&
    (faults as readonly ShareFault[]).some(({ code }) => code === 'ENTRY_CLOSED')
  )
}
