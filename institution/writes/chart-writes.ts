/** Changes a chart: works from its current state, and starts again if that has moved on. */
import { setTimeout as sleep } from 'node:timers/promises'
import { commitTransaction } from '../../client/actions/commit-transaction.ts'
import {
  storeEntries,
  type PackKeyStore,
  type StoreOptions,
} from '../../client/actions/store-entries.ts'
import type { Client } from '../../client/create-client.ts'
import { isRetryable } from '../../client/errors.ts'
import { resultOf } from '../../client/failed-call.ts'
import { catchUpIndex } from '../../client/packs/chart-index.ts'
import { divideEntries, type EntryInput } from '../../client/packs/plan-packs.ts'
import { buildTransaction } from '../../client/transaction.ts'
import { isOutage, requireNetwork } from '../../client/transports/outage.ts'
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import type { CallArgs, CallName } from '../../primitives/calls/index.ts'
import type { LabelKind } from '../../primitives/calls/charts/pack-labels.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import {
  chartFull,
  divideImports,
  hasChartLimit,
  leavesBacklog,
  requireRoom,
} from '../charts/chart-room.ts'
import { IMPORT_DEFAULTS, retry } from '../core/retry.ts'
import {
  forgetStoredChart,
  readStoredChart,
  type PackParts,
  type StoredChart,
} from '../charts/stored-chart.ts'
import { forgetTombstones } from '../tombstones/consult.ts'

export interface StoredRecord {
  readonly record: Uint8Array
  readonly version: number
  readonly transaction: Uint8Array
  readonly height: number
}

/** Results after which a new attempt from the current state can succeed. */
const OUTDATED: ReadonlySet<unknown> = new Set([
  'CHART_CHANGED',
  'CHART_ERASED',
  'CHART_FULL',
  'DEALING_INVALID',
  'PACK_NOT_STORED',
])

const OVERTAKEN_MAX = 16

/** Another writer has changed what a write was planned from, so the caller must plan it again. */
export class Overtaken extends Error {}

/** The ledger has not taken a write, but its records may be unchanged. */
export class Outdated extends Overtaken {
  /**
   * The length of the chart's log, or 0 for a change that held at one revision. While that grows, a
   * writer keeps trying.
   */
  rows = 0
}

/**
 * The retry loop of every write. It repeats `attempt` after each error of the given kind. After
 * `Outdated`, it goes on until the chart's log has not grown for a while. After any other
 * `Overtaken`, it goes on a fixed number of times. When it gives up, it throws that error's cause,
 * or else `IMPORT_UPDATE_PENDING`.
 */
export async function untilStored<T>(
  client: Client,
  attempt: () => Promise<T>,
  kind: typeof Overtaken = Overtaken,
): Promise<T> {
  // The greatest length of the chart's log that an attempt has seen, and since when.
  let lastGrowth = { rows: -1, atMs: 0 }
  let timesOvertaken = 0
  for (;;) {
    const startMs = client.nowMs()
    try {
      return await attempt()
    } catch (error) {
      if (!(error instanceof kind)) throw error
      if (error instanceof Outdated) {
        // A failure with a cause has spent its time on retries, so its wait counts from the start
        // of the attempt. A slow batch has had no retry yet, so its wait counts from now.
        const atMs = error.cause === undefined ? client.nowMs() : startMs
        if (error.rows > lastGrowth.rows) lastGrowth = { rows: error.rows, atMs }
        if (client.nowMs() < lastGrowth.atMs + IMPORT_DEFAULTS.patienceMs) continue
      } else {
        timesOvertaken++
        if (timesOvertaken < OVERTAKEN_MAX) continue
      }
      throw error.cause ?? updatePending('other writers keep changing the chart')
    }
  }
}

/** Builds the retryable error for an update that was not applied. */
export function updatePending(reason: string): SteleError {
  const message = `the update was not applied, because ${reason}; try again`
  return new SteleError({ code: 'IMPORT_UPDATE_PENDING', message, retryable: true })
}

/**
 * Runs `change` on the current chart until it succeeds, so `change` must work out from the chart
 * what is left to do. A change that holds only `atRevision` gets one attempt, and its caller runs
 * `untilStored`. Throws `IMPORT_CHART_FULL` and `IMPORT_CHART_ERASED`.
 */
export function changeChart<T>(
  parts: PackParts,
  subject: Uint8Array,
  change: (chart: StoredChart) => Promise<T>,
  atRevision?: number,
): Promise<T> {
  const attempt = async (): Promise<T> => {
    const chart = await requireWritableChart(parts, subject)
    const rows = chart.log.rows.length
    if (atRevision !== undefined && atRevision !== chart.log.head.revision) throw new Outdated()
    try {
      return await change(chart).finally(() => forgetStoredChart(parts, subject))
    } catch (cause) {
      forgetTombstones(chart)
      await prepareRetry(parts, chart, cause)
      if (atRevision !== undefined && resultOf(cause) === 'CHART_CHANGED') throw new Outdated()
      throw Object.assign(new Outdated('', { cause }), { rows })
    }
  }
  return atRevision === undefined ? untilStored(parts.client, attempt, Outdated) : attempt()
}

/** Reads a chart. Throws `IMPORT_CHART_ERASED` if it is erased, or waits for its erasure. */
async function requireWritableChart(parts: PackParts, subject: Uint8Array): Promise<StoredChart> {
  const chart = await readStoredChart(parts, subject)
  if (!chart.log.head.erased && !chart.log.chart.isClosed) return chart
  const message = 'everything of this patient was erased'
  const details = { subject: toHex(subject) }
  throw new SteleError({ code: 'IMPORT_CHART_ERASED', message, details })
}

/** Resolves when another attempt may succeed. Throws if none can. */
async function prepareRetry(parts: PackParts, chart: StoredChart, error: unknown): Promise<void> {
  const { client } = parts
  const { subject } = chart.log.chart
  const result = resultOf(error)
  // Waiting would only add to an overload, so `CLIENT_BUSY` is thrown like a lasting error.
  if (errorCode(error) === 'CLIENT_BUSY') throw error
  if (isOutage(error)) throw error
  if (errorCode(error) === 'CLIENT_HOLDERS_TOO_FEW')
    await requireNetwork(client.transport, 'shares')
  if (!isRetryable(error) && !OUTDATED.has(result)) throw error
  if (result === 'CHART_FULL') {
    if (await hasChartLimit(client)) throw chartFull(chart.log)
    await retry(client, () => catchUpIndex(client, subject))
  } else if (result === 'CHART_CHANGED' || result === 'CHART_ERASED') {
    const { revision, pending } = (await requireWritableChart(parts, subject)).log.head
    // Another change, such as a backup, is complete, so there is nothing to wait for.
    if (revision > chart.log.head.revision && pending === null) return
  }
  // A random pause keeps two importers from displacing each other in step.
  const halfToTwoAndAHalf = 0.5 + client.random.bytes(1)[0]! / 128
  await sleep(IMPORT_DEFAULTS.pauseMs * halfToTwoAndAHalf)
  forgetStoredChart(parts, subject)
}

/** Sends one call, the same bytes on every attempt, and waits for its commit. */
export async function sendChartCall<N extends CallName<'charts'>>(
  client: Client,
  call: N,
  args: CallArgs<'charts', N>,
): Promise<{ readonly transaction: Uint8Array; readonly height: number }> {
  const from = { chain: client.chain.id, account: client.signer() }
  const transaction = buildTransaction({ ...from, contract: 'charts', call, args }, client)
  const height = await retry(client, () => commitTransaction(client, transaction))
  return { transaction: transaction.id, height }
}

export interface Appended<Entry extends EntryInput> extends Pick<
  StoreOptions,
  'spool' | 'onProgress'
> {
  readonly kinds: readonly LabelKind[]
  readonly entries: readonly Entry[]
  /**
   * Derives the import's id. It is the same for the same entries and revision, so that an
   * incomplete import goes on.
   */
  readonly importId?: (entries: readonly Entry[], revision: number) => Uint8Array
  /** Stores each pack's keys. By default they go straight to the custodian. */
  readonly keepPack?: PackKeyStore['keepPack'] | undefined
  /** Called for each entry once it is visible. */
  readonly onStored: (entry: Entry, stored: StoredRecord) => void
}

/** Stores entries as one import, or as several if they are too many for one. */
export async function appendEntries<Entry extends EntryInput>(
  { client, custodian, member }: PackParts,
  chart: StoredChart,
  { kinds, entries: all, importId, onStored, onProgress, spool, keepPack }: Appended<Entry>,
): Promise<void> {
  const {
    head,
    rows,
    chart: { subject },
  } = chart.log
  const packs = divideEntries(all) as Entry[][]
  await requireRoom(client, chart.log, packs, kinds)
  const attempt = <T>(step: () => Promise<T>): Promise<T> => retry(client, step)
  const needsCatchUp = await leavesBacklog(client, chart.log, packs, kinds)
  let entriesStored = 0
  let { revision } = head
  for (const plan of await divideImports(client, packs, kinds)) {
    const entries = plan.flat()
    const id = importId?.(entries, revision) ?? client.random.bytes(16)
    // An interrupted attempt may have put the first packs on the ledger, and those are not sent
    // again.
    const pending = entriesStored === 0 ? await pendingPacks(chart, id) : 0
    const sent = await storeEntries(
      client,
      { subject, custodian: member, revision, kinds, entries, id, pending },
      { keepPack: keepPack ?? ((...pack) => custodian.keepPack(...pack)), isConcurrent: true },
      {
        attempt,
        onProgress: (count) => onProgress?.(entriesStored + count, all.length),
        ...(spool && { spool }),
      },
    )
    const { height } = sent.at(-1)!
    const transactions = [...rows.slice(revision, revision + pending), ...sent]
    plan.forEach((pack, part) => {
      const { transaction } = transactions[part]!
      for (const entry of pack)
        onStored(entry, { record: entry.record, version: entry.version, transaction, height })
    })
    entriesStored += entries.length
    revision += plan.length
    if (needsCatchUp) await attempt(() => catchUpIndex(client, subject))
  }
}

/** How many packs of this import are on the ledger. None counts if the custodian lost keys of one. */
async function pendingPacks(chart: StoredChart, id: Uint8Array): Promise<number> {
  const { pending } = chart.log.head
  if (pending === null || !equalBytes(pending.import, id)) return 0
  for (const pack of pending.packs) if ((await chart.notesOf(pack)).size === 0) return 0
  return pending.packs.length
}
