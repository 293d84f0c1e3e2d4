// The signed format of a batch, and proofs of single points.
import { createHash, createPublicKey, verify } from 'node:crypto'
import * as fc from 'fast-check'
import t from 'tap'
import {
  isBatchSigned,
  pointFault,
  provePoint,
  signBatch,
} from '../../add-ons/devices/client/batch.ts'
import { verifyPointProof } from '../../add-ons/devices/client/batch.ts'
import { createSigner } from '../../primitives/signature.ts'

const signer = createSigner(new Uint8Array(32).fill(7))
const to = { chain: 'ab'.repeat(32), member: 3 }
const sign = (points) => signBatch(signer, to, { measure: 'steps', source: 'Zoë’s watch', points })
const point = fc
  .tuple(
    fc.integer({ min: 0, max: 2 ** 41 }),
    fc.nat(1e6),
    fc.double({ min: -0, max: 2e6, noNaN: true }),
  )
  .map(([start, duration, value]) => [start, start + duration, value])
const points = fc.array(point, { minLength: 1, maxLength: 40 })
const RUNS = { seed: 26, numRuns: 40 }
const INVALID = { code: 'DEVICE_PROOF_INVALID' }

t.test('the signed bytes are those that docs/add-ons/devices.md states', async (t) => {
  const sha = (...parts) => createHash('sha256').update(Buffer.concat(parts)).digest()
  const prefix = (name) => Buffer.from([name.length + 9, ...Buffer.from(`stele/${name}/v1`)])
  const hex = (text) => Buffer.from(text, 'hex')
  const uint = (bytes, value) => hex(value.toString(16).padStart(2 * bytes, '0'))
  const rootOf = (leaves) => {
    if (leaves.length === 1) return sha(hex('00'), leaves[0])
    const split = 2 ** Math.ceil(Math.log2(leaves.length) - 1)
    return sha(hex('01'), rootOf(leaves.slice(0, split)), rootOf(leaves.slice(split)))
  }
  const x = Buffer.from(signer.publicKey).toString('base64url')
  const publicKey = createPublicKey({ format: 'jwk', key: { kty: 'OKP', crv: 'Ed25519', x } })
  const holds = (given) => {
    const { key, seed, source, measure, signature, points } = JSON.parse(
      JSON.stringify(sign(given)),
    )
    const salt = (index, ...more) => sha(prefix('device-salt'), hex(seed), uint(4, index), ...more)
    const leaves = points.map(([start, end, value], index) => {
      const double = Buffer.alloc(8)
      double.writeDoubleBE(value)
      return Buffer.concat([salt(index), uint(8, start), uint(8, end), double])
    })
    const head = [prefix('device-batch'), hex(to.chain), uint(4, to.member), hex(key)]
    const body = [uint(4, points.length), rootOf(leaves), salt(0xffffffff, Buffer.from(source))]
    const message = Buffer.concat([...head, ...body, Buffer.from(measure)])
    return verify(null, message, publicKey, hex(signature))
  }
  await t.resolves(fc.assert(fc.property(points, holds), RUNS))
})

t.test('any point is provable, and its proof holds no secret of the others', async (t) => {
  const holds = (given, pick) => {
    const batch = sign(given)
    const index = pick % given.length
    const text = JSON.stringify(provePoint(to, batch, index))
    const proven = JSON.stringify(verifyPointProof(JSON.parse(text)).point)
    return proven === JSON.stringify(given[index]) && !text.includes(batch.seed) && !/Zo/.test(text)
  }
  await t.resolves(fc.assert(fc.property(points, fc.nat(), holds), RUNS))
})

t.test('a change to any field of a proof or batch is noticed', async (t) => {
  const batch = sign([1, 2, 3, 4, 5].map((n) => [n, n + 1, n]))
  const proof = provePoint(to, batch, 2)
  const flip = (text) => `${text[0] === '0' ? '1' : '0'}${text.slice(1)}`
  const changed = { measure: 'distance', point: [3, 4, 30], path: proof.path.toReversed() }
  for (const [field, value] of Object.entries(proof)) {
    const other = changed[field] ?? (typeof value === 'number' ? value + 1 : flip(value))
    t.throws(() => verifyPointProof({ ...proof, [field]: other }), INVALID, field)
    t.throws(() => verifyPointProof({ ...proof, [field]: null }), INVALID, `no ${field}`)
  }
  t.throws(() => verifyPointProof(null), INVALID)
  t.ok(isBatchSigned(to, batch))
  t.notOk(isBatchSigned({ ...to, member: 4 }, batch))
  for (const change of [{ source: 'x' }, { points: batch.points.slice(1) }, { measure: 'energy' }])
    t.notOk(isBatchSigned(to, { ...batch, ...change }))
})

t.test('malformed, implausible and future points have a fault', async (t) => {
  const fault = (each) => pointFault('heart-rate', each, 1000)
  t.equal(fault([0, 301_000, 350]), undefined)
  t.match(fault([0, 301_001, 60]), 'future')
  t.match(fault([2, 1, 60]), 'ends before')
  t.match(fault([1, 1, 0]), 'from 10 to 350')
  for (const bad of [null, [1, 1], [1.5, 2, 60], [-1, 1, 60], [1, 1, '60'], [1, 1, 60, 1]])
    t.match(fault(bad), 'must be [start')
})
