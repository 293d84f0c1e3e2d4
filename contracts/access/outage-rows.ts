/** What nodes index about a read that was made in an outage. */
import { decisionEvent } from '../../primitives/calls/access.ts'
import { outageReadEvent } from '../../primitives/calls/outages.ts'
import { decode, encode } from '../../primitives/codec.ts'
import { outageMark } from '../../primitives/rows/outage-marks.ts'
import { institutionOf, noticeRows } from '../guardians/notices.ts'
import type { IndexedEvent, IndexRow } from '../runtime/contract.ts'
import type { Reader } from '../runtime/table.ts'
import { activityRows } from './activity.ts'
import { decisionRows } from './queries.ts'

/** Returns the rows for an event of a reported read, or undefined if the usual ones will do. */
export function outageReadRows(event: IndexedEvent, reader: Reader): IndexRow[] | undefined {
  if (event.name === 'outageRead') return markRows(event, reader)
  return event.name === 'decision' ? lateDecisionRows(event, reader) : undefined
}

/** Marks the read in the trail, and tells the hospital's privacy officers if it is flagged. */
function markRows(event: IndexedEvent, reader: Reader): IndexRow[] {
  const { request, subject, readAtMs, sinceMs, isFlagged } = decode(outageReadEvent, event.data)
  const value = encode(outageMark, { readAtMs, sinceMs, reportedMs: event.timeMs, isFlagged })
  const mark = { index: 'outageByRequest', owner: request, value } as const
  if (!isFlagged) return [mark]
  return [mark, ...noticeRows('emergency', event, [institutionOf(reader, subject)])]
}

/** Gives the alerts the true time. Only a reported read ends before the block that has it. */
function lateDecisionRows({ data, timeMs }: IndexedEvent, reader: Reader): IndexRow[] | undefined {
  const decision = decode(decisionEvent, data)
  const { decision: act, requester, subject, until } = decision
  if (until >= timeMs) return undefined
  const activity = { act, timeMs: Number(timeMs), requester, subject, outageAtMs: Number(until) }
  return [...decisionRows(decision, data, reader), ...activityRows(activity, reader)]
}
