// Adds a member to a stored map without changing the bytes of the maps that lack it.
import { MISS } from '../../primitives/codec/codec-read.ts'
import { struct } from '../../primitives/codec.ts'
import type { Infer, Schema } from '../../primitives/codec.ts'

type Fields = Parameters<typeof struct>[0]
type Extended<F extends Fields, K extends string, V> = {
  [Name in keyof F]: Infer<F[Name]>
} & Partial<Record<K, V>>

/**
 * A map of `fields` that may also have the member `name`. The codec's `optional` would write a
 * null, and that would change the hash of every definition and document already on a ledger.
 */
export function withMember<F extends Fields, K extends string, V>(
  fields: F,
  name: K,
  member: Schema<V>,
): Schema<Extended<F, K, V>> {
  const plain = struct(fields) as Schema<Extended<F, K, V>>
  const extended = struct({ ...fields, [name]: member }) as Schema<Extended<F, K, V>>
  const schemaOf = (value: unknown): Schema<Extended<F, K, V>> =>
    typeof value === 'object' && value !== null && name in value ? extended : plain
  return {
    shape: extended.shape,
    check: (value) => schemaOf(value).check(value),
    toWire: (value) => schemaOf(value).toWire(value),
    write: (sink, value) => schemaOf(value).write(sink, value),
    toJson: (value) => schemaOf(value).toJson(value),
    fromJson: (json) => schemaOf(json).fromJson(json),
    read(cursor) {
      const start = cursor.at
      const value = plain.read(cursor)
      if (value !== MISS) return value
      cursor.at = start
      return extended.read(cursor)
    },
  }
}
