// Goal: bytes of a stranger cost their length, not what the library behind the codec would build of them; and nothing that the format has is refused that was not refused before.
import * as fc from 'fast-check'
import { Packr, Unpackr } from 'msgpackr'
import t from 'tap'
import { isPlain } from '../../primitives/codec/codec-heads.ts'
import { array, bytes as byteString, decode, encode, struct, text, u32 } from '../../primitives/codec.ts'
import { concatBytes, equalBytes, fromHex, u32Bytes, utf8Bytes } from '../../primitives/bytes.ts'

const packr = new Packr({ useRecords: false, variableMapSize: true, mapsAsObjects: true, moreTypes: false, structuredClone: false, useToJSON: false, copyBuffers: true, int64AsType: 'bigint' })
const schema = struct({ a: u32 })

t.test('nothing is built of extension types, nor of what more bytes follow', async (t) => {
  const pattern = utf8Bytes('\\p{RGI_Emoji}'.repeat(4_000))
  const regExp = concatBytes(fromHex('d4780092da'), u32Bytes(pattern.length).subarray(2), pattern, fromHex('a176'))
  const integer = concatBytes(fromHex('c9'), u32Bytes(1_000_000), fromHex('42'), new Uint8Array(1_000_000).fill(0x7f), fromHex('00'))
  const raw = concatBytes(fromHex('c6'), u32Bytes(1_000_000), new Uint8Array(1_000_001))
  const unpacked = t.capture(Unpackr.prototype, 'unpack', Unpackr.prototype.unpack)
  for (const [what, input] of Object.entries({ regExp, integer, raw, deep: new Uint8Array(1_000_000).fill(0x91) })) {
    t.throws(() => decode(schema, input), { code: 'CODEC_MALFORMED', message: 'the bytes are not msgpack' }, what)
    t.equal(unpacked().length, 0, `${what} does not reach the library, which takes seconds for it`)
  }
  t.throws(() => decode(schema, fromHex('01')), { code: 'CODEC_VALUE_INVALID' })
  t.equal(unpacked().length, 1, 'plain bytes that do not fit the schema reach it')
})

t.test('every extension type and the reserved head are refused, wherever they stand', async (t) => {
  for (const hex of ['c1', 'c70142ff', 'c8000142ff', 'c90000000142ff', 'd442ff', 'd542ffff', 'd642ffffffff', 'd742ffffffffffffffff', `d842${'ff'.repeat(16)}`]) {
    for (const [before, after] of [['', ''], ['91', ''], ['81a161', ''], ['81', '01'], ['92a161', '']]) t.notOk(isPlain(fromHex(`${before}${hex}${after}`)), `${before} ${hex}`)
  }
})

t.test('a whole value is plain; a byte less or more is not', async (t) => {
  const texts = fc.oneof(fc.string({ unit: 'grapheme', maxLength: 40 }), fc.constantFrom('x'.repeat(31), 'x'.repeat(32), 'é'.repeat(200), 'x'.repeat(70_000)))
  const leaves = fc.oneof(fc.boolean(), fc.constant(null), fc.integer(), fc.double(), fc.bigInt({ min: -(2n ** 63n), max: 2n ** 64n - 1n }), texts, fc.constantFrom(0, 255, 256, 65_536).map((length) => new Uint8Array(length)))
  const { value } = fc.letrec<{ value: unknown }>((tie) => ({ value: fc.oneof({ maxDepth: 5 }, leaves, fc.array(tie('value'), { maxLength: 20 }), fc.dictionary(texts, tie('value'), { maxKeys: 20 })) }))
  await fc.assert(fc.property(value, fc.double({ min: 0, max: 1, maxExcluded: true, noNaN: true }), (sent, part) => {
    const bytes = new Uint8Array(packr.pack(sent))
    return isPlain(bytes) && !isPlain(bytes.subarray(0, Math.floor(bytes.length * part))) && !isPlain(concatBytes(bytes, Uint8Array.of(0)))
  }), { numRuns: 500, seed: 20261221 })
  t.ok(isPlain(new Uint8Array(packr.pack(Array.from({ length: 70_000 }, (_, i) => i)))), 'a list with a wide count')
})

t.test('of bytes without extension types, only those are refused that the library refuses too', async (t) => {
  const heads = fc.constantFrom(0x00, 0x01, 0x80, 0x81, 0x82, 0x90, 0x91, 0x93, 0xa0, 0xa1, 0xa3, 0xc0, 0xc2, 0xc4, 0xc5, 0xc6, 0xca, 0xcb, 0xcc, 0xcd, 0xce, 0xcf, 0xd0, 0xd1, 0xd2, 0xd3, 0xd9, 0xda, 0xdb, 0xdc, 0xdd, 0xde, 0xdf, 0xe0, 0xff)
  let plain = 0
  await fc.assert(fc.property(fc.array(heads, { minLength: 1, maxLength: 16 }), (list) => {
    const bytes = Uint8Array.from(list)
    if (isPlain(bytes)) return ++plain > 0
    try {
      packr.unpack(bytes)
      return false
    } catch {
      return true
    }
  }), { numRuns: 20_000, seed: 20261221 })
  t.ok(plain > 500, `${plain} were whole values`)
})

t.test('what the fast way leaves is read as before', async (t) => {
  const long = struct({ note: text({ max: 70_000 }), raw: byteString({ max: 70_000 }), list: array(u32, { max: 70_000 }) })
  for (const note of ['é', 'x'.repeat(300), '𝄞'.repeat(30_000)]) {
    const value = { note, raw: new Uint8Array(66_000), list: Array.from({ length: 66_000 }, (_, i) => i) }
    const canonical = encode(long, value)
    t.ok(equalBytes(encode(long, decode(long, canonical)), canonical))
  }
})
