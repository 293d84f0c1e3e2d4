import t from 'tap'
import { SteleError } from '../../primitives/error.ts'
import { poll, retry } from '../../primitives/async/retry.ts'

const busy = (n) => new SteleError({ code: 'NO_LEADER', message: `try ${n}`, retryable: true })

/** A step that throws the errors in turn, and then returns the number of its calls. */
function failing(...errors) {
  const step = async () => {
    if (++step.calls <= errors.length) throw errors[step.calls - 1]
    return step.calls
  }
  step.calls = 0
  return step
}

t.test('retry repeats retryable errors, with a pause after each', async (t) => {
  const pauses = []
  const pauseMs = (attempt) => (pauses.push(attempt), 0)
  t.equal(await retry(failing(busy(1), busy(2)), { pauseMs }), 3)
  t.strictSame(pauses, [1, 2])
})

t.test('retry throws the last error when the attempts run out', async (t) => {
  const step = failing(busy(1), busy(2), busy(3))
  await t.rejects(retry(step, { attempts: 2 }), { message: 'try 2' })
  t.equal(step.calls, 2)
})

t.test('retry throws other errors at once, unless `when` accepts them', async (t) => {
  await t.rejects(retry(failing(new TypeError('a bug')), {}), TypeError)
  t.equal(await retry(failing(new TypeError('a bug')), { when: async () => true }), 2)
  await t.rejects(retry(failing(busy(1)), { when: async () => false }), { code: 'NO_LEADER' })
})

t.test('an abort ends the pause with its reason, and no attempt follows', async (t) => {
  const stop = new AbortController()
  const step = failing(busy(1))
  const running = retry(step, { pauseMs: 3_600_000, signal: stop.signal })
  setImmediate(() => stop.abort(new Error('stopped')))
  await t.rejects(running, { message: 'stopped' })
  t.equal(step.calls, 1)
})

t.test('poll returns the wanted answer or the last one, and repeats no error', async (t) => {
  t.equal(await poll(failing(), { until: (n) => n === 4 }), 4)
  t.equal(await poll(failing(), { until: () => false, attempts: 3 }), 3)
  await t.rejects(poll(failing(busy(1)), { until: () => true }), { code: 'NO_LEADER' })
})
