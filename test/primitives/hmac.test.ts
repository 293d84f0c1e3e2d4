import { createHmac, hkdfSync } from 'node:crypto'
import * as fc from 'fast-check'
import t from 'tap'
import { hkdfSha256, hmacSha256 } from '../../primitives/hmac.ts'

t.test("hmacSha256 equals Node's HMAC", async (t) => {
  const bytes = (maxLength) => fc.uint8Array({ maxLength, size: 'max' })
  const property = fc.property(bytes(64), bytes(100), bytes(5000), (key, a, b) =>
    createHmac('sha256', key)
      .update(a)
      .update(b)
      .digest()
      .equals(hmacSha256(key, a, b)),
  )
  await t.resolves(fc.assert(property, { seed: 1, numRuns: 100 }))
})

t.test('hkdfSha256 refuses a secret that is not bytes', async (t) => {
  t.throws(() => hkdfSha256('a'.repeat(32), new Uint8Array(32), 'use'), /the secret is bytes/)
})

t.test("hkdfSha256 equals Node's HKDF", async (t) => {
  const bytes = fc.uint8Array({ maxLength: 64, size: 'max' })
  const property = fc.property(
    bytes,
    bytes,
    fc.string({ unit: 'grapheme' }),
    (secret, salt, info) =>
      Buffer.from(hkdfSync('sha256', secret, salt, info, 32)).equals(
        hkdfSha256(secret, salt, info),
      ),
  )
  await t.resolves(fc.assert(property, { seed: 1, numRuns: 100 }))
})
