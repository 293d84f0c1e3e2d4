/** A pack's entry keys and notes. The custodian stores the entries in the same encoding. */
import { PACK_LIMITS } from '../../primitives/calls/pack-labels.ts'
import { array, bytes, fixedBytes, struct, u32 } from '../../primitives/codec.ts'
import type { Infer } from '../../primitives/codec.ts'
import { PACK_BYTES } from '../../privacy/packs/pack-format.ts'

const note = bytes({ max: PACK_BYTES.noteMax })
export const entryKeys = array(struct({ slot: u32, key: fixedBytes(32), note }), {
  max: PACK_LIMITS.slots,
})

export const packKeysSchema = struct({
  subject: fixedBytes(32),
  pack: fixedBytes(32),
  entries: entryKeys,
})

/** The importer's notes on the entries of one pack, without their keys. */
export const packNotesSchema = array(struct({ slot: u32, note }), { max: PACK_LIMITS.slots })
export type PackNotes = Infer<typeof packNotesSchema>
