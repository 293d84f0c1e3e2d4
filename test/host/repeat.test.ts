// Background work rests until something changes, and misses no change.
import { getEventListeners } from 'node:events'
import t from 'tap'
import { Changes } from '../../host/changes.ts'
import { pauseAfter, repeat } from '../../host/repeat.ts'
import { silentLogger as logger } from '../../primitives/ports.ts'
import { ObservedChanges } from '../helpers/observed-changes.ts'

/** `onPass` gets the number of the pass, from 1. */
function task(t, onPass = () => {}, hasWorkLeft = () => false) {
  const stop = new AbortController()
  const state = { changes: new ObservedChanges(), passes: 0, stop }
  state.running = repeat(
    { firstMs: 0, intervalMs: 1, retryMs: 1 },
    { signal: stop.signal, logger, failure: 'failed', changes: state.changes, hasWorkLeft },
    async () => onPass(++state.passes),
  )
  t.teardown(() => stop.abort())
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
  state.stop.abort()
  await state.running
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
