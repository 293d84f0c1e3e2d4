import assert from 'node:assert/strict'
import { ed25519, x25519 } from '@noble/curves/ed25519.js'
import * as fc from 'fast-check'
import t from 'tap'
import { fromSigningKey, fromSigningSeed, publicKeyOf } from '../../privacy/x25519-keys.ts'

t.test('the keys equal those of @noble/curves', async (t) => {
  const { toMontgomery, toMontgomerySecret } = ed25519.utils
  const property = fc.property(fc.uint8Array({ minLength: 32, maxLength: 32 }), (seed) => {
    const signingKey = ed25519.getPublicKey(seed)
    assert.deepEqual(publicKeyOf(seed), x25519.getPublicKey(seed))
    assert.deepEqual(fromSigningSeed(seed), toMontgomerySecret(seed))
    assert.deepEqual(fromSigningKey(signingKey), toMontgomery(signingKey))
  })
  const examples = [0, 255].map((byte) => [new Uint8Array(32).fill(byte)])
  await t.resolves(fc.assert(property, { seed: 1, numRuns: 50, examples }))
})

t.test('bytes that are the key of no seed have no X25519 form', async (t) => {
  for (const first of [0, 1, 2])
    t.equal(fromSigningKey(new Uint8Array(32).with(0, first)), undefined)
})
