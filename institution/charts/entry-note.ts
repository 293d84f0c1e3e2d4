/** What the importer keeps with each packed entry, to recognise it in a later export. */
import {
  decode,
  encode,
  fixedBytes,
  optional,
  struct,
  u32,
  u64,
  variant,
  type Infer,
} from '../../primitives/codec.ts'
import { errorCode } from '../../primitives/error.ts'

const noteSchema = struct({
  content: variant({
    /** The digest of the resource, as `nameResources` makes it. */
    digest: fixedBytes(32),
    /** The entry is a repacked copy of this format 1 version. */
    copyOf: u32,
  }),
  /** When the source system last changed the resource. */
  changedMs: optional(u64),
})
export type EntryNote = Infer<typeof noteSchema>

export const encodeNote = (note: EntryNote): Uint8Array => encode(noteSchema, note)

/** Undefined for a note that another program wrote. */
export function decodeNote(bytes: Uint8Array): EntryNote | undefined {
  try {
    return decode(noteSchema, bytes)
  } catch (error) {
    if (errorCode(error)?.startsWith('CODEC_') === true) return undefined
    throw error
  }
}
