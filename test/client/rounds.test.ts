import { setImmediate as turn } from 'node:timers/promises'
import t from 'tap'
import { Rounds } from '../../client/packs/rounds.ts'
import { poll } from '../../primitives/retry.ts'

const LIMITS = { itemsMax: 3, bytesMax: 10, patienceMs: 3_600_000, runningMax: 1, waitingMax: 2 }

/** Rounds that end when the test says so. */
function held(limits = {}) {
  const sent = []
  const send = (items, signal) =>
    new Promise((resolve, fail) =>
      sent.push({ items, signal, fail, end: () => resolve(items.map((item) => -item)) }),
    )
  return { sent, rounds: new Rounds({ ...LIMITS, ...limits }, send) }
}

t.test('a lone item leaves at once, and later ones share rounds within the limits', async (t) => {
  const { sent, rounds } = held()
  const results = [rounds.join(1, 1)]
  await turn()
  results.push(...[1, 1, 1, 1, 11, 1].map((bytes, i) => rounds.join(i + 2, bytes)))
  await t.rejects(rounds.join(8, 1), { code: 'CLIENT_BUSY', retryable: true })
  for (const { end } of sent) await turn(end())
  t.same(
    sent.map(({ items }) => items),
    [[1], [2, 3, 4], [5], [6], [7]],
  )
  t.same(await Promise.all(results), [-1, -2, -3, -4, -5, -6, -7])
})

t.test('a caller that gives up frees its room, and ends its round only as the last', async (t) => {
  const { sent, rounds } = held()
  const join = (item, bytes) => {
    const stop = new AbortController()
    const result = rounds.join(item, bytes, stop.signal)
    return () => (
      stop.abort(new Error(`left ${item}`)),
      t.rejects(result, { message: `left ${item}` })
    )
  }
  const first = join(1, 1)
  const second = join(2, 1)
  await turn()
  const queued = join(3, 20)
  await t.rejects(rounds.join(4, 1), { code: 'CLIENT_BUSY' })
  await queued()
  const next = rounds.join(5, 1)
  await first()
  t.notOk(sent[0].signal.aborted)
  await second()
  t.ok(sent[0].signal.aborted)
  for (const { end } of sent) await turn(end())
  t.same([sent[1].items, await next], [[5], -5])
})

t.test('a hung round is overtaken, and its failure is its own', async (t) => {
  const { sent, rounds } = held({ patienceMs: 5, runningMax: 2 })
  const hung = rounds.join(1, 1)
  await turn()
  const next = rounds.join(2, 1)
  await poll(async () => sent.length, { until: (count) => count === 2, pauseMs: 1 })
  sent[0].fail(new Error('down'))
  await t.rejects(hung, /down/)
  sent[1].end()
  t.equal(await next, -2)
})

t.test('only after a shared round does the next one wait for more items', async (t) => {
  const { sent, rounds } = held({ gatherMs: 5 })
  const ended = async (at) => {
    await poll(async () => sent[at], { until: Boolean, pauseMs: 1 })
    sent[at].end()
  }
  await Promise.all([rounds.join(1, 1), rounds.join(2, 1), ended(0)])
  const third = rounds.join(3, 1)
  await Promise.resolve()
  t.equal(sent.length, 1)
  await Promise.all([third, ended(1)])
  const fourth = rounds.join(4, 1)
  await Promise.resolve()
  t.equal(sent.length, 3)
  await Promise.all([fourth, ended(2)])
})
