// The time of a waiting message is never later than its arrival, and at most half a minute earlier
// than the look before that.
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import t from 'tap'
import { QueueTimes } from '../../../node/records/queue-times.ts'
import { silentLogger } from '../../../primitives/ports.ts'

const step = fc.record({
  afterMs: fc.integer({ min: 1, max: 60_000 }),
  arriving: fc.nat(3),
  /** Places in the queue, since each patient's messages are applied apart from the others'. */
  finished: fc.array(fc.nat(), { maxLength: 3 }),
})

t.test('for any run of arrivals and finishes', async (t) => {
  const property = fc.property(fc.array(step, { size: 'medium' }), (steps) => {
    const times = new QueueTimes('unused', silentLogger)
    /** For each waiting number: the time of the last look before it came. */
    const lookedMs = new Map()
    let nowMs = 100_000
    let next = 1n
    times.note(new Map(), nowMs)
    for (const { afterMs, arriving, finished } of steps) {
      for (let count = 0; count < arriving; count++) lookedMs.set(next++, nowMs)
      for (const place of finished) lookedMs.delete([...lookedMs.keys()][place % lookedMs.size])
      nowMs += afterMs
      const arrivals = times.note(new Map([[1, [...lookedMs.keys()]]]), nowMs).get(1) ?? []
      const listed = arrivals.flatMap(({ numbers }) => numbers)
      assert.deepEqual(listed, [...lookedMs.keys()])
      for (const { sinceMs, numbers } of arrivals) {
        for (const number of numbers) {
          const earlyMs = lookedMs.get(number) - Number(sinceMs)
          assert.ok(earlyMs >= 0 && earlyMs < 30_000, `${earlyMs} ms early`)
        }
      }
    }
  })
  await t.resolves(fc.assert(property, { seed: 1 }))
})
