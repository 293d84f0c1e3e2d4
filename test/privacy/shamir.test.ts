import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import * as library from 'shamir-secret-sharing'
import t from 'tap'
import { systemRandom } from '../../host/system.ts'
import { combine, split } from '../../privacy/packs/shamir.ts'

t.test(
  'shares are interchangeable with those of the library that released clients use',
  async () => {
    const secrets = fc.uint8Array({ minLength: 32, maxLength: 32 })
    const property = fc.property(
      secrets,
      fc.integer({ min: 2, max: 43 }),
      fc.nat(21),
      async (secret, threshold, spare) => {
        const ours = split(secret, threshold + spare, threshold, systemRandom).slice(spare)
        assert.deepEqual(
          await library.combine(ours.map(({ x, shares }) => Uint8Array.of(...shares, x))),
          secret,
        )
        assert.notDeepEqual(combine(ours.slice(1)), secret)
        const theirs = (await library.split(secret, threshold + spare, threshold)).slice(spare)
        assert.deepEqual(
          combine(theirs.map((each) => ({ x: each[32], shares: each.subarray(0, 32) }))),
          secret,
        )
      },
    )
    await fc.assert(property, { seed: 1, numRuns: 50 })
  },
)

t.test('two shares of three take every pair of values, so they tell nothing', async (t) => {
  const length = 256 * 256
  const draws = [0, 8].map((shift) => Uint8Array.from({ length }, (_, i) => i >> shift))
  const points = split(new Uint8Array(length).fill(42), 4, 3, { bytes: () => draws.pop() })
  for (const [at, a] of points.entries())
    for (const b of points.slice(at + 1))
      t.equal(new Set(Array.from(a.shares, (byte, i) => 256 * byte + b.shares[i])).size, length)
})

t.test('impossible thresholds and mismatched shares are refused', async (t) => {
  const secret = systemRandom.bytes(32)
  for (const [count, threshold] of [
    [2, 3],
    [2, 0],
    [256, 2],
  ])
    t.throws(() => split(secret, count, threshold, systemRandom), RangeError)
  const [only] = split(secret, 1, 1, systemRandom)
  t.same([...combine([only])], [...secret])
  for (const points of [[], [only, only], [only, { x: 2, shares: new Uint8Array(4) }]])
    t.throws(() => combine(points), RangeError)
})
