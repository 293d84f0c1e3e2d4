// A kept check of a permit gives what judging every entry gives, at any later state and time.
import assert from 'node:assert/strict'
import t from 'tap'
import { recheckEntries } from '../../../contracts/access/chart-decision.ts'
import { PermitChecks } from '../../../node/charts/permit-checks.ts'
import { times } from '../../fuzz/draw.ts'
import { ChangingChart } from '../../helpers/worlds/changing-chart.ts'

const MINUTE_MS = 60_000n
const CHANGES = 'message relabel withdraw erase revoke refuse refuseSoon endRoleSoon'.split(' ')

/** Counts how often a permit's entries are judged. Only judging looks at a pack's id. */
function counted({ decision, opened }) {
  const count = { judged: 0 }
  const [first, ...others] = opened.packs
  const watched = {
    slots: first.slots,
    get pack() {
      count.judged++
      return first.pack
    },
  }
  return { count, permit: { decision, opened: { ...opened, packs: [watched, ...others] } } }
}

/** Returns a chart at the start of a minute, and a permit for its records. */
function start(seed, reader = 'doctor') {
  const world = new ChangingChart(seed)
  times(3, world.changes.message)
  world.wait(MINUTE_MS - (world.timeMs % MINUTE_MS))
  const [actor, use] = world.readers[reader]
  const keys = world.names.map((name) => world.recordId(name).subarray(0, 16))
  const ask = () => world.ask(actor, { ...use, selection: { keys } })
  return { world, ask }
}

t.test('every change that closes an entry stops a permit that has passed', async (t) => {
  const stoppedBy = new Set()
  for (const [seed, change] of [...CHANGES, ...CHANGES, ...CHANGES].entries()) {
    const { world, ask } = start(seed + (seed >> 3))
    const permit = ask()
    const checks = new PermitChecks()
    const compare = (afterMs) => {
      const nowMs = world.timeMs + afterMs
      const expected = recheckEntries(world.state, permit.decision, permit.opened, nowMs)
      assert.deepEqual(checks.recheck(world.state, permit, nowMs), expected, `${seed} ${change}`)
      return expected
    }
    assert.equal(compare(0n), 'ok')
    world.changes[change]()
    const outcomes = [0n, 498n, 499n, 500n, 0n, MINUTE_MS].map(compare)
    if (outcomes.some((outcome) => outcome !== 'ok')) stoppedBy.add(change)
    assert.deepEqual(compare(permit.decision.until - world.timeMs), { gone: 'PERMIT_ENDED' })
  }
  t.strictSame([...stoppedBy].sort(), CHANGES.toSorted(), 'each kind of change has stopped one')
})

t.test('a page is judged once while nothing that it has read changes', async (t) => {
  const { world, ask } = start(1)
  const { count, permit } = counted(ask())
  const checks = new PermitChecks()
  const recheck = (nowMs = world.timeMs) => [
    checks.recheck(world.state, permit, nowMs),
    count.judged,
  ]
  checks.judge(world.state, permit, world.timeMs)
  world.staff('a newcomer')
  t.strictSame(recheck(), ['ok', 1], 'a block about others costs nothing')
  world.store(['another record'])
  t.strictSame([recheck(), recheck()].flat(), ['ok', 2, 'ok', 2], 'a write to the chart does')
  t.strictSame(recheck(world.timeMs - 1n), ['ok', 3], 'as does a clock that goes back')
  t.strictSame(recheck(world.timeMs + MINUTE_MS), ['ok', 4], 'and the next minute')
})

t.test('a permit in an emergency or of a guardian is judged every time', async (t) => {
  for (const reader of ['rescuer', 'parent']) {
    const { world, ask } = start(2, reader)
    world.changes.extend()
    const { count, permit } = counted(ask())
    const checks = new PermitChecks()
    const outcomes = times(2, () => checks.recheck(world.state, permit, world.timeMs))
    t.strictSame([...outcomes, count.judged], ['ok', 'ok', 2], reader)
  }
})

t.test('pages that become final together are checked in separate turns', async (t) => {
  const permit = start(0).ask()
  const checks = new PermitChecks()
  let turns = 0
  const countTurn = () => ++turns < 10 && setImmediate(countTurn)
  setImmediate(countTurn)
  const seen = await Promise.all(times(4, () => checks.awaitTurn(permit).then(() => turns)))
  t.equal(new Set(seen).size, 4)
})
