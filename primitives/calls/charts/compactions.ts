/** The rows and the event of compaction, which moves the entries of small packs into one pack. */
import { concatBytes } from '../../bytes.ts'
import { array, fixedBytes, oneOf, optional, struct, u32, u64 } from '../../codec.ts'
import type { Infer } from '../../codec.ts'
import { accountId, hash32 } from '../../ids.ts'
import { PACK_LIMITS } from './pack-labels.ts'

/** A pack with more entries or ciphertext than this stays where it is. */
export const SMALL_PACK = { entriesMax: 64, bytesMax: 128 * 1024 } as const

/** One number for each entry of a compacted pack. */
export const perEntry = array(u32, { min: 2, max: PACK_LIMITS.slots })

/** Readers get the new pack while it is `active` or `final`. Only `final` gives up the old ones. */
export const compactionState = oneOf('planned', 'active', 'final', 'undone')

export const compactionRow = /* @__PURE__ */ (() =>
  struct({
    subject: accountId,
    state: compactionState,
    /** `dealing` is the hash of the first dealing. The old packs stay at least until `dueMs`. */
    activation: optional(struct({ root: hash32, dealing: hash32, mac: hash32, dueMs: u64 })),
  }))()
export type CompactionRow = Infer<typeof compactionRow>

/** Slot `to[i]` of a compacted pack holds what the log has in slot `from[i]` of row `positions[i]`. */
export const originsRow = struct({ positions: perEntry, from: perEntry, to: perEntry })
export type OriginsRow = Infer<typeof originsRow>

/** The state key of an `originsRow`, for asking for its proof. A test compares it with the table. */
export const originsKey = (pack: Uint8Array): Uint8Array => concatBytes(Uint8Array.of(7, 41), pack)

/** The place in the log of each slot of a compacted pack. */
export function originsBySlot({
  positions,
  from,
  to,
}: OriginsRow): Map<number, { readonly position: number; readonly slot: number }> {
  return new Map(to.map((slot, i) => [slot, { position: positions[i]!, slot: from[i]! }]))
}

export const compactionEvent = struct({ pack: fixedBytes(32), state: compactionState })
