// The native and the browser cipher give the same bytes, and refuse the same damage.
import { deepStrictEqual, throws } from 'node:assert'
import * as fc from 'fast-check'
import t from 'tap'
import * as browser from '../../primitives/platform/cipher-browser.ts'
import * as native from '../../primitives/platform/cipher-native.ts'

const key = fc.uint8Array({ minLength: 32, maxLength: 32 })
const message = fc.uint8Array({ maxLength: 300, size: 'max' })
const holds = (t, property) => t.resolves(fc.assert(property, { seed: 1 }))

t.test('each opens what the other encrypts, also as a view into a larger buffer', async (t) => {
  const agree = (key, plaintext) => {
    const ciphertext = native.encryptOnce(key, plaintext)
    deepStrictEqual(ciphertext, browser.encryptOnce(key, plaintext))
    const view = Uint8Array.of(0, ...ciphertext, 0).subarray(1, -1)
    for (const { decryptOnce } of [native, browser])
      deepStrictEqual(decryptOnce(key, view), plaintext)
  }
  await holds(t, fc.property(key, message, agree))
  t.doesNotThrow(() => agree(new Uint8Array(32), new Uint8Array(0)))
})

t.test('a changed or shortened ciphertext is refused', async (t) => {
  await holds(
    t,
    fc.property(key, message, fc.nat(), (key, plaintext, position) => {
      const ciphertext = native.encryptOnce(key, plaintext)
      const at = position % ciphertext.length
      for (const { decryptOnce } of [native, browser]) {
        throws(() => decryptOnce(key, ciphertext.with(at, ciphertext[at] ^ 1)))
        throws(() => decryptOnce(key, ciphertext.subarray(0, at)))
      }
    }),
  )
})
