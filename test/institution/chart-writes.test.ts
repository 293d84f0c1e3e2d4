// The retry loop of all writes ends, and repeats only what its caller can work out again.
import { equal, rejects } from 'node:assert/strict'
import * as fc from 'fast-check'
import t from 'tap'
import { Outdated, Overtaken, untilStored } from '../../institution/writes/chart-writes.ts'

/** Each attempt takes ten seconds, and throws. */
function failing(errorOf: (attempt: number) => Error, kind?: typeof Overtaken) {
  const made = { attempts: 0 }
  const client = { nowMs: () => made.attempts * 10_000 }
  return { made, done: untilStored(client, () => Promise.reject(errorOf(made.attempts++)), kind) }
}

t.test('a writer gives up a minute after its chart last grew', async () => {
  const cause = new Error('the holders are away')
  const holds = fc.property(fc.nat(40), async (rowsMax) => {
    const { made, done } = failing((attempt) =>
      Object.assign(new Outdated('', { cause }), { rows: Math.min(attempt, rowsMax) }),
    )
    await rejects(done, cause)
    equal(made.attempts, rowsMax + 6)
  })
  await fc.assert(holds, { seed: 5 })
})

t.test('a write that is always overtaken ends with an error that allows a resend', async (t) => {
  const { made, done } = failing(() => new Overtaken())
  await t.rejects(done, { code: 'IMPORT_UPDATE_PENDING', retryable: true })
  t.equal(made.attempts, 16)
})

t.test('a changed record is left to whoever checked it', async (t) => {
  const { made, done } = failing(() => new Overtaken(), Outdated)
  await rejects(done, Overtaken)
  t.equal(made.attempts, 1)
})

t.test('a slow batch that is overtaken once gets another attempt', async (t) => {
  let attempts = 0
  const attempt = () => (++attempts === 1 ? Promise.reject(new Outdated()) : Promise.resolve('ok'))
  t.equal(await untilStored({ nowMs: () => attempts * 90_000 }, attempt), 'ok')
})
