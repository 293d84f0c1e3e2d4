/** Tells whether results of one report and code, but of two times, are versions or a series. */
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
export const isCorrected = (result: Resource): boolean => (rankOf(result) ?? 0) >= RANK.corrected
/** Whether a result has a time in OBX-14, rather than that of its report or message. */
export const hasOwnTime = ({ hints }: Item): boolean =>
  !hints.defaults?.includes('effectiveDateTime')
export const isChange = ({ hints, resource }: Item): boolean =>
  hints.isChange || isCorrected(resource)

/**
 * Lists the keys that set an item apart from the others of its series, to which the converter gives
 * the same id. Undefined if nothing proves that it is another reading.
 */
export function seriesKeys(item: Item): string[] | undefined {
  const { resource, state } = item
  // A change may be of a closed result, whatever its time.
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

function toReading(resource: Resource, stamp: Stamp = {}): Reading {
  const rank = rankOf(resource) ?? RANK.final
  return { resource, stamp, rank, atMs: Date.parse(timeOf(resource)) }
}

/** Decides whether an incoming and a stored result are versions of one reading, or two readings. */
export function relate(item: Item, stored: Resource, report: Resource): Relation {
  const own = toReading(item.resource, item.stamp)
  const other = toReading(
    stored,
    lastWriterStamp(stored, 'effective') ?? lastWriterStamp(stored, 'status'),
  )
  const first = own.atMs > other.atMs ? other : own
  const second = first === own ? other : own
  if (!hasOwnTime(item) || !lastWriterStamp(stored, 'effective')) {
    const wasFinal = first.rank >= RANK.final && second.atMs > (reportedMs(first) ?? Infinity)
    const isRepeat = own.rank !== other.rank || valueOf(own.resource) === valueOf(stored)
    const isNext = wasFinal && second.rank < RANK.corrected
    return isChange(item) || (isRepeat && !isNext) ? 'versions' : 'series'
  }
  const mayChangeTime =
    !isVitalSign(stored) && !stateOf(stored)?.keepsTime && second.resource['status'] !== 'cancelled'
  if (mayChangeTime && continues(first, second, report)) return 'versions'
  return isChange(item) || (mayChangeTime && second.rank > first.rank) ? 'unknown' : 'series'
}

const reportedMs = ({ stamp }: Reading): number | undefined => stamp.recorded ?? stamp.sent

/**
 * Whether the later reading is the next version of the earlier one. A higher status alone shows
 * nothing: the next reading of a series may have one too.
 */
function continues(first: Reading, second: Reading, report: Resource): boolean {
  const before = valueOf(first.resource)
  const after = valueOf(second.resource)
  if (first.rank === RANK.registered && !before) return true
  const isCorrection = second.rank >= RANK.corrected
  const isAdvance = second.rank > first.rank
  const isStage = first.rank < RANK.final && !first.resource['valueQuantity']
  if (second.rank < first.rank || !(isAdvance || isCorrection || isStage)) return false
  const confirmsValue = after ? after === before : !isCorrection
  if (isAdvance && confirmsValue) return true
  // A series usually begins at OBR-7, and a time of reporting comes after it.
  if (timeOf(report) === '' || isSameTime(first.resource, report)) return false
  // A meter sends a reading at once, but not its correction, so MSH-7 counts only for that.
  const isTimeOfReporting = (each: Reading): boolean => {
    const issuedMs = msOf(textAt(each.resource, 'issued'))
    const stampMs = isCorrection ? reportedMs(each) : each.stamp.recorded
    return [issuedMs, stampMs].some(
      (ms) => ms !== undefined && Math.abs(ms - each.atMs) < MINUTE_MS,
    )
  }
  return reportsInStages(report) || [first, second].every(isTimeOfReporting)
}
