/**
 * Tells whether results of one report and code, but of two times, are versions of one reading or a
 * series of readings. A rank is a status as a number that grows as a result advances, and a stamp
 * tells when a version was recorded and sent.
 */
import { textAt } from '../../clinical/json.ts'
import { isSameTime, isVitalSign, msOf, timeOf, typeOf, valueOf } from './elements.ts'
import type { Item } from './item.ts'
import { identityKeys, instanceKeys, timeKey } from './keys.ts'
import { lastWriterStamp } from './merge.ts'
import { splitPressureKeys } from './split-blood-pressure.ts'
import { stateOf, type Stamp } from './state.ts'
import { RANK, rankOf } from './versions.ts'
import type { Resource } from './view.ts'

type Relation = 'versions' | 'series' | 'unknown'

interface Reading {
  readonly resource: Resource
  readonly stamp: Stamp
  readonly rank: number
  readonly atMs: number
}

const MINUTE_MS = 60_000
/** OBR-24 of cultures, pathology and imaging, which report in stages on one specimen or study. */
const IN_STAGES = /^(?:MB|MCB|MYC|CP|SP|CT|NMR|RAD|RUS|RX)$/

export const reportsInStages = (report: Resource): boolean =>
  IN_STAGES.test(textAt(report, 'category.coding.code'))
/** Whether a result is corrected, or has the higher status of a withdrawal. */
export function isCorrected(result: Resource): boolean {
  const rank = rankOf(result)
  return rank !== undefined && rank >= RANK.corrected
}
/** Whether a result has a time in OBX-14, rather than that of its report or message. */
export const hasOwnTime = ({ hints }: Item): boolean =>
  !hints.defaults?.includes('effectiveDateTime')
/** Whether the sender says that the item changes something that it sent before. */
export const isChange = ({ hints, resource }: Item): boolean =>
  hints.isChange || isCorrected(resource)

/**
 * Lists the keys that set an item apart from the others of its series, to which the converter gives
 * the same id. Undefined if nothing proves that it is another reading.
 */
export function seriesKeys(item: Item): string[] | undefined {
  const { resource, state } = item
  // A change may be meant for a withdrawn or erased result of any time, so its time proves nothing.
  if (isChange(item)) return undefined
  if (!timeOf(resource)) return isVitalSign(resource) ? [] : undefined
  if (state.group)
    return [
      timeKey(state.group, resource),
      ...instanceKeys(state.group, resource),
      ...splitPressureKeys(item),
    ]
  const keys = typeOf(resource) === 'DiagnosticReport' ? identityKeys(resource) : []
  return keys.length > 0 ? keys : undefined
}

/** Prepares a result for comparison. One whose status is unknown counts as final. */
function toReading(resource: Resource, stamp: Stamp = {}): Reading {
  const rank = rankOf(resource) ?? RANK.final
  return { resource, stamp, rank, atMs: Date.parse(timeOf(resource)) }
}

/** Decides whether an incoming and a stored result are versions of one reading, or two readings. */
export function relate(item: Item, stored: Resource, report: Resource): Relation {
  const timeWriterStamp = lastWriterStamp(stored, 'effective')
  const incoming = toReading(item.resource, item.stamp)
  const charted = toReading(stored, timeWriterStamp ?? lastWriterStamp(stored, 'status'))
  const [earlier, later] = incoming.atMs > charted.atMs ? [charted, incoming] : [incoming, charted]
  const bothHaveOwnTimes = hasOwnTime(item) && timeWriterStamp !== undefined
  if (!bothHaveOwnTimes)
    return isChange(item) || looksLikeOneReading(earlier, later) ? 'versions' : 'series'

  // A vital sign keeps its time, and so does a result whose correction has repeated that time.
  const mayChangeTime =
    !isVitalSign(stored) && !stateOf(stored)?.keepsTime && later.resource['status'] !== 'cancelled'
  if (mayChangeTime && continues(earlier, later, report)) return 'versions'
  const mayBeNextVersion = mayChangeTime && later.rank > earlier.rank
  return isChange(item) || mayBeNextVersion ? 'unknown' : 'series'
}

/**
 * Judges two results of which one has no time in OBX-14. Another status or the same value shows one
 * reading, unless the later is no correction and was taken after the earlier was reported as final.
 */
function looksLikeOneReading(earlier: Reading, later: Reading): boolean {
  const earlierReportedMs = reportedMs(earlier)
  const isTakenAfterFinal =
    earlier.rank >= RANK.final && earlierReportedMs !== undefined && later.atMs > earlierReportedMs
  if (isTakenAfterFinal && later.rank < RANK.corrected) return false
  return earlier.rank !== later.rank || valueOf(earlier.resource) === valueOf(later.resource)
}

/** When the source recorded a version, or else when it sent it. */
const reportedMs = ({ stamp }: Reading): number | undefined => stamp.recorded ?? stamp.sent

/**
 * Whether the later reading is the next version of the earlier one. A higher status alone shows
 * nothing: the next reading of a series may have one too.
 */
function continues(earlier: Reading, later: Reading, report: Resource): boolean {
  const wasPending = earlier.rank === RANK.registered && !valueOf(earlier.resource)
  if (wasPending) return true
  if (!mayFollowInStatus(earlier, later)) return false
  return confirmsValue(earlier, later) || haveTimesOfReporting(earlier, later, report)
}

/** Whether the status advances, or stays that of a correction or of an unfinished text or code. */
function mayFollowInStatus(earlier: Reading, later: Reading): boolean {
  if (later.rank !== earlier.rank) return later.rank > earlier.rank
  const isUnfinishedText = earlier.rank < RANK.final && !earlier.resource['valueQuantity']
  return later.rank >= RANK.corrected || isUnfinishedText
}

/** Whether the later reading raises the status, and repeats the value or leaves it standing. */
function confirmsValue(earlier: Reading, later: Reading): boolean {
  if (later.rank <= earlier.rank) return false
  const value = valueOf(later.resource)
  if (value === '') return later.rank < RANK.corrected
  return value === valueOf(earlier.resource)
}

/** Whether OBX-14 tells when the two were reported, rather than when they were measured. */
function haveTimesOfReporting(earlier: Reading, later: Reading, report: Resource): boolean {
  // A series usually begins at OBR-7, and a time of reporting comes after it.
  if (timeOf(report) === '' || isSameTime(earlier.resource, report)) return false
  const isCorrection = later.rank >= RANK.corrected
  const isTimeOfReporting = (each: Reading): boolean => {
    const issuedMs = msOf(textAt(each.resource, 'issued'))
    // A meter sends a reading at once, but not its correction, so MSH-7 counts only for that.
    const stampMs = isCorrection ? reportedMs(each) : each.stamp.recorded
    return [issuedMs, stampMs].some(
      (ms) => ms !== undefined && Math.abs(ms - each.atMs) < MINUTE_MS,
    )
  }
  return reportsInStages(report) || [earlier, later].every(isTimeOfReporting)
}
