/** Reads series, proofs and alerts from a chart. Each read is decided and audited like any other. */
import { toHex } from '../../../primitives/bytes.ts'
import { PAGE_LIMITS } from '../../../primitives/calls/charts/chart-requests.ts'
import { errorCode, SteleError } from '../../../primitives/error.ts'
import { MEASURES, type Measure } from '../../../primitives/terminology/measures.ts'
import { DAY_MS } from '../../../primitives/time.ts'
import { openChartPage } from '../../../client/actions/request-chart.ts'
import type { ChartRequestInput } from '../../../client/packs/request-types.ts'
import { watchChart } from '../../../client/actions/watch-chart.ts'
import type { Client, SignedOptions } from '../../../client/create-client.ts'
import { clientError } from '../../../client/errors.ts'
import { parseDescriptor, type Descriptor } from '../../../client/packs/descriptor.ts'
import { entryContent, type OpenedEntry } from '../../../client/packs/open-entries.ts'
import { readPages } from '../../../client/packs/read-pages.ts'
import { provePoint, verifyPointProof, type PointProof } from './batch.ts'
import { parseDeviceEntry, type AlertFacts, type DeviceEntry } from './entries.ts'
import { deviceError } from './errors.ts'
import { isSuspect, mergeBatches, theftsIn, type DeviceSeries } from './series.ts'

export type DeviceRead = Pick<ChartRequestInput, 'subject' | 'purpose' | 'details'>

/** Stored bytes of one read. Decoded points take about thirty times as much memory. */
const BYTES_MAX = 32 * 1024 * 1024

async function readDeviceClass(
  client: Client,
  input: ChartRequestInput,
  options: SignedOptions,
): Promise<{ readonly entries: OpenedEntry[]; readonly height: number }> {
  // A record may come twice, and the later one counts.
  const entries = new Map<string, OpenedEntry>()
  let height: number | undefined
  const pages = readPages(client, { ...input, classes: ['device'] }, options, {
    onDecided: ({ receipt }) => (height ??= receipt.height),
    open: (decided) => openChartPage(client, decided, options),
  })
  for await (const page of pages)
    for (const entry of page.entries) entries.set(toHex(entry.record), entry)
  return { entries: [...entries.values()], height: height! }
}

const isKind = ({ id }: Descriptor, kind: DeviceEntry['facts']['kind']): boolean =>
  id?.startsWith(`${kind}-`) === true

/** Reads the descriptors, and then the markers of thefts and the entries that `choose` keeps. */
async function readEntries(
  client: Client,
  { subject, purpose, details, changedAfter = 0 }: DeviceRead & { readonly changedAfter?: number },
  choose: (descriptors: readonly Descriptor[]) => (descriptor: Descriptor) => boolean,
  options: SignedOptions,
): Promise<{ readonly entries: Map<string, DeviceEntry>; readonly height: number }> {
  const asked = { subject, purpose, details }
  const listed = await readDeviceClass(
    client,
    { ...asked, changedAfter, part: 'descriptor' },
    options,
  )
  const descriptors = listed.entries.map(({ descriptor }) => parseDescriptor(descriptor))
  const isWanted = choose(descriptors)
  const wanted = listed.entries
    .filter((_, at) => isKind(descriptors[at]!, 'stolen') || isWanted(descriptors[at]!))
    .map(({ record }) => record)
  const entries = new Map<string, DeviceEntry>()
  let spent = 0
  for (let at = 0; at < wanted.length; at += PAGE_LIMITS.entriesMax) {
    const records = wanted.slice(at, at + PAGE_LIMITS.entriesMax)
    for (const entry of (await readDeviceClass(client, { ...asked, records }, options)).entries) {
      const { content } = entry.body!
      const size = content.kind === 'inline' ? content.value.length : Number(content.value.size)
      spent += size
      if (spent > BYTES_MAX)
        throw clientError('CLIENT_CHART_TOO_LARGE', { details: { bytesMax: BYTES_MAX } })
      const parsed = await parseDeviceEntry(await entryContent(client, entry, size, options))
      if (parsed !== undefined) entries.set(toHex(entry.record), parsed)
    }
  }
  return { entries, height: listed.height }
}

/** The date of a series is the end of its last point. */
const endOf = ({ date = '' }: Descriptor): number => Date.parse(date)
const codeOf = ({ codes }: Descriptor): string | undefined => codes[0]?.code
const isSeriesOf = (descriptor: Descriptor, measure: Measure | undefined): boolean =>
  isKind(descriptor, 'series') && (!measure || codeOf(descriptor) === MEASURES[measure].loinc)

export interface SeriesInput extends DeviceRead {
  readonly measure?: Measure | undefined
  /** Only so many days, counted back from the newest point of each measure. Default: all. */
  readonly days?: number | undefined
}

/** Throws `CLIENT_ACCESS_DENIED`, and `CLIENT_CHART_TOO_LARGE` if fewer days must be asked for. */
export async function readDeviceSeries(
  client: Client,
  { measure, days = Infinity, ...input }: SeriesInput,
  options: SignedOptions = {},
): Promise<DeviceSeries[]> {
  const firstMs = new Map<string | undefined, number>()
  const choose = (all: readonly Descriptor[]): ((each: Descriptor) => boolean) => {
    for (const each of all.filter((descriptor) => isSeriesOf(descriptor, measure))) {
      // From midnight, so that the total of the first day is whole.
      const fromMs = new Date(Math.max(0, endOf(each) - days * DAY_MS)).setHours(24, 0, 0, 0)
      const first = days === Infinity ? 0 : fromMs
      firstMs.set(codeOf(each), Math.max(first, firstMs.get(codeOf(each)) ?? 0))
    }
    return (each) => isSeriesOf(each, measure) && endOf(each) >= firstMs.get(codeOf(each))!
  }
  const entries = [...(await readEntries(client, input, choose, options)).entries.values()]
  const batches = entries
    .flatMap((entry) => entry.batches)
    .map((batch) => {
      const first = firstMs.get(MEASURES[batch.measure].loinc) ?? 0
      return { ...batch, points: batch.points.filter(([start, end]) => (start + end) / 2 >= first) }
    })
    .filter(({ points }) => points.length > 0)
  return mergeBatches(batches, theftsIn(entries))
}

/** One proof for each point that starts at `startMs`. Throws `DEVICE_POINT_UNKNOWN`. */
export async function proveDevicePoints(
  client: Client,
  { measure, startMs, ...input }: DeviceRead & { measure: Measure; startMs: number },
  options: SignedOptions = {},
): Promise<PointProof[]> {
  const isWanted = (each: Descriptor): boolean =>
    isSeriesOf(each, measure) && endOf(each) >= startMs
  const entries = [...(await readEntries(client, input, () => isWanted, options)).entries.values()]
  const thefts = theftsIn(entries)
  const proofs = new Map<string, PointProof>()
  for (const { facts, batches } of entries) {
    if (facts.kind !== 'series') continue
    const to = { chain: toHex(client.chain.id), member: facts.member }
    for (const batch of batches) {
      batch.points.forEach((point, index) => {
        if (point[0] !== startMs || isSuspect(thefts, batch, point)) return
        const proof = verifyPointProof(provePoint(to, batch, index))
        proofs.set(JSON.stringify([batch.key, batch.source, point]), proof)
      })
    }
  }
  if (proofs.size > 0) return [...proofs.values()]
  throw deviceError('DEVICE_POINT_UNKNOWN', 'no point of this measure starts at that time')
}

export interface DeviceAlert extends AlertFacts {
  /** Its record id, in hex. */
  readonly id: string
  /** The device was reported stolen by then. */
  readonly isSuspect: boolean
}

const ALERT_DAYS = 30

/** The alerts of 30 days in one chart that name the reader. The patient gets all of them. */
export class DeviceAlerts {
  readonly #client: Client
  readonly #input: DeviceRead
  readonly #entries = new Map<string, DeviceEntry>()
  #changedAfter = 0

  constructor(client: Client, input: DeviceRead) {
    this.#client = client
    this.#input = input
  }

  /** Newest first. A later call asks only for what has been stored since. */
  async read(options: SignedOptions = {}): Promise<DeviceAlert[]> {
    const client = this.#client
    const isWanted = (each: Descriptor): boolean =>
      isKind(each, 'alert') && endOf(each) >= client.nowMs() - ALERT_DAYS * DAY_MS
    const input = { ...this.#input, changedAfter: this.#changedAfter }
    const { entries, height } = await readEntries(client, input, () => isWanted, options)
    for (const [id, entry] of entries) this.#entries.set(id, entry)
    // An alert may follow the decision in the same block.
    this.#changedAfter = height - 1
    const thefts = theftsIn([...this.#entries.values()])
    const own = toHex(client.signer().id)
    return [...this.#entries]
      .flatMap(([id, { facts }]) =>
        facts.kind === 'alert' && [facts.carer, toHex(input.subject)].includes(own)
          ? { ...facts, id, isSuspect: isSuspect(thefts, facts, facts.point) }
          : [],
      )
      .sort((a, b) => b.receivedMs - a.receivedMs)
  }

  /**
   * Gives the list now and after each change of the chart, until `signal` aborts. Needs a WebSocket
   * transport. Throws `CHART_NOT_PERMITTED` without a consent, and when the consent ends.
   */
  async follow(onAlerts: (alerts: DeviceAlert[]) => void, signal: AbortSignal): Promise<void> {
    let hasChanged = true
    let failure: { readonly error: unknown } | undefined
    let wake = (): void => {}
    const onEvent = (): void => {
      hasChanged = true
      wake()
    }
    const onError = (error: unknown): void => {
      failure = { error }
      wake()
    }
    // The permit may have ended after its decision. A new decision says whether the consent did.
    const readAgain = (error: unknown): Promise<DeviceAlert[]> =>
      ['RELEASE_REFUSED', 'CLIENT_SHARES_TOO_FEW'].includes(errorCode(error) ?? '')
        ? this.read({ signal })
        : Promise.reject(error)
    signal.addEventListener('abort', () => wake(), { once: true })
    const watch = await watchChart(this.#client, this.#input, { onEvent, onError })
    try {
      while (!signal.aborted) {
        if (failure !== undefined) throw failure.error
        if (hasChanged) {
          hasChanged = false
          onAlerts(await this.read({ signal }).catch(readAgain))
        } else await new Promise<void>((resolve) => (wake = resolve))
      }
    } catch (error) {
      if (signal.aborted) return
      if (errorCode(error) !== 'CLIENT_ACCESS_DENIED') throw error
      // The consent ended during a read, before the subscription reported it.
      const message = 'no current consent lets the caller read this chart'
      throw new SteleError({ code: 'CHART_NOT_PERMITTED', message, cause: error })
    } finally {
      await watch.close()
    }
  }
}
