// Random bytes that are drawn ahead are handed out once.
import t from 'tap'
import { drawRandomBytes } from '../../host/random-bytes.ts'
import { toHex } from '../../primitives/bytes.ts'

t.test('no draw repeats, overlaps or shares memory with another', async (t) => {
  const lengths = Array.from({ length: 600 }, (_, at) => (at * 37) % 300)
  const draws = lengths.map((length) => drawRandomBytes(length))
  t.same(
    draws.map(({ buffer }) => buffer.byteLength),
    lengths,
  )
  const all = Buffer.concat(draws)
  const windows = Array.from({ length: all.length - 10 }, (_, at) =>
    toHex(all.subarray(at, at + 10)),
  )
  t.equal(new Set(windows).size, windows.length)
})
