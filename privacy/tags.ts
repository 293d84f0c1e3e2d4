import { compareBytes, concatBytes, toHex, utf8Bytes } from '../primitives/bytes.ts'
import { invariant } from '../primitives/assert.ts'
import { TAG_BYTES, TAGS_PER_SECTION } from '../primitives/calls/labels.ts'
import { LABEL_KINDS } from '../primitives/calls/charts/pack-labels.ts'
import { SteleError } from '../primitives/error.ts'
import { hmacSha256 } from '../primitives/hmac.ts'
import { requireLength } from './web-crypto.ts'

/** Opaque tags: what a record is about, readable only with the tag key (DESIGN §5.12). */
export const TAG_LIMITS = {
  /** Length of a tag: HMAC-SHA256 cut to 128 bits, so that chance collisions stay out of reach. */
  tagBytes: TAG_BYTES,
  keyBytes: 32,
  /** A list of tags on the ledger is padded to a multiple of this, so that its length says little. */
  multipleOf: TAGS_PER_SECTION.step,
  /** Tags of one section at most. */
  max: TAGS_PER_SECTION.max,
} as const

/** What a tag speaks about. */
export const TAG_KINDS = LABEL_KINDS
export type TagKind = (typeof TAG_KINDS)[number]

/** What a tag stands for: for example kind `code`, system `http://loinc.org`, value `8302-2`. */
export interface TagMeaning { readonly kind: TagKind; readonly system: string; readonly value: string }

const ZERO = Uint8Array.of(0)

/**
 * HMAC-SHA256(tagKey, kind ‖ 0 ‖ system ‖ 0 ‖ value), its first 16 bytes; texts in UTF-8, byte for byte as given.
 * Equal meanings under one key have equal tags, under two keys nothing in common. `TAG_INPUT_INVALID` for a key that is
 * not 32 bytes, or a kind or system holding U+0000 (it separates) or ill-formed text (two texts would share one tag).
 */
export function tag(tagKey: Uint8Array, kind: TagKind, system: string, value: string): Uint8Array {
  requireLength('TAG_INPUT_INVALID', 'tagKey', tagKey, TAG_LIMITS.keyBytes)
  for (const [field, text] of [['kind', kind], ['system', system], ['value', value]] as const) {
    if (text.includes('\0') || !text.isWellFormed()) {
      throw new SteleError({ code: 'TAG_INPUT_INVALID', message: 'a part of a tag must be well-formed text without U+0000', details: { field } })
    }
  }
  const message = utf8Bytes(`${kind}\0${system}\0${value}`)
  return hmacSha256(tagKey, message).slice(0, TAG_LIMITS.tagBytes)
}

/**
 * The list as it goes on the ledger: duplicates removed, tags of `padding` (see `TagDictionary`) added up to the next multiple of 16 (never empty), in byte order.
 * A padding tag equals a real one with probability 2⁻¹²⁸, so it matches no consent.
 * `TAG_INPUT_INVALID` for more than 64 different tags or one of another length.
 */
export function padTags(tags: readonly Uint8Array[], padding: readonly Uint8Array[]): Uint8Array[] {
  const unique = new Map<string, Uint8Array>()
  for (const item of tags) {
    requireLength('TAG_INPUT_INVALID', 'tag', item, TAG_LIMITS.tagBytes)
    unique.set(toHex(item), item)
  }
  if (unique.size > TAG_LIMITS.max) throw new SteleError({ code: 'TAG_INPUT_INVALID', message: 'a section has too many tags', details: { field: 'tags', count: unique.size, max: TAG_LIMITS.max } })
  const wanted = Math.max(1, Math.ceil(unique.size / TAG_LIMITS.multipleOf)) * TAG_LIMITS.multipleOf
  for (const item of padding) if (unique.size < wanted) unique.set(toHex(item), item)
  invariant(unique.size === wanted, 'there is padding for any list')
  return [...unique.values()].sort(compareBytes)
}

/** What the holders of a tag key can say about tags: from the meanings they know, never from the tag alone. */
export interface TagDictionary {
  /** The tag of `meaning`, which the dictionary knows from then on. */
  add(meaning: TagMeaning): Uint8Array
  /** The tag of `meaning`, which the dictionary does not remember. */
  tagOf(meaning: TagMeaning): Uint8Array
  /** Undefined for padding and for meanings never added. */
  meaningOf(tag: Uint8Array): TagMeaning | undefined
  /** Tags that mean nothing, the same for all sections and versions of one record: if each list had its own, the tags that two of them share would be the real ones. */
  padding(record: Uint8Array): readonly Uint8Array[]
  /** In the order they were added; with the tag key this rebuilds the dictionary. */
  meanings(): readonly TagMeaning[]
}

/** A dictionary over one tag key. Keep it where the key is kept: both are erased together. */
export function createTagDictionary(tagKey: Uint8Array, meanings: Iterable<TagMeaning> = []): TagDictionary {
  const known = new Map<string, TagMeaning>()
  const add = (meaning: TagMeaning): Uint8Array => {
    const bytes = tag(tagKey, meaning.kind, meaning.system, meaning.value)
    known.set(toHex(bytes), { kind: meaning.kind, system: meaning.system, value: meaning.value })
    return bytes
  }
  for (const meaning of meanings) add(meaning)
  return {
    add,
    tagOf: ({ kind, system, value }) => tag(tagKey, kind, system, value),
    meaningOf: (bytes) => known.get(toHex(bytes)),
    // No kind of tag is called so: padding is never the tag of a meaning.
    padding: (record) => Array.from({ length: TAG_LIMITS.multipleOf }, (_, i) => hmacSha256(tagKey, concatBytes(utf8Bytes('padding'), ZERO, record, Uint8Array.of(i))).slice(0, TAG_LIMITS.tagBytes)),
    meanings: () => [...known.values()],
  }
}
