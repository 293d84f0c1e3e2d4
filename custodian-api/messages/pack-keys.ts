/** A pack's entry keys and notes. The custodian stores the entries in the same encoding. */
import type { PackKeys } from '../../client/packs/deal-keys.ts'
import { isInline, type EntryInput } from '../../client/packs/plan-packs.ts'
import { PACK_LIMITS } from '../../primitives/calls/charts/pack-labels.ts'
import { array, bytes, fixedBytes, optional, struct, u32 } from '../../primitives/codec.ts'
import type { Infer } from '../../primitives/codec.ts'
import { PACK_BYTES } from '../../privacy/packs/pack-format.ts'

const note = bytes({ max: PACK_BYTES.noteMax })
const entryKey = { slot: u32, key: fixedBytes(32), note }
export const entryKeys = array(struct(entryKey), { max: PACK_LIMITS.slots })

export const packKeysSchema = struct({
  subject: fixedBytes(32),
  pack: fixedBytes(32),
  entries: entryKeys,
})

const plaintext = struct({
  descriptor: bytes({ max: PACK_BYTES.descriptorMax }),
  content: bytes({ max: PACK_BYTES.inlineMax }),
})
export type Plaintext = Infer<typeof plaintext>

/** The keys with what they open, for the search index. Files and internal entries come without. */
export const openPack = struct({
  subject: fixedBytes(32),
  pack: fixedBytes(32),
  entries: array(struct({ ...entryKey, plain: optional(plaintext) }), { max: PACK_LIMITS.slots }),
})
export type OpenPack = Infer<typeof openPack>

/** `inputs` run parallel to the keys. */
export function openPackOf(keys: PackKeys, inputs: readonly EntryInput[]): OpenPack {
  const entries = keys.entries.map((entry, at) => {
    const { descriptor, content, internal } = inputs[at]!
    return { ...entry, plain: isInline(content) && !internal ? { descriptor, content } : null }
  })
  return { subject: keys.subject, pack: keys.pack, entries }
}

/** The importer's notes on the entries of one pack, without their keys. */
export const packNotesSchema = array(struct({ slot: u32, note }), { max: PACK_LIMITS.slots })
export type PackNotes = Infer<typeof packNotesSchema>
