/** Helps to tell whether a verdict still holds, from the rows of the state that it has read. */
import type { StateView } from '../../contracts/runtime/ports.ts'
import { equalBytes } from '../../primitives/bytes.ts'

const MINUTE_MS = 60_000n

/** The value is undefined if the row was absent. */
export type ReadRow = readonly [key: Uint8Array, value: Uint8Array | undefined]

export function isUnchanged(view: StateView, [key, was]: ReadRow): boolean {
  const now = view.get(key)
  return now === was || (now !== undefined && was !== undefined && equalBytes(now, was))
}

/** Lists the numbers, texts and byte strings of a decoded value, at any depth. */
export function fieldsIn(value: unknown, fields: unknown[] = []): unknown[] {
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) fields.push(value)
  else for (const each of Object.values(value)) fieldsIn(each, fields)
  return fields
}

/** When a policy's verdict may next change, since it sees the time in whole minutes. */
export const nextMinute = (nowMs: bigint): bigint => nowMs - (nowMs % MINUTE_MS) + MINUTE_MS
