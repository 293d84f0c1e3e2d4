// A node reports an outage when too few voters work, and never for an election, a restart or load.
import * as fc from 'fast-check'
import t from 'tap'
import { OutageWatch } from '../../../node/runtime/outage-watch.ts'

const LOOK_MS = 500

/** A watch on `count` voters that all work. A test changes `sight`, and lets time pass. */
function scene(count, link = 'working') {
  const voters = Array.from({ length: count }, (_, at) => ({
    node: at + 1,
    link: at === 0 ? 'working' : link,
    isReachedByPeer: false,
    isStalled: false,
  }))
  const sight = { voters, hasLeader: true, finalHeight: 1, hasWork: false }
  let nowMs = 1_000_000
  const clock = { nowMs: () => nowMs }
  const watch = new OutageWatch({ timeoutMs: 1_000 }, { see: () => sight, clock })
  const look = () => void watch.background.pass()
  look()
  /** Returns what is lacking after so many seconds. */
  function after(seconds) {
    for (let left = seconds * 1000; left > 0; left -= LOOK_MS) {
      nowMs += LOOK_MS
      look()
    }
    return watch.current?.lacks
  }
  const change = (last, to) => voters.slice(count - last).forEach((each) => Object.assign(each, to))
  return { watch, sight, after, change, clock }
}

t.test('what is lacking, by the number of voters and of failures', async (t) => {
  const table = {
    2: ['commits'],
    3: ['shares', 'commits'],
    4: [undefined, 'commits'],
    5: [undefined, 'finality', 'commits'],
    6: [undefined, 'shares', 'commits'],
    7: [undefined, undefined, 'finality', 'commits'],
  }
  for (const [count, expected] of Object.entries(table)) {
    const { after, change } = scene(Number(count))
    const found = expected.map((_, at) => (change(at + 1, { link: 'none' }), after(4)))
    t.strictSame(found, expected, `${count} voters`)
  }
})

t.test('an outage keeps its start, and ends without waiting for a look', async (t) => {
  const { watch, sight, after, change, clock } = scene(5)
  const frozenMs = clock.nowMs()
  // A frozen peer's link counts as silent only at the fifth look.
  after(2)
  change(2, { link: 'silent' })
  t.equal(after(1.5), undefined)
  t.equal(after(0.5), 'finality')
  change(3, { link: 'none' })
  sight.hasLeader = false
  after(60)
  t.strictSame(watch.current, { lacks: 'commits', sinceMs: frozenMs })
  change(3, { link: 'working' })
  t.equal(watch.current, undefined)
  t.equal(after(9.5), undefined, 'the election that follows is no outage')
  t.equal(after(0.5), 'commits', 'unless it never ends')
})

t.test('voters that are not missing', async (t) => {
  const starting = scene(4, 'none')
  t.same([starting.after(9), starting.after(1)], [undefined, 'commits'], 'they may be starting')

  const detour = scene(4)
  detour.change(2, { link: 'none', isReachedByPeer: true })
  t.equal(detour.after(60), undefined, 'a peer reaches them')

  const { sight, after, change } = scene(5)
  sight.hasWork = true
  t.equal(after(60), undefined, 'a network that is only slow')
  change(2, { isStalled: true })
  sight.finalHeight++
  t.equal(after(10), undefined, 'they are stalled, but blocks become final')
  t.equal(after(1), 'finality')
})

t.test('no run of faults that each pass within four seconds is an outage', async (t) => {
  const fault = fc.record({
    voters: fc.integer({ min: 0, max: 6 }),
    link: fc.constantFrom('none', 'silent'),
    hasLeader: fc.boolean(),
    looks: fc.integer({ min: 1, max: 7 }),
  })
  const property = fc.property(fc.integer({ min: 2, max: 7 }), fc.array(fault), (count, faults) => {
    const { sight, after, change } = scene(count)
    for (const { voters, link, hasLeader, looks } of faults) {
      sight.hasLeader = hasLeader
      for (let look = 1; look <= looks; look++) {
        const isNoticed = link === 'none' || look > 4
        change(Math.min(voters, count - 1), { link: isNoticed ? link : 'working' })
        if (after(0.5) !== undefined) return false
      }
      change(count, { link: 'working' })
      sight.hasLeader = true
      if (after(0.5) !== undefined) return false
    }
    return true
  })
  await t.resolves(fc.assert(property, { seed: 1 }))
})
