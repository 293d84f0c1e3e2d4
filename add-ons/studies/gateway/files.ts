/** The files of a release as text, for stores and steps. */
import { decode, encode, type Schema } from '../../../primitives/codec.ts'
import { FILE_BYTES_MAX, fromBase64, toBase64 } from './stores.ts'

export const pack = <T>(schema: Schema<T>, value: T): string => toBase64(encode(schema, value))

export const unpack = <T>(schema: Schema<T>, text: string): T =>
  decode(schema, fromBase64(text), { maxBytes: FILE_BYTES_MAX })
