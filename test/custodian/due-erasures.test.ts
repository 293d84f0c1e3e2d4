// When a custodian completes the erasures that wait.
import t from 'tap'
import { batchStartMs } from '../../custodian/erasure/due-erasures.ts'
import { HOUR_MS } from '../../primitives/time.ts'

const held = (ms) => ({ dueMs: BigInt(ms), quiet: true, state: 'waiting' })
const other = (ms, state = 'waiting') => ({ dueMs: BigInt(ms), quiet: false, state })

t.test('erasures of held messages gather, and delay no other', async (t) => {
  t.equal(batchStartMs([other(5), held(9)]), 5)
  t.equal(batchStartMs([held(5), held(9)]), 5 + HOUR_MS)
  t.equal(batchStartMs([held(5), other(9), held(12)]), 9)
  t.equal(batchStartMs([held(5), other(2 * HOUR_MS)]), 5 + HOUR_MS)
  t.equal(batchStartMs([other(1, 'final'), held(5)]), 5 + HOUR_MS)
  const full = Array.from({ length: 32 }, (_, at) => held(at))
  t.equal(batchStartMs(full), 31, 'another erasure may lie beyond a full batch')
})
