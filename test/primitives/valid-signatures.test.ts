import t from 'tap'
import { utf8Bytes } from '../../primitives/bytes.ts'
import { createSigner, verify } from '../../primitives/platform/signature-browser.ts'
import { rememberingValid } from '../../primitives/platform/valid-signatures.ts'

t.test('a remembered signature holds for no other key, message or signature', async (t) => {
  const { publicKey, sign } = createSigner(new Uint8Array(32).fill(7))
  const message = utf8Bytes('message')
  const parts = [publicKey, message, sign(message)]
  for (const part of parts) {
    t.ok(verify(...parts))
    part[0] ^= 1
    t.strictSame([verify(...parts), verify(...parts)], [false, false])
    part[0] ^= 1
  }
})

t.test('a valid signature is checked once, until many others have come', async (t) => {
  let checks = 0
  const remembering = rememberingValid(() => ++checks > 0)
  const check = (n) => remembering(new Uint8Array(32), utf8Bytes(`${n}`), new Uint8Array(64))
  t.strictSame([check(0), check(0), checks], [true, true, 1])
  for (let n = 1; n < 1000; n++) check(n)
  check(0)
  t.equal(checks, 1001)
})
