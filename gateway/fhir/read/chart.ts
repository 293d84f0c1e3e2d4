/** What one request may see of one chart. The ledger decides every method under the caller's account. */
import { readChart } from '../../../client/actions/read-chart.ts'
import { readPermitted } from '../../../client/actions/read-record.ts'
import { requestAccess } from '../../../client/actions/request-access.ts'
import type { ChartContents, ChartResource } from '../../../client/charts/types.ts'
import { parseDescriptor } from '../../../client/packs/descriptor.ts'
import { fetchHits } from '../../../client/search/fetch-hits.ts'
import { forEachBounded } from '../../../primitives/bounded.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { errorCode, SteleError } from '../../../primitives/error.ts'
import type { AuditDetails } from '../../../privacy/audit-details.ts'
import type { Caller } from '../../auth/caller.ts'
import type { GatewayContext } from '../../core/context.ts'
import { Refusal } from '../../core/refusal.ts'
import { versionTimes, type VersionTimes } from '../ledger.ts'
import type { Target } from './references.ts'
import { servedOf, withOnePatient, type Served, type Stored } from './served.ts'

/** The content of one chart that one request reads. */
export const CHART_BYTES_MAX = 256 * 1024 * 1024
const AT_ONCE = 6

const DENIED = 'CLIENT_ACCESS_DENIED'
/** After a permit. Either the consent has just ended or the nodes lag; a new decision tells which. */
const REFUSED = 'RELEASE_REFUSED'
const OUTAGES = new Set(['CLIENT_SHARES_TOO_FEW', 'CLIENT_KEY_NOT_RELEASED', REFUSED])

export const unavailable = (code: string): Refusal =>
  new Refusal(
    503,
    'GATEWAY_UNAVAILABLE',
    `permitted records could not be read (${code}); try again`,
  )

export const tooCostly = (diagnostics: string): Refusal =>
  new Refusal(400, 'GATEWAY_TOO_LARGE', diagnostics, {
    issues: [{ severity: 'error', code: 'too-costly', diagnostics }],
  })

const tooLargeChart = (): Refusal =>
  tooCostly(`one request reads at most ${CHART_BYTES_MAX / 2 ** 20} MiB of a chart; ask by type`)

/** Undefined for a denial. */
async function unlessDenied<T>(read: () => Promise<T>, mayRepeat = true): Promise<T | undefined> {
  try {
    return await read()
  } catch (error) {
    const code = errorCode(error) ?? ''
    if (code === DENIED) return undefined
    if (code === REFUSED && mayRepeat) return unlessDenied(read, false)
    if (code === 'CLIENT_CHART_TOO_LARGE') throw tooLargeChart()
    throw OUTAGES.has(code) ? unavailable(code) : error
  }
}

/** A FHIR request states a purpose, but no reason in words. */
export const askerOf = (caller: Caller): Caller & { readonly details: AuditDetails } => ({
  ...caller,
  details: { reason: '', ...caller.details },
})

export type Listed = Pick<ChartResource, 'record' | 'format' | 'descriptor'>

export class Chart {
  readonly subject: Uint8Array
  readonly hex: string
  /** The permitted records that could not be read, each with its error code. */
  readonly missing = new Map<string, string>()
  /** Set once `all` has read every permitted body. */
  whole: readonly Served[] | undefined
  readonly #context: GatewayContext
  readonly #caller: Caller
  #listed: Promise<readonly Listed[]> | undefined
  #times: Promise<VersionTimes> | undefined
  #everyTarget: readonly Target[] | undefined

  constructor(context: GatewayContext, caller: Caller, subject: Uint8Array) {
    this.#context = context
    this.#caller = caller
    this.subject = subject
    this.hex = toHex(subject)
  }

  /** The descriptors. Empty if the chart is withheld or does not exist. */
  list(): Promise<readonly Listed[]> {
    return (this.#listed ??= this.#read('descriptor'))
  }

  async all(): Promise<readonly Served[]> {
    if (this.whole !== undefined) return this.whole
    void this.#startTimes()
    const served = await this.#serve(await this.#read('body'))
    this.#everyTarget = served.map(({ target }) => target)
    return (this.whole = withOnePatient(served))
  }

  /** What references can point at. Only bodies have the identifiers that some references name. */
  async targets(): Promise<readonly Target[]> {
    if (this.#everyTarget !== undefined) return this.#everyTarget
    return (await this.list()).map(({ record, descriptor }) => {
      const { resourceType: type = 'DocumentReference', id: sourceId, fullUrl } = descriptor
      return { type, id: type === 'Patient' ? this.hex : toHex(record), sourceId, fullUrl }
    })
  }

  /** Opens the bodies of these types only. */
  async ofTypes(types: readonly string[]): Promise<Served[]> {
    const isWanted = ({ type }: Served): boolean => types.includes(type)
    if (this.whole !== undefined) return this.whole.filter(isWanted)
    void this.#startTimes()
    // A file is stored under any type, and has no id.
    const listed = (await this.list()).filter(
      ({ descriptor: { resourceType = '', id, fullUrl } }) =>
        types.includes(resourceType) ||
        (types.includes('DocumentReference') && (id ?? fullUrl) === undefined),
    )
    const recordsIn = (format: number): Uint8Array[] =>
      listed.filter((each) => each.format === format).map(({ record }) => record)
    const stored = await this.#packed(recordsIn(2))
    await forEachBounded(recordsIn(1), AT_ONCE, async (record) => {
      const found = await this.#single(record, 0).catch((error: unknown) => {
        if (!(error instanceof SteleError)) throw error
        this.missing.set(toHex(record), error.code)
      })
      if (found !== undefined) stored.push(found)
    })
    return withOnePatient(await this.#serve(stored)).filter(isWanted)
  }

  /** The newest versions of the permitted ones among these records. */
  async records(records: readonly Uint8Array[]): Promise<Served[]> {
    if (records.length === 0) return []
    const wanted = new Set(records.map((record) => toHex(record)))
    if (this.whole !== undefined) return this.whole.filter((each) => wanted.has(toHex(each.record)))
    void this.#startTimes()
    const stored = await this.#packed(records)
    const found = new Set(stored.map(({ record }) => toHex(record)))
    // An id that does not end in the chart's prefix may be that of a format 1 record.
    const older = records.filter((record) => {
      const id = toHex(record)
      return !found.has(id) && !id.endsWith(this.hex.slice(0, 32))
    })
    await forEachBounded(older, AT_ONCE, async (record) => {
      const each = await this.#single(record, 0)
      if (each !== undefined) stored.push(each)
    })
    return this.#serve(stored)
  }

  /** Version 0 is the newest. */
  async version(record: Uint8Array, version: number): Promise<Served | undefined> {
    void this.#startTimes()
    const stored = await this.#single(record, version)
    return stored && (await this.#serve([stored]))[0]
  }

  async #read(part: 'body' | 'descriptor'): Promise<readonly ChartResource[]> {
    const { client, purpose, details } = askerOf(this.#caller)
    const options = { bytesMax: CHART_BYTES_MAX, signal: this.#context.signal }
    const asked = { subject: this.subject, purpose, details, part }
    const chart = await unlessDenied(() => readChart(client, asked, options))
    if (chart === undefined) return []
    this.#note(chart)
    // One record has one id, so only the first section of a format 1 record can be served.
    const first = new Map<string, ChartResource>()
    for (const each of chart.resources) {
      const id = toHex(each.record)
      if (part === 'body' && each.bytes === undefined) continue
      if (first.has(id)) this.missing.set(id, 'a record with several sections')
      else first.set(id, each)
    }
    return [...first.values()]
  }

  async #packed(records: readonly Uint8Array[]): Promise<Stored[]> {
    if (records.length === 0) return []
    const { client, purpose, details } = askerOf(this.#caller)
    const place = { subject: this.subject, source: { member: 0, name: '' } }
    const hits = records.map((record) => ({ ...place, record }))
    const read = (): Promise<ChartContents> =>
      fetchHits(client, { hits, purpose, details }, { signal: this.#context.signal })
    let chart = await read()
    if (chart.missing.some(({ code }) => code === REFUSED)) chart = await read()
    const failed = chart.missing.find(({ code }) => code !== DENIED)
    const bytes = chart.resources.reduce((sum, each) => sum + each.bytes!.length, 0)
    if (failed?.code === 'CLIENT_CHART_TOO_LARGE' || bytes > CHART_BYTES_MAX) throw tooLargeChart()
    if (failed !== undefined && chart.resources.length === 0) throw unavailable(failed.code)
    this.#note(chart)
    return [...chart.resources]
  }

  async #single(record: Uint8Array, version: number): Promise<Stored | undefined> {
    const { client, purpose, details } = askerOf(this.#caller)
    const { subject } = this
    const options = { plaintextBytesMax: CHART_BYTES_MAX, signal: this.#context.signal }
    const asked = { subject, record, version, sections: [0, 1], purpose, details }
    const found = await unlessDenied(async () => {
      const access = await requestAccess(client, { ...asked, action: 'read' }, options)
      const [descriptor, body] = await readPermitted(client, access, options)
      return {
        version: access.decision.version,
        descriptor: parseDescriptor(descriptor!.plaintext),
        bytes: body!.plaintext,
      }
    })
    return found && { subject, record, ...found }
  }

  #note({ missing }: ChartContents): void {
    for (const { record, code } of missing)
      if (code !== DENIED) this.missing.set(toHex(record), code)
  }

  /** Runs beside the decision. A denial never waits for it, so its time tells nothing. */
  #startTimes(): Promise<VersionTimes> {
    if (this.#times === undefined) {
      this.#times = versionTimes(this.#context, this.subject)
      // `#serve` throws the failure, if it needs the times.
      this.#times.catch(() => {})
    }
    return this.#times
  }

  async #serve(stored: readonly Stored[]): Promise<Served[]> {
    if (stored.length === 0) return []
    const lookUp = (times: VersionTimes): (number | undefined)[] =>
      stored.map(({ record, version }) => times(record, version))
    let times = lookUp(await this.#startTimes())
    // The log was proven before the decision, so it may lack a version that was stored meanwhile.
    if (times.includes(undefined)) times = lookUp(await versionTimes(this.#context, this.subject))
    return stored.map((each, at) => servedOf(each, times[at]))
  }
}
