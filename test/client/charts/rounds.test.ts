import { mock } from 'node:test'
import { setImmediate as turn } from 'node:timers/promises'
import t from 'tap'
import { Rounds } from '../../../client/packs/rounds.ts'
import { poll } from '../../../primitives/async/retry.ts'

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

/** Rounds that gather, on a clock that only `pass` moves. */
function gathering(t) {
  mock.timers.enable({ apis: ['setTimeout', 'Date'] })
  mock.method(performance, 'now', () => Date.now())
  t.teardown(() => mock.reset())
  const { sent, rounds } = held({ itemsMax: 64, gatherMs: 60 })
  const pass = (ms) => turn(mock.timers.tick(ms))
  return {
    rounds,
    pass,
    sizes: () => sent.map(({ items }) => items.length),
    join: (count) => turn(Array.from({ length: count }, () => rounds.join(1, 0))),
    async endAfter(ms) {
      await pass(ms)
      await turn(sent.at(-1).end())
    },
  }
}

t.test('writers that alternate as two groups come to share their rounds', async (t) => {
  const { join, endAfter, sizes } = gathering(t)
  await join(8)
  await join(8)
  for (let round = 0; round < 3; round++) {
    await endAfter(50)
    for (let writer = 0; writer < sizes()[round]; writer++) await join(1)
  }
  t.same(sizes(), [8, 15, 15, 15])
})

for (const { roundMs, waitMs } of [
  { roundMs: 10, waitMs: 20 },
  { roundMs: 100, waitMs: 60 },
])
  t.test(`the writers of a round of ${roundMs} ms are awaited for ${waitMs} ms`, async (t) => {
    const { join, endAfter, pass, sizes } = gathering(t)
    await join(4)
    await join(2)
    await endAfter(roundMs)
    await pass(waitMs - 1)
    t.same(sizes(), [4])
    await pass(1)
    t.same(sizes(), [4, 2])
  })

t.test('a lone write never waits', async (t) => {
  const { rounds, join, endAfter, sizes } = gathering(t)
  await join(8)
  await endAfter(50)
  await join(1)
  t.same(sizes(), [8, 1], 'right after a busy spell')
  await join(1)
  await endAfter(50)
  t.same(sizes(), [8, 1, 1], 'for the writer of another lone write')
  await endAfter(50)
  await join(8)
  const stop = new AbortController()
  const abandoned = rounds.join(1, 0, stop.signal)
  await endAfter(50)
  stop.abort()
  await t.rejects(abandoned, { name: 'AbortError' })
  await join(1)
  t.same(sizes(), [8, 1, 1, 8, 1], 'after the gathered writers have given up')
})
