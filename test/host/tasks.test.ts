// Background work rests until something changes, misses no change, and has ended after a stop.
import assert from 'node:assert/strict'
import { getEventListeners } from 'node:events'
import { setImmediate, setTimeout as sleep } from 'node:timers/promises'
import { inspect } from 'node:util'
import * as fc from 'fast-check'
import t from 'tap'
import { Changes } from '../../host/changes.ts'
import { pauseAfter, Tasks } from '../../host/tasks.ts'
import { SteleError } from '../../primitives/error.ts'
import { silentLogger as logger } from '../../primitives/ports.ts'
import { ObservedChanges } from '../helpers/time/observed-changes.ts'

const schedule = { firstMs: 0, intervalMs: 1, retryMs: 1 }

/** `onPass` gets the number of the pass, from 1. */
function task(t, onPass = () => {}, hasWorkLeft = () => false) {
  const tasks = new Tasks(logger)
  const state = { changes: new ObservedChanges(), passes: 0, tasks }
  const pass = async () => onPass(++state.passes)
  tasks.repeat({ schedule, failure: 'failed', pass, changes: state.changes, hasWorkLeft })
  t.teardown(() => tasks.stop())
  return state
}

t.test('a task runs once at its start, and once for any number of changes', async (t) => {
  const state = task(t)
  await state.changes.rested()
  t.equal(state.passes, 1)
  state.changes.notify()
  state.changes.notify()
  await state.changes.rested()
  t.equal(state.passes, 2)
  await state.tasks.stop()
  t.equal(state.passes, 2, 'a stop ends the rest without another pass')
})

t.test('a change during a pass causes another pass', async (t) => {
  const state = task(t, (pass) => pass === 1 && state.changes.notify())
  await state.changes.rested()
  t.equal(state.passes, 2)
})

t.test('a pass that fails, or leaves work, is repeated without a change', async (t) => {
  const failing = task(t, (pass) => {
    if (pass === 2) throw new Error('the node is down')
  })
  await failing.changes.rested()
  failing.changes.notify()
  await failing.changes.rested()
  t.equal(failing.passes, 3)

  const busy = task(t, undefined, () => busy.passes < 4)
  await busy.changes.rested()
  t.equal(busy.passes, 4)
})

t.test('a wait ends at its timeout, and leaves no listener on the signal', async (t) => {
  const { signal } = new AbortController()
  const changes = new Changes()
  await changes.after(changes.count, 1, signal)
  const waiting = changes.after(changes.count, 2 ** 30, signal)
  t.equal(getEventListeners(signal, 'abort').length, 1)
  changes.notify()
  await waiting
  t.equal(getEventListeners(signal, 'abort').length, 0)
})

t.test('tasks with short passes wake together, and a long pass gets its whole pause', async (t) => {
  const wakesAt = (intervalMs, startMs, endMs) => endMs + pauseAfter(intervalMs, startMs, endMs)
  t.same(
    [wakesAt(500, 7_600, 7_601), wakesAt(2_000, 6_300, 6_310), wakesAt(5_000, 3_700, 3_720)],
    [8_000, 8_000, 8_000],
  )
  t.equal(wakesAt(1_000, 6_999, 6_999.5), 8_000, 'a timer that fires early causes no second pass')
  t.equal(wakesAt(1_000, 7_000, 7_900), 8_900)
})

const PRIVATE = 'a text that quotes a patient'
const which = fc.nat(3)
const steps = fc.array(
  fc.oneof(
    {
      weight: 8,
      arbitrary: fc.tuple(
        fc.constantFrom('repeat', 'every', 'spawn', 'track', 'finish', 'fail', 'chain', 'wait'),
        which,
      ),
    },
    { weight: 1, arbitrary: fc.tuple(fc.constantFrom('stop', 'abortParent')) },
  ),
  { maxLength: 30, size: 'max' },
)

/** Work here ignores the signal, and runs until a step ends it. Returns the broken rules. */
async function play(script) {
  const broken = []
  const parent = new AbortController()
  function log(fields, message) {
    if (tasks.signal.aborted) broken.push('a failure was logged after the abort')
    if (message !== 'failed' && inspect(fields).includes(PRIVATE)) broken.push('text was logged')
  }
  const tasks = new Tasks({ warn: log, error: log }, { signal: parent.signal })
  const running = []
  const stops = []
  let isAborted = false
  const work = (name) => new Promise((resolve, reject) => running.push({ name, resolve, reject }))
  const passOf = (name) => () => {
    if (isAborted) broken.push('a pass began after the abort')
    if (running.some((each) => each.name === name)) broken.push('two passes overlap')
    return work(name)
  }
  const repeated = [0, 1, 2, 3].map((n) => ({ schedule, failure: 'failed', pass: passOf(n) }))
  const take = (n) => running.splice(n % running.length, 1)[0]
  const actions = {
    repeat: (n) => tasks.repeat(repeated[n]),
    every: () => tasks.every('named', 1, passOf(Symbol())),
    spawn: () => tasks.spawn('once', work),
    track: () => void tasks.track(work()).catch(({ message }) => assert.equal(message, PRIVATE)),
    finish: (n) => take(n)?.resolve(),
    fail: (n) => take(n)?.reject(new Error(PRIVATE)),
    chain(n) {
      actions.finish(n)
      actions.spawn()
    },
    wait: () => sleep(2),
    abortParent() {
      isAborted = true
      parent.abort()
    },
    stop() {
      isAborted = true
      stops.push(tasks.stop().then(() => running.length > 0 && broken.push('work outlived a stop')))
    },
  }
  for (const [action, n] of [...script, ['stop']]) {
    await actions[action](n)
    await setImmediate()
    if (tasks.signal.aborted !== isAborted) broken.push('the signal is wrong')
  }
  while (running.length > 0) await setImmediate(actions.finish(0))
  await Promise.all(stops)
  if (getEventListeners(parent.signal, 'abort').length > 0) broken.push('a listener is left')
  return broken
}

t.test('in any order of starts, failures and stops, the rules of the owner hold', async (t) => {
  const property = fc.property(steps, async (script) => assert.deepEqual(await play(script), []))
  await t.resolves(
    fc.assert(property, { seed: Number(process.env.STELE_TEST_SEED ?? 1), numRuns: 150 }),
  )
})

t.test('a lasting fault is logged once, and a task that is done ends', async (t) => {
  const busy = new SteleError({ code: 'NO_LEADER', message: 'no leader', retryable: true })
  for (const [error, level, expected] of [
    [busy, undefined, 'warn'],
    [new Error(), undefined, 'error'],
    [new Error(), 'warn', 'warn'],
  ]) {
    const logged = []
    const tasks = new Tasks({ warn: () => logged.push('warn'), error: () => logged.push('error') })
    const { promise, resolve } = Promise.withResolvers()
    let passes = 0
    const pass = async () => (++passes < 4 ? Promise.reject(error) : resolve())
    tasks.repeat({ schedule, failure: 'failed', pass, level, isDone: () => true })
    await promise
    await sleep(10)
    await tasks.stop()
    t.same({ logged, passes }, { logged: [expected], passes: 4 })
  }
})

t.test('spawned work that fails is logged by its name and code', async (t) => {
  const fields = await new Promise((warn) => {
    new Tasks({ warn }).spawn('an export', () => Promise.reject(new TypeError(PRIVATE)))
  })
  t.strictSame(fields, { task: 'an export', code: 'TypeError' })
})
