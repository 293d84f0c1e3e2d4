import t from 'tap'
import { decode, encode, text } from '../../primitives/codec.ts'

t.test('no verdict on a text depends on the texts before it', async (t) => {
  const [word, any] = [text({ max: 8, pattern: /^[a-zä]*\d*$/ }), text({ max: 64 })]
  const sound = ['', 'ä', 'a', 'ab', ...Array.from({ length: 40 }, (_, i) => `ab${i}`)]
  const often = [...sound, ...sound.toReversed()].flatMap((each) => [each, each, 'ab'])
  t.same(often.map((each) => decode(word, encode(any, each))), often)
  for (const wrong of ['aB', 'aB', 'ab-', 'ab1234567']) t.throws(() => decode(word, encode(any, wrong)), { code: 'CODEC_VALUE_INVALID' })
  t.throws(() => decode(word, Uint8Array.of(0xd9, 2, 0x61, 0x62)), { code: 'CODEC_NOT_CANONICAL' }, 'a known word in a longer form')
  t.throws(() => decode(word, Uint8Array.of(0xa2, 0x61)), { code: 'CODEC_MALFORMED' }, 'a known word cut short')
})
