// `settled` waits for all background work, names what does not end, and breaks no rule of `Tasks`.
import { setImmediate } from 'node:timers/promises'
import t from 'tap'
import { Changes } from '../host/changes.ts'
import { CLEANUP_SCHEDULE, Tasks } from '../host/tasks.ts'
import { silentLogger } from '../primitives/ports.ts'
import { watchHeights } from './helpers/time/node-heights.ts'
import { settled, watchTasksHere, whileSettled } from './helpers/time/settled.ts'

/** No pass begins by this schedule while a test runs. */
const RESTING = { firstMs: 3_600_000, intervalMs: 60_000, retryMs: 3_600_000 }
const RESTLESS = { firstMs: 0, intervalMs: 1, retryMs: 1 }

function startTasks(t) {
  watchTasksHere(t)
  const tasks = new Tasks(silentLogger)
  t.teardown(() => tasks.stop())
  const add = (failure, pass, more = {}) =>
    tasks.repeat({ schedule: RESTING, failure, pass: async () => pass(), ...more })
  const untilStopped = () => new Promise((done) => tasks.signal.addEventListener('abort', done))
  return { tasks, add, untilStopped }
}

async function takeTurns(count) {
  for (let turn = 0; turn < count; turn++) await setImmediate()
}

t.test('it runs passes now, until none fails or has work left', async (t) => {
  const { add } = startTasks(t)
  let workLeft = 6
  add('works', () => workLeft > 0 && workLeft--, { hasWorkLeft: () => workLeft > 0 })
  await settled()
  t.equal(workLeft, 0)
  let failuresLeft = 6
  add('fails', () => {
    if (failuresLeft === 0) return
    failuresLeft--
    throw new Error('not yet')
  })
  await settled()
  t.equal(failuresLeft, 0)
})

t.test('it follows work that one task gives to the next', async (t) => {
  const { add } = startTasks(t)
  const changes = new Changes()
  let turn = 6
  // Each task gives work to the one that has already had its pass in that round.
  for (let number = 1; number <= 6; number++) {
    function pass() {
      if (turn !== number) return
      turn--
      changes.notify()
    }
    add(`step ${number}`, pass, { changes })
  }
  await settled()
  t.equal(turn, 0)
})

t.test('it waits for spawned work, and for what that spawns', async (t) => {
  const { tasks, add } = startTasks(t)
  add('rests', () => {})
  let left = 10
  async function work() {
    await takeTurns(3)
    if (--left > 0) tasks.spawn('a step', work)
  }
  tasks.spawn('a step', work)
  await settled()
  t.equal(left, 0)
})

t.test('it hurries no cleanup or finished task, and awaits no long poll', async (t) => {
  const { tasks, add, untilStopped } = startTasks(t)
  const passes = []
  add('cleans', () => passes.push('cleanup'), { schedule: CLEANUP_SCHEDULE })
  add('ends', () => passes.push('last'), { isDone: () => true })
  add('the node could not be watched', untilStopped)
  add('erasures that are due could not be completed', () => {}, { hasWorkLeft: () => true })
  tasks.spawn('an MLLP connection', untilStopped)
  await settled()
  t.same(passes, ['last'])
})

t.test('its error names what has not settled, which a test may then except', async (t) => {
  const { tasks, add, untilStopped } = startTasks(t)
  await t.rejects(settled(), /no task is watched/)
  add('rests', () => {})
  add('is behind', () => {}, { hasWorkLeft: () => true })
  tasks.every('calling a peer', 60_000, () => Promise.reject(new Error('it is down')))
  add('hangs', untilStopped)
  tasks.spawn('a job', untilStopped)
  const error = await settled({ timeoutMs: 20 }).then(undefined, (thrown) => thrown)
  t.same(error.message.split('\n'), [
    'background work did not settle',
    'this process: "is behind" has work left',
    'this process: "calling a peer" failed with Error: it is down',
    'this process: "hangs" still runs',
    'this process: "a job" still runs',
  ])
  await t.resolves(settled({ except: ['is behind', 'calling a peer', 'hangs', 'a job'] }))
})

t.test('passes never overlap, and none runs while a test looks', async (t) => {
  const { add } = startTasks(t)
  const events = []
  const passBegan = new Changes()
  async function pass() {
    events.push('begin')
    passBegan.notify()
    await takeTurns(3)
    events.push('end')
  }
  add('is busy', pass, { schedule: RESTLESS })
  const nextPass = (timeoutMs) =>
    passBegan.after(passBegan.count, timeoutMs, new AbortController().signal)
  await nextPass(60_000)
  await whileSettled(async () => {
    events.push('look')
    await nextPass(30)
    events.push('looked')
  })
  await nextPass(60_000)
  t.match(events.join(' '), /^(?:begin end )+look looked (?:begin end )*begin$/)
})

/** Nodes that only have heights. An entry that is undefined is a stopped node. */
function startNodes(t, network, heights) {
  for (const i of heights.keys()) watchHeights(`/${network}/node-${i + 1}`, () => heights[i])
  t.teardown(() => void heights.fill(undefined))
  return heights
}
const at = (committed, final = committed) => ({ committed, final })
const complaintsOf = (options) =>
  settled({ timeoutMs: 20, ...options }).then(
    () => [],
    ({ message }) => message.split('\n').slice(1),
  )

t.test('it waits until every node has the newest block, and knows it to be final', async (t) => {
  const { add } = startTasks(t)
  const heights = startNodes(t, 'first', [at(9), at(9), at(9, 1), at(0)])
  add('replicates', () => {
    if (heights[3].committed < 9) heights[3] = at(heights[3].committed + 1)
    else if (heights[2].final < 9) heights[2] = at(9, heights[2].final + 1)
  })
  await settled()
  t.same(heights, [at(9), at(9), at(9), at(9)])
})

t.test('it names a node that stays behind, and compares only what can be equal', async (t) => {
  startTasks(t).add('rests', () => {})
  startNodes(t, 'other', [at(70)])
  const heights = startNodes(t, 'second', [at(9), at(9), at(9), at(7)])
  t.same(await complaintsOf(), ['"node-4" has 7 of 9 blocks final'])
  await t.resolves(settled({ except: ['node-4'] }))
  heights[3] = undefined
  await t.resolves(settled(), 'a stopped node')
  heights.splice(0, 3, at(11, 9), at(10, 9), undefined)
  t.same(await complaintsOf(), ['"node-2" has 10 of 11 blocks committed'])
  heights[1] = at(11, 9)
  await t.resolves(settled(), 'two of four nodes make no block final')
})
