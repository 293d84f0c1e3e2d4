/** Gives a read that was made during an outage its true time, and orders entries by theirs. */
import { outageReadEvent } from '../../primitives/calls/outages.ts'
import { decode } from '../../primitives/codec.ts'
import type { Receipt } from '../../primitives/receipt.ts'
import type { RpcAuditEntry } from '../../primitives/rpc-types.ts'
import { clientError } from '../errors.ts'

/** What an audit entry says of a read that its hospital reported after an outage. */
export interface OutageMark {
  /** When the outage began. */
  readonly sinceMs: number
  /** The time of the block that has the report. */
  readonly reportedMs: number
  /** The choices on the ledger at the report would have refused all or part of the read. */
  readonly isFlagged: boolean
}

interface Timed {
  readonly timeMs?: number
  readonly outage?: OutageMark
}

/** The time of an entry, as its receipt proves it. */
export function provenTimes({ events }: Receipt, blockMs: number): Timed {
  const event = events.find(({ contract, name }) => contract === 'access' && name === 'outageRead')
  if (event === undefined) return { timeMs: blockMs }
  const { readAtMs, sinceMs, isFlagged } = decode(outageReadEvent, event.data)
  const outage = { sinceMs: Number(sinceMs), reportedMs: blockMs, isFlagged }
  return { timeMs: Number(readAtMs), outage }
}

/** The time of an entry without a proof, as its node states it. Throws `CLIENT_RESPONSE_INVALID`. */
export function statedTimes({ timeMs, outage }: RpcAuditEntry): Timed {
  if (outage === undefined) return timeMs === null ? {} : { timeMs }
  const { readAtMs, sinceMs, reportedMs, isFlagged } = outage
  // The check keeps a node from sending what no screen can show as a date.
  if (![readAtMs, sinceMs, reportedMs].every((ms) => new Date(ms).getTime() === ms))
    throw clientError('CLIENT_RESPONSE_INVALID', { details: { field: 'outage' } })
  return { timeMs: readAtMs, outage: { sinceMs, reportedMs, isFlagged: isFlagged === true } }
}

/**
 * Moves each read of an outage down to its true time, in a list that has the highest block first.
 * All other entries keep their order.
 */
export function sortByTrueTime<T extends Timed>(entries: readonly T[]): T[] {
  const late = entries
    .filter(({ outage }) => outage)
    .sort((a, b) => b.timeMs! - a.timeMs!)
    .reverse()
  const sorted: T[] = []
  for (const entry of entries) {
    if (entry.outage) continue
    // An entry without a time is in a pruned block, which is older than the dated ones.
    while (late.length > 0 && late.at(-1)!.timeMs! > (entry.timeMs ?? 0)) sorted.push(late.pop()!)
    sorted.push(entry)
  }
  return [...sorted, ...late.reverse()]
}
