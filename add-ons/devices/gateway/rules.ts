/** When a spool is stored or full, how it divides into entries, and when an alert is due. */
import type { Reading } from '../client/batch.ts'
import type { AlertFacts, ReceivedBatch } from '../client/entries.ts'
import { HOUR_MS } from '../../../primitives/time.ts'
import type { KeptRule, Spooled } from './owners.ts'

const MINUTE_MS = 60_000

export const DEVICE_LIMITS = {
  devicesMax: 64,
  rulesMax: 32,
  /** A batch waits so long for others. It is also the shortest time between two flushes. */
  gatherMs: 20 * MINUTE_MS,
  /** Each flush takes about 1 kB of the chart's 2 MB on the ledger, so they must be rare. */
  flushPauseMs: 12 * HOUR_MS,
  /** A spool of this size does not wait for the pause, and one of twice the size is full. */
  largePoints: 600_000,
  largeBatches: 10_000,
  entryPointsMax: 100_000,
  /** Before protocol 3, devices leave the rest of a chart to clinical records. */
  chartBytesMax: 1_600_000,
  alertQuietMs: 10 * MINUTE_MS,
  alertQuietMsMax: 6 * HOUR_MS,
  /** Older points, as in an imported file, raise no alert. */
  alertAgeMsMax: 24 * HOUR_MS,
} as const

type Sized = Pick<Spooled, 'count' | 'receivedMs'>

export const pointsIn = (spool: readonly Sized[]): number =>
  spool.reduce((sum, { count }) => sum + count, 0)

const loadOf = (spool: readonly Sized[]): number =>
  Math.max(pointsIn(spool) / DEVICE_LIMITS.largePoints, spool.length / DEVICE_LIMITS.largeBatches)

export const isFull = (spool: readonly Sized[]): boolean => loadOf(spool) >= 2

export function isFlushDue(spool: readonly Sized[], flushedMs: number, nowMs: number): boolean {
  const { gatherMs, flushPauseMs } = DEVICE_LIMITS
  if (spool.length === 0) return false
  if (loadOf(spool) >= 1) return nowMs - flushedMs >= gatherMs
  return nowMs - flushedMs >= flushPauseMs && nowMs - spool[0]!.receivedMs >= gatherMs
}

/** The batches of each entry: of one device, measure and source. */
export function divideSpool(spool: readonly Spooled[]): Spooled[][] {
  const groups = Map.groupBy(spool, ({ key, measure, source }) => `${key} ${measure} ${source}`)
  const entries: Spooled[][] = []
  for (const group of groups.values()) {
    let size = Infinity
    for (const batch of group) {
      if (size + batch.count > DEVICE_LIMITS.entryPointsMax) {
        entries.push([])
        size = 0
      }
      entries.at(-1)!.push(batch)
      size += batch.count
    }
  }
  return entries
}

/**
 * The rule after this batch, and its alert if one is due. While every batch is beyond the threshold,
 * the quiet time doubles, so that a lasting condition does not fill the chart.
 */
export function applyRule(
  rule: KeptRule,
  { key, measure, points, receivedMs }: ReceivedBatch,
): { readonly rule: KeptRule; readonly alert?: AlertFacts } {
  const { alertQuietMs, alertQuietMsMax, alertAgeMsMax } = DEVICE_LIMITS
  const { above, below, carer, firedMs = -Infinity, quietMs = 0 } = rule
  if (rule.measure !== measure) return { rule }
  const fresh = points.filter(([, endMs]) => endMs >= receivedMs - alertAgeMsMax)
  if (fresh.length === 0) return { rule }
  const excess = ([, , value]: Reading): number =>
    above === undefined ? below! - value : value - above
  const point = fresh.reduce((worst, each) => (excess(each) > excess(worst) ? each : worst))
  if (excess(point) <= 0) return { rule: quietMs === 0 ? rule : { ...rule, quietMs: 0 } }
  if (receivedMs - firedMs < Math.max(quietMs, alertQuietMs)) return { rule }
  const threshold = above === undefined ? { below: below! } : { above }
  const next = Math.min(Math.max(2 * quietMs, alertQuietMs), alertQuietMsMax)
  return {
    rule: { ...rule, firedMs: receivedMs, quietMs: next },
    alert: { kind: 'alert', key, measure, carer, point, receivedMs, ...threshold },
  }
}
