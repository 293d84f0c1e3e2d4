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
import { concatBytes, equalBytes, toHex, utf8Bytes } from '../../primitives/bytes.ts'
import { errorCode } from '../../primitives/error.ts'
import type { TagDictionary } from '../../privacy/tags.ts'
import { secretOf } from './record-lookup.ts'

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

/** Decodes a note, or returns undefined if another program wrote it. */
export function decodeNote(bytes: Uint8Array): EntryNote | undefined {
  try {
    return decode(noteSchema, bytes)
  } catch (error) {
    if (errorCode(error)?.startsWith('CODEC_') === true) return undefined
    throw error
  }
}

const KEYED_PREFIX = utf8Bytes('stele/keyed/v1\0\0')

/**
 * Returns the digest for a version that is stored without the names of other records. Its readers
 * see the note, and could try names against a plain digest. A keyed digest stays as it is.
 */
export function keyedDigest(tags: TagDictionary, digest: Uint8Array): Uint8Array {
  if (equalBytes(digest.subarray(0, KEYED_PREFIX.length), KEYED_PREFIX)) return digest
  return concatBytes(KEYED_PREFIX, tags.tagOf(secretOf('content', [toHex(digest)])))
}
