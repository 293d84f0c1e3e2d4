/**
 * Gets the ledger's decisions on one chart under the caller's account, and opens what they permit.
 *
 * Records in format 2 are stored in packs, and one decision opens a page of them. Those in format
 * 1, called older, are stored singly. The read session (read-sessions.ts) is `visit` in the RPC.
 *
 * In an outage the caller's client takes each decision to the own node and the custodian instead,
 * and only packed records open.
 */
import { readPermitted } from '../../../client/actions/read-record.ts'
import { openedOf, requestAccess } from '../../../client/actions/request-access.ts'
import { openChartPage, requestChart } from '../../../client/actions/request-chart.ts'
import type { ChartDecision } from '../../../client/packs/request-types.ts'
import type { ChartRequestInput } from '../../../client/packs/request-types.ts'
import {
  descriptorsOf,
  listOlderRecords,
  readOlderRecords,
} from '../../../client/charts/format-1.ts'
import type { UnappliedMessages } from '../../../client/charts/types.ts'
import type { OlderRecord } from '../../../client/charts/format-1.ts'
import { parseDescriptor, type Descriptor } from '../../../client/packs/descriptor.ts'
import type { MissingEntry } from '../../../client/packs/gaps.ts'
import { nameRecords, type NamedChart } from '../../../client/packs/named-records.ts'
import { entryContent, type OpenedEntry } from '../../../client/packs/open-entries.ts'
import { readPages, wasClosed } from '../../../client/packs/read-pages.ts'
import { toHex } from '../../../primitives/bytes.ts'
import type { EntryPart } from '../../../primitives/calls/charts/chart-requests.ts'
import { errorCode, SteleError } from '../../../primitives/error.ts'
import { memoize } from '../../../primitives/collections/memoize.ts'
import { isPackFault, RECORD_LOST } from '../../../primitives/custody/pack-fault.ts'
import type { AuditDetails } from '../../../privacy/audit-details.ts'
import type { Caller } from '../../auth/caller.ts'
import type { GatewayContext } from '../../core/context.ts'
import { OwnNode } from '../../core/own-node.ts'
import { notKeptHere } from '../../core/outage-rules.ts'
import { forbidden, recordLost, Refusal } from '../../core/refusal.ts'
import { versionTimes, type VersionTimes } from '../chart-facts.ts'
import { versionKey } from '../readable.ts'
import type { Row } from './listing.ts'
import { PlannedDecisions, type PagePlan } from './planned-pages.ts'
import type { Served } from './served.ts'

const RECORD_BYTES_MAX = 256 * 1024 * 1024
export const DECISIONS_AT_ONCE = 6
/** The heap that a row takes beyond its descriptor's text, with its names and four searches' keys. */
export const ROW_WEIGHT = 1700

const DENIED = 'CLIENT_ACCESS_DENIED'
/**
 * The nodes refused the keys despite a permit. Either the consent has just ended or they lag, and a
 * new decision tells which.
 */
const REFUSED = 'RELEASE_REFUSED'
const OUTAGES = new Set(['CLIENT_KEY_NOT_RELEASED', REFUSED])
/** Why a record in format 1 is missing in an outage. */
export const NEEDS_NETWORK = 'CLIENT_NETWORK_DOWN'

/** Joins batches, for work that needs them in memory together. */
export async function collect(batches: AsyncIterable<readonly Served[]>): Promise<Served[]> {
  const all: Served[] = []
  let bytes = 0
  for await (const batch of batches) {
    for (const served of batch) {
      all.push(served)
      bytes += served.size ?? 0
    }
    if (bytes > RECORD_BYTES_MAX)
      throw tooCostly(`this request reads at most ${RECORD_BYTES_MAX / 2 ** 20} MiB of a chart`)
  }
  return all
}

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

/**
 * Prepares a caller for a request to the ledger, with an empty reason, since FHIR states only a
 * purpose. It refuses a single-patient token, which may ask only through its `Chart` objects.
 */
export function asLedgerRequester(caller: Caller): Caller & { readonly details: AuditDetails } {
  if (caller.charts !== undefined) throw forbidden('the token is for one patient')
  return { ...caller, details: { reason: '', ...caller.details } }
}

/**
 * Runs a read, and returns undefined if it is denied. If the nodes refuse the keys, it repeats the
 * whole read once. One page cannot be repeated alone: the later pages are already decided, and a
 * new decision may end at another entry.
 */
async function readIfPermitted<T>(
  read: (isRepeat: boolean) => Promise<T>,
  { isRepeat } = { isRepeat: false },
): Promise<T | undefined> {
  try {
    return await read(isRepeat)
  } catch (error) {
    const code = errorCode(error) ?? ''
    if (code === DENIED) return undefined
    if (code === 'OUTAGE_READ_REFUSED') throw notKeptHere()
    const isOutage = code !== RECORD_LOST && (OUTAGES.has(code) || isPackFault(error))
    if (!isOutage) throw error
    const deservesRepeat = !isRepeat && (code === REFUSED || wasClosed(error))
    if (deservesRepeat) return readIfPermitted(read, { isRepeat: true })
    throw unavailable(code)
  }
}

export interface Opened {
  readonly row: Row
  readonly size: number
  /** Absent for a descriptor. A large file is downloaded on the first call. */
  readonly content?: Uint8Array | (() => Promise<Uint8Array>) | undefined
}

export interface Permitted {
  readonly request: Uint8Array
  readonly items: readonly Opened[]
  /** The permitted records whose packs did not open. */
  readonly missing?: readonly MissingEntry[]
  /** The end of the permit, if the node watches these records for the read session. */
  readonly keptUntilMs: number | undefined
}

/** The number that asks for a record's newest version. */
export const NEWEST_VERSION = 0

export const rowsIn = (pages: readonly Permitted[]): Row[] =>
  pages.flatMap(({ items }) => items.map(({ row }) => row))

export class Permits {
  readonly #context: GatewayContext
  readonly #client: Caller['client']
  readonly #requestBase: Pick<ReturnType<typeof asLedgerRequester>, 'purpose' | 'details'> & {
    subject: Uint8Array
  }
  readonly #options: { readonly signal: AbortSignal }
  #cachedTimes: Promise<VersionTimes> | undefined

  constructor(context: GatewayContext, caller: Caller, subject: Uint8Array) {
    const { client, purpose, details } = asLedgerRequester(caller)
    this.#context = context
    this.#client = client
    this.#requestBase = { subject, purpose, details }
    this.#options = { signal: context.signal }
  }

  /**
   * Opens the packed records, or those selected, and returns undefined for a denial. `partAfter`
   * chooses between bodies and descriptors, given the entries and bytes so far. The next decision
   * is asked for while earlier ones are opened. The pages of a `plan` are decided at once.
   */
  packed(
    session: string | undefined,
    partAfter: (entries: number, bytes: number) => EntryPart,
    selection: Pick<ChartRequestInput, 'records' | 'classes' | 'version'> = {},
    plan?: PagePlan,
  ): Promise<Permitted[] | undefined> {
    return readIfPermitted(async (isRepeat) => {
      const planned =
        plan && !isRepeat
          ? new PlannedDecisions(plan, (entries) => partAfter(entries, 0))
          : undefined
      let entries = 0
      let bytes = 0
      const pages = readPages(this.#client, { ...this.#requestBase, ...selection }, this.#options, {
        ...(planned && { decide: planned.decide }),
        atOnce: Math.max(DECISIONS_AT_ONCE, planned?.pages.length ?? 0),
        nextPart: () => partAfter(entries, bytes),
        onDecided: ({ opened }) => {
          for (const { slots } of opened.packs) entries += slots.length
        },
        open: async (decided) => {
          const found = await this.#openPage(decided, session, planned?.depositOf(decided))
          for (const { size } of found.items) bytes += size
          return found
        },
      })
      const all: Permitted[] = []
      try {
        for await (const page of pages) all.push(page)
      } finally {
        await planned?.deposited()
      }
      return all
    })
  }

  /**
   * Has a node name the permitted records, under a new permit that opens none. Undefined if the
   * ledger or the node refuses, as one of 0.5.0 does.
   */
  async names(): Promise<NamedChart | undefined> {
    // A node names records only under a permit that is on the ledger.
    if (this.#context.outage) return undefined
    const client = this.#client
    const input = { ...this.#requestBase, records: [client.random.bytes(32)] }
    const { request, decision } = await requestChart(client, input, this.#options)
    if (decision.decision !== 'permit') return undefined
    return nameRecords(client, request, this.#options).catch((error: unknown) => {
      if (this.#options.signal.aborted || !(error instanceof SteleError)) throw error
      return undefined
    })
  }

  /** Opens one version in either format, where 0 is the newest. Returns undefined for a denial. */
  single(
    session: string | undefined,
    record: Uint8Array,
    version: number,
  ): Promise<Permitted | undefined> {
    if (this.#context.outage) return this.#singlePacked(record, version)
    const options = { ...this.#options, plaintextBytesMax: RECORD_BYTES_MAX }
    const asked = {
      ...this.#requestBase,
      record,
      version,
      sections: [0, 1],
      action: 'read',
    } as const
    return readIfPermitted(async () => {
      const access = await requestAccess(this.#client, asked, options)
      const opened = openedOf(access.receipt)
      if (opened !== undefined) return this.#open({ ...access, opened }, session)
      const [head, body] = await readPermitted(this.#client, access, options)
      const descriptor = parseDescriptor(head!.plaintext)
      const item = inFormatOne(record, access.decision.version, descriptor, body!.plaintext)
      return { request: access.request, items: [item], keptUntilMs: undefined }
    })
  }

  /** As `single`, by a chart request. Undefined for a record in format 1 too. */
  async #singlePacked(record: Uint8Array, version: number): Promise<Permitted | undefined> {
    const selection = { records: [record], ...(version !== NEWEST_VERSION && { version }) }
    const pages = (await this.packed(undefined, () => 'body', selection)) ?? []
    const [lacking] = pages.flatMap(({ missing = [] }) => missing)
    if (lacking) throw lacking.code === RECORD_LOST ? recordLost() : unavailable(lacking.code)
    return pages.find(({ items }) => items.length > 0)
  }

  /** Lists the chart's format 1 records, if the node's check of the read session has not. */
  async listOlder(
    permit: Uint8Array,
    onUnapplied: (warning: UnappliedMessages) => void,
  ): Promise<OlderRecord[]> {
    const list = () => listOlderRecords(this.#client, permit, this.#options, { onUnapplied })
    return (await readIfPermitted(list)) ?? []
  }

  /** Opens records in format 1. `missing` has the cause for each one that could not be read. */
  async older(
    records: readonly OlderRecord[],
    part: EntryPart,
  ): Promise<{ readonly items: Opened[]; readonly missing: ReadonlyMap<string, string> }> {
    if (this.#context.outage) {
      const gaps = records.map(({ record }) => [toHex(record), NEEDS_NETWORK] as const)
      return { items: [], missing: new Map(gaps) }
    }
    const asked = part === 'body' ? records : descriptorsOf(records)
    let bytesRead = 0
    const read = await readOlderRecords(this.#client, asked, {
      input: this.#requestBase,
      options: this.#options,
      sourceOf: async (member) => ({ member, name: '' }),
      spend(bytes) {
        bytesRead += bytes
        if (bytesRead > RECORD_BYTES_MAX)
          throw tooCostly("the chart's format 1 records are too large for one request; ask by type")
      },
    })
    const missing = new Map<string, string>()
    for (const { record, code } of read.missing)
      if (code !== DENIED) missing.set(toHex(record), code)
    // One record has one id, so only its first section can be served.
    const firstSections = new Map<string, Opened>()
    for (const { record, version, descriptor, bytes } of read.resources) {
      if (firstSections.has(toHex(record)))
        missing.set(toHex(record), 'a record with several sections')
      else firstSections.set(toHex(record), inFormatOne(record, version, descriptor, bytes))
    }
    return { items: [...firstSections.values()], missing }
  }

  /**
   * Opens a page, and tries again after `depositing` if records are missing. Nodes release no key
   * share before they have the audit details, which may take longer than the wait for shares.
   */
  async #openPage(
    decided: ChartDecision,
    session: string | undefined,
    depositing: Promise<void> | undefined,
  ): Promise<Permitted> {
    const found = await this.#open(decided, session, { partial: true })
    if (depositing === undefined || !found.missing?.length) return found
    await depositing
    return this.#open(decided, session, { partial: true })
  }

  /**
   * Decrypts a decided page, and meanwhile asks the own node to watch its records for the read
   * session. The node's answer has each version's time. Without an answer, the chart's log has it.
   */
  async #open(
    decided: Omit<ChartDecision, 'next'>,
    session: string | undefined,
    { partial = false } = {},
  ): Promise<Permitted> {
    const { request, decision, outage } = decided
    const params = { request: toHex(request), ...(session && { visit: session }) }
    const isOnLedger = decision.decision === 'permit' && outage === undefined
    const ownNode = isOnLedger ? this.#context.service(OwnNode) : undefined
    // `visit_add` goes first, because the node's other checks of this page can reuse its verdicts.
    const [nodeAnswer, { entries, missing = [] }] = await Promise.all([
      ownNode?.ask((node, options) => node.callSigned('visit_add', params, options)),
      openChartPage(this.#client, decided, { ...this.#options, partial }),
    ])
    const checkedByNode = new Map(
      nodeAnswer?.items.map((each) => [versionKey(each.record, each.version), each]),
    )
    const needsLog = !nodeAnswer && !outage && entries.length > 0
    const timeFromLog = needsLog ? await this.#provenTimes(entries) : undefined
    const timeInOutage = timesInOutage(decided)
    const packName = memoize(toHex)
    const items = entries.map((entry): Opened => {
      const id = toHex(entry.record)
      const { version, descriptor } = entry
      const timeMs =
        checkedByNode.get(versionKey(id, version))?.timeMs ??
        timeFromLog?.(entry.record, version) ??
        timeInOutage(entry)
      if (nodeAnswer !== undefined && timeMs === undefined)
        throw new SteleError({ code: REFUSED, message: 'the node did not check this entry' })
      const row = {
        record: new Uint8Array(entry.record),
        id,
        format: 2,
        version,
        descriptor: parseDescriptor(descriptor),
        timeMs,
        pack: packName(entry.pack),
        weight: ROW_WEIGHT + descriptor.length,
      }
      return { row, ...this.#contentOf(entry) }
    })
    const isWatched = nodeAnswer?.kept
    return {
      request,
      items,
      missing,
      keptUntilMs: isWatched ? Number(decision.until) : undefined,
    }
  }

  /** Gives an entry's size and body. For a large file, the body is a function that downloads it. */
  #contentOf(entry: OpenedEntry): Omit<Opened, 'row'> {
    const content = entry.body?.content
    if (content === undefined) return { size: 0 }
    if (content.kind === 'inline') return { size: content.value.length, content: content.value }
    const size = Number(content.value.size)
    let file: Promise<Uint8Array> | undefined
    const download = async (): Promise<Uint8Array> => {
      if (size > RECORD_BYTES_MAX)
        throw tooCostly(`this API serves records of at most ${RECORD_BYTES_MAX / 2 ** 20} MiB`)
      file ??= entryContent(this.#client, entry, size, this.#options)
      return file
    }
    return { size, content: download }
  }

  /** Reads the versions' times from the chart's proven log, for when the own node is down. */
  async #provenTimes(entries: readonly OpenedEntry[]): Promise<VersionTimes> {
    const timeOf = await this.#cachedTimes
    if (timeOf && entries.every(({ record, version }) => timeOf(record, version))) return timeOf
    this.#cachedTimes = versionTimes(this.#context, this.#requestBase.subject)
    return this.#cachedTimes
  }
}

/** Finds an entry's time among those that come with a decision of an outage. */
function timesInOutage({
  opened,
  outage,
}: Omit<ChartDecision, 'next'>): (entry: OpenedEntry) => number | undefined {
  if (outage === undefined) return () => undefined
  const placeOf = (pack: Uint8Array, slot: number): string => `${toHex(pack)}/${slot}`
  const places = opened.packs.flatMap(({ pack, slots }) => slots.map((slot) => placeOf(pack, slot)))
  const times = new Map(places.map((place, at) => [place, outage.timesMs[at]]))
  return ({ pack, slot }) => times.get(placeOf(pack, slot))
}

function inFormatOne(
  record: Uint8Array,
  version: number,
  descriptor: Descriptor,
  content: Uint8Array | undefined,
): Opened {
  const unpacked = { format: 1, timeMs: undefined, pack: '', weight: ROW_WEIGHT }
  const row = { record, id: toHex(record), version, descriptor, ...unpacked }
  return { row, size: content?.length ?? 0, content }
}
