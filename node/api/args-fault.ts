/**
 * Tells a sender which argument of a call is wrong. It is advice beside the receipt, whose code
 * stays `ARGS_INVALID`. It walks the bytes, because a decoded value no longer shows the usual
 * mistakes of a MessagePack library: short integers, and fields out of order.
 */
import { callSchema } from '../../primitives/calls/index.ts'
import { MISS, readAscii, readCount, readNil } from '../../primitives/codec/codec-read.ts'
import * as codec from '../../primitives/codec.ts'
import type { Cursor, Fault, Schema, SchemaShape } from '../../primitives/codec.ts'
import { SteleError } from '../../primitives/error.ts'
import type { Transaction } from '../../primitives/transaction.ts'

type Shape<K> = Extract<SchemaShape, { kind: K }>

const ROOT = 'args'
/** Any other unknown key may be the sender's data, and is not repeated. */
const FIELD_NAME = /^[a-z][A-Za-z_]{0,31}$/

/** Undefined if the arguments fit, or if there is no such call. */
export function findArgsFault({
  contract,
  call,
  args,
}: Pick<Transaction['body'], 'contract' | 'call' | 'args'>): Fault | undefined {
  const schema = callSchema(contract, call)
  if (schema === undefined) return undefined
  try {
    codec.decode(schema, args, { share: true })
    return undefined
  } catch (error) {
    if (!(error instanceof SteleError) || !error.code.startsWith('CODEC_')) throw error
    const cursor = { bytes: args, at: 0, shared: args.buffer }
    const fault = checkValue(schema.shape, cursor, ROOT)
    if (fault !== undefined) return fault
    if (cursor.at < args.length) return { path: ROOT, rule: 'must have no bytes after the map' }
    // Only the codec knows the rules that a shape does not show, such as a text's pattern.
    const { path, rule = 'must be canonical MessagePack, with text in UTF-8' } = error.details
    return { path: typeof path === 'string' ? `${ROOT}.${path}` : ROOT, rule: String(rule) }
  }
}

function checkValue(shape: SchemaShape, cursor: Cursor, path: string): Fault | undefined {
  const expect = (schema: Schema<unknown>, what: string): Fault | undefined =>
    schema.read(cursor) === MISS ? { path, rule: `must be ${what}` } : undefined
  switch (shape.kind) {
    case 'struct':
      return checkMap(Object.keys(shape.fields), cursor, path, (name) =>
        checkValue(shape.fields[name]!, cursor, `${path}.${name}`),
      )
    case 'variant':
      return checkVariant(shape, cursor, path)
    case 'array':
      return checkArray(shape, cursor, path)
    case 'optional':
      return readNil(cursor) ? undefined : checkValue(shape.of, cursor, path)
    case 'text':
      return skipText(cursor) ? undefined : { path, rule: 'must be a string in its shortest form' }
    case 'oneOf':
      return expect(codec.oneOf(...shape.values), `one of the strings ${shape.values.join(', ')}`)
    case 'fixedBytes':
      return expect(codec.fixedBytes(shape.length), `${shape.length} bytes, as the shortest bin`)
    case 'bytes':
      return expect(codec.bytes(shape), `at most ${shape.max} bytes, as the shortest bin`)
    case 'boolean':
      return expect(codec.boolean, 'true or false')
    case 'u32':
      return expect(codec.u32, 'an integer from 0 to 4294967295 in its shortest form')
    case 'u64':
      return expect(codec.u64, 'a u64 in nine bytes, of which the first is d3, or cf from 2^63 on')
    case 'i64':
      return expect(codec.i64, 'an i64 in nine bytes, of which the first is d3')
  }
}

function checkMap(
  names: readonly string[],
  cursor: Cursor,
  path: string,
  checkField: (name: string) => Fault | undefined,
): Fault | undefined {
  const fields = names.length === 0 ? 'no fields' : `the fields ${names.join(', ')}, in this order`
  const wrongMap = { path, rule: `must be a map in its shortest form with ${fields}` }
  const wrongField = (name: string, what: string): Fault => ({
    path: `${path}.${name}`,
    rule: `${what}; the map must have ${fields}`,
  })
  const count = readCount(cursor, 0x80, 0xde)
  if (count < 0) return wrongMap
  for (let i = 0; i < count; i++) {
    const name = readAscii(cursor)
    if (name === MISS) return wrongMap
    const position = names.indexOf(name)
    if (position < 0) return FIELD_NAME.test(name) ? wrongField(name, 'is unknown') : wrongMap
    if (position < i) return wrongField(name, 'is repeated')
    if (position > i) return wrongField(names[i]!, 'is missing or out of order')
    const fault = checkField(name)
    if (fault !== undefined) return fault
  }
  return count < names.length ? wrongField(names[count]!, 'is missing') : undefined
}

function checkVariant(
  { options }: Shape<'variant'>,
  cursor: Cursor,
  path: string,
): Fault | undefined {
  let chosen: SchemaShape | undefined
  return checkMap(['kind', 'value'], cursor, path, (name) => {
    if (name === 'value') return checkValue(chosen!, cursor, `${path}.value`)
    const kind = readAscii(cursor)
    if (kind === MISS || !Object.hasOwn(options, kind))
      return {
        path: `${path}.kind`,
        rule: `must be one of the strings ${Object.keys(options).join(', ')}`,
      }
    chosen = options[kind]
    return undefined
  })
}

function checkArray(
  { of, min, max }: Shape<'array'>,
  cursor: Cursor,
  path: string,
): Fault | undefined {
  const count = readCount(cursor, 0x90, 0xdc)
  if (count < min || count > max)
    return { path, rule: `must be an array of ${min} to ${max} items in its shortest form` }
  for (let i = 0; i < count; i++) {
    const fault = checkValue(of, cursor, `${path}[${i}]`)
    if (fault !== undefined) return fault
  }
  return undefined
}

/** Moves past a fixstr, str 8 or str 16. Arguments are too short for a str 32. */
function skipText(cursor: Cursor): boolean {
  const [head = 0, first = 0, second = 0] = cursor.bytes.subarray(cursor.at)
  if (head >= 0xa0 && head < 0xc0) cursor.at += 1 + head - 0xa0
  else if (head === 0xd9 && first >= 32) cursor.at += 2 + first
  else if (head === 0xda && first > 0) cursor.at += 3 + first * 256 + second
  else return false
  return cursor.at <= cursor.bytes.length
}
