/**
 * Finds the row of an event. The contract cannot check a hash against its event, so from version 2
 * on a hash is unique only for one sender. Otherwise a partner could use up another's hashes.
 */
import type { Reader } from '../runtime/table.ts'
import { events, history, laterEvents, laterSenders, type EventRow } from './tables.ts'

/** What `member` has recorded under this hash. */
export function eventBy(reader: Reader, hash: Uint8Array, member: number): EventRow | undefined {
  const first = reader.get(events, hash)
  return first === undefined || first.by === member ? first : reader.get(laterEvents, hash, member)
}

/** The event at a position of the item's history. */
export function eventAt(reader: Reader, id: Uint8Array, position: number): EventRow | undefined {
  const entry = reader.get(history, id, position)
  const sender = reader.get(laterSenders, id, position)
  if (entry === undefined) return undefined
  return sender === undefined
    ? reader.get(events, entry.event)
    : reader.get(laterEvents, entry.event, sender)
}
