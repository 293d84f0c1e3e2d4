import { once } from 'node:events'
import t from 'tap'
import { VerifierPool } from '../../../node/signatures/verifier.ts'
import type { SignatureItem } from '../../../primitives/signature.ts'
import { signerOf } from '../../helpers/contract-world.ts'

const signer = signerOf('operator')
/** Signatures over messages of their own; every seventh is of another message. */
const items = (count: number): SignatureItem[] => Array.from({ length: count }, (_, i) => {
  const message = new Uint8Array(8)
  new DataView(message.buffer).setUint32(0, i)
  return { publicKey: signer.publicKey, message, signature: signer.sign(i % 7 === 6 ? new Uint8Array(8).fill(9) : message) }
})

t.test('a block is checked before what waits at the door, however much that is, and every verdict is right', async (t) => {
  const pool = new VerifierPool()
  t.teardown(() => pool.stop())
  const ended: string[] = []
  const flood = items(3000)
  const door = Promise.all(flood.map((item, i) => pool.verifyUnseen([item], true).then(([valid]) => {
    if (i === flood.length - 1) ended.push('door')
    return valid
  })))
  await new Promise((resolve) => setImmediate(resolve))
  const block = await pool.verifyUnseen(items(300)).finally(() => ended.push('block'))
  t.same(ended, ['block'])
  const expected = (count: number): boolean[] => Array.from({ length: count }, (_, i) => i % 7 !== 6)
  t.same(block, expected(300))
  t.same(await door, expected(3000))
})

t.test('what waits when it stops is refused', async (t) => {
  const pool = new VerifierPool()
  const waiting = pool.verifyUnseen(items(2000), true)
  await new Promise((resolve) => setImmediate(resolve))
  const refused = [waiting, pool.verifyUnseen(items(1))].map((asked) => t.rejects(asked, { code: 'NODE_STOPPING' }))
  await pool.stop()
  await Promise.all(refused)
})

t.test('the death of a thread is reported, and no call waits for it', async (t) => {
  const failures = []
  const pool = new VerifierPool(undefined, (error) => failures.push(error.code))
  const refused = t.rejects(pool.verifyUnseen(items(7)), { code: 'VERIFIER_FAILED' })
  const [worker] = await once(process, 'worker')
  await Promise.all([worker.terminate(), refused])
  t.same(await pool.verifyUnseen(items(3)), [true, true, true])
  await pool.stop()
  t.same(failures, ['VERIFIER_FAILED'], 'a stop is no failure')
})
