/** The one key of a chart that outlasts its erasure (docs/reference/spec/packs.md#tombstones). */
import type { TagDictionary } from './tags.ts'

export const FINGERPRINT_KEY_BYTES = 14

/** The key of one chart's fingerprints. It gives away nothing about the tag key. */
export const fingerprintKeyOf = ({ tagOf }: Pick<TagDictionary, 'tagOf'>): Uint8Array =>
  tagOf({ kind: 'source', system: 'urn:stele:fingerprint', value: 'key' }).slice(
    0,
    FINGERPRINT_KEY_BYTES,
  )
