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
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import type { CallArgs, CallName } from '../../primitives/calls/index.ts'
import type { LabelKind } from '../../primitives/calls/pack-labels.ts'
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

export interface StoredRecord {
  readonly record: Uint8Array
  readonly version: number
  readonly transaction: Uint8Array
  readonly height: number
}

/** Results after which a new attempt from the current state can succeed. */
const OUTDATED: ReadonlySet<unknown> = new Set([
  'CHART_CHANGED',
  'CHART_FULL',
  'DEALING_INVALID',
  'PACK_NOT_STORED',
])

/**
 * Runs `change` on the current chart until it succeeds, or has failed for `patienceMs` while the
 * chart stood still. `change` must work out from the chart what is left to do. Throws
 * `IMPORT_CHART_FULL` and `IMPORT_CHART_ERASED`.
 */
export async function changeChart<T>(
  parts: PackParts,
  subject: Uint8Array,
  change: (chart: StoredChart) => Promise<T>,
): Promise<T> {
  const { client } = parts
  const { patienceMs, pauseMs } = IMPORT_DEFAULTS
  let deadline = 0
  let progress = -1
  let chart = await readStoredChart(parts, subject)
  const reread = (): Promise<StoredChart> => {
    forgetStoredChart(parts, subject)
    return readStoredChart(parts, subject)
  }
  for (;;) {
    if (chart.log.head.erased || chart.log.chart.isClosed) {
      const message = 'everything of this patient was erased'
      throw new SteleError({
        code: 'IMPORT_CHART_ERASED',
        message,
        details: { subject: toHex(subject) },
      })
    }
    if (chart.log.rows.length > progress)
      [deadline, progress] = [client.nowMs() + patienceMs, chart.log.rows.length]
    let result: unknown
    try {
      return await change(chart)
    } catch (error) {
      // Waiting would only add to the overload.
      if (errorCode(error) === 'CLIENT_BUSY') throw error
      result = resultOf(error)
      if (result === 'CHART_FULL') {
        if (await hasChartLimit(client)) throw chartFull(chart.log)
        await retry(client, () => catchUpIndex(client, subject))
      }
      const mayPass = isRetryable(error) || OUTDATED.has(result) || result === 'CHART_ERASED'
      if (!mayPass || client.nowMs() >= deadline) throw error
    } finally {
      forgetStoredChart(parts, subject)
    }
    if (result === 'CHART_CHANGED') {
      // Another change, such as a backup, is complete, so there is nothing to wait for.
      const { revision } = chart.log.head
      chart = await reread()
      if (chart.log.head.revision > revision && chart.log.head.pending === null) continue
    }
    // A random pause keeps two importers from displacing each other in step.
    await sleep(pauseMs * (0.5 + client.random.bytes(1)[0]! / 128))
    chart = await reread()
  }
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
  /** The same for the same entries at the same revision, so that an incomplete import goes on. */
  readonly importId?: (entries: readonly Entry[], revision: number) => Uint8Array
  /** Default: the custodian's. */
  readonly keepPack?: PackKeyStore['keepPack'] | undefined
  /** Called for each entry once it is visible. */
  readonly onStored: (entry: Entry, stored: StoredRecord) => void
}

/** Stores entries as one import, or as several if they are too many for one. */
export async function appendEntries<Entry extends EntryInput>(
  { client, door, member: custodian }: PackParts,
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
  let done = 0
  let { revision } = head
  for (const plan of await divideImports(client, packs, kinds)) {
    const entries = plan.flat()
    const id = importId?.(entries, revision) ?? client.random.bytes(16)
    const pending = done === 0 ? await pendingPacks(chart, id) : 0
    const sent = await storeEntries(
      client,
      { subject, custodian, revision, kinds, entries, id, pending },
      { keepPack: keepPack ?? ((...pack) => door.keepPack(...pack)), isConcurrent: true },
      {
        attempt,
        onProgress: (count) => onProgress?.(done + count, all.length),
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
    done += entries.length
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
