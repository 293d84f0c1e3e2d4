/** A field that a released format gains without a change to the bytes of the values that lack it. */
import { MISS } from './codec-read.ts'
import type { Schema } from './codec-types.ts'

/** A struct that follows `full` if it has the field `name`, and `plain` otherwise. */
export function withOptionalField<P, F extends P>(
  name: string,
  plain: Schema<P>,
  full: Schema<F>,
): Schema<P> {
  const schemaOf = (value: unknown): Schema<P> =>
    typeof value === 'object' && value !== null && Object.hasOwn(value, name) ? full : plain
  return {
    shape: full.shape,
    check: (value) => schemaOf(value).check(value),
    toWire: (value) => schemaOf(value).toWire(value),
    write: (sink, value) => schemaOf(value).write(sink, value),
    toJson: (value) => schemaOf(value).toJson(value),
    fromJson: (json) => schemaOf(json).fromJson(json),
    read: (cursor) => {
      const start = cursor.at
      const value = plain.read(cursor)
      if (value !== MISS) return value
      cursor.at = start
      return full.read(cursor)
    },
  }
}
