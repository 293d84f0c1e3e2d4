// Alerts depend on the index alone: not on when, or from where, a node began to read it.
import { deepStrictEqual } from 'node:assert'
import * as fc from 'fast-check'
import t from 'tap'
import { AlertLog } from '../../../node/alerts/alert-log.ts'
import { ALERT_RULES, encodeActivity } from '../../../primitives/rows/access-alerts.ts'
import { toHex, u32Bytes } from '../../../primitives/bytes.ts'
import { DAY_MS, HOUR_MS } from '../../../primitives/time.ts'
import { indexOperation, orderedWrite } from '../../../state/db/indexes.ts'
import { memoryDatabase } from '../../../state/db/memory.ts'
import { liveTrail } from '../../helpers/worlds/live-trail.ts'

const START = Date.UTC(2026, 2, 1)
const id = (n) => Uint8Array.of(...u32Bytes(n), ...new Uint8Array(28))
const act = (act, subject = 100, requester = 1) => ({ act, subject, requester })
const times = (length, make) => Array.from({ length }, (_, i) => make(i))

function chain() {
  const db = memoryDatabase()
  const source = { height: 0, rows: () => db.view() }
  const block = async (timeMs, acts, member = 1) => {
    const height = source.height + 1
    const rows = acts.map(({ requester, subject, ...rest }, position) => {
      const parties = { requester: id(requester), subject: id(subject) }
      const value = encodeActivity({ ...rest, ...parties, timeMs })
      const place = { height, position, ordinal: 0 }
      return indexOperation(orderedWrite('activityByCustodian', u32Bytes(member), place, value))
    })
    await db.write(rows, { sync: false })
    source.height = height
  }
  return {
    source,
    block,
    restart: () =>
      new AlertLog(source, liveTrail({ world: source }).rows, new AbortController().signal),
  }
}

async function listed(log, after = 0, member = 1) {
  const { items, height, more } = await log.page(member, after)
  return more ? [...items, ...(await listed(log, height, member))] : items
}

t.test('each rule fires at its threshold, and not one act before', async (t) => {
  for (const [kind, rule] of Object.entries(ALERT_RULES).filter(([, each]) => each.threshold > 1)) {
    const { block, restart } = chain()
    const log = restart()
    const acts = times(rule.threshold, (i) => act(rule.act, 100 + i))
    await block(START, [...acts.slice(1), act(rule.act, 100, 2)])
    await block(START, acts.slice(0, 1), 2)
    t.same(await listed(log), [], 'other accounts and other institutions do not count')
    const timeMs = START + rule.windowMs - 1
    await block(timeMs, acts.slice(0, 1))
    const patients = [...acts.slice(1), acts[0]].map(({ subject }) => toHex(id(subject)))
    const common = { height: 3, position: 0, requester: toHex(id(1)), patients }
    t.same(await listed(log), [{ kind, ...common, timeMs, sinceMs: START, count: rule.threshold }])
    t.same(await listed(log, 0, 2), [])
  }
})

t.test("each new key of a client alerts the client's own institution", async (t) => {
  const { block, restart } = chain()
  for (const timeMs of [START, START + 1]) await block(timeMs, [act('new-key')])
  const alerts = await listed(restart())
  t.same(
    alerts.map(({ kind, patients }) => [kind, patients]),
    times(2, () => ['new-client-key', []]),
  )
  t.same(await listed(restart(), 0, 2), [])
})

t.test('the window slides across midnight, and ends after its length', async (t) => {
  for (const [gapMs, count] of [
    [HOUR_MS - 1, 1],
    [HOUR_MS, 0],
  ]) {
    const { block, restart } = chain()
    await block(
      START - 1,
      times(9, () => act('deny')),
    )
    await block(START - 1 + gapMs, [act('deny')])
    t.equal((await listed(restart(), 1)).length, count)
  }
})

t.test('reading one patient often is not bulk reading', async (t) => {
  const { block, restart } = chain()
  await block(
    START,
    times(1200, (i) => act('permit', 100 + (i % 49))),
  )
  t.same(await listed(restart()), [])
})

t.test(
  'the reads of an outage count by their true times, in whatever order they come',
  async (t) => {
    const reportedMs = START + 3 * DAY_MS
    const alertsOf = async (reads) => {
      const { block, restart } = chain()
      await block(
        reportedMs - 1,
        times(49, (i) => act('permit', 500 + i)),
      )
      await block(reportedMs, reads)
      return listed(restart())
    }
    const every = (gapMs) =>
      times(50, (i) => ({ ...act('permit', 100 + i), outageAtMs: START + i * gapMs }))
    for (const order of [(reads) => reads, (reads) => reads.toReversed()]) {
      t.same(await alertsOf(order(every(HOUR_MS / 40))), [], 'slow reading is no burst')
      const burst = {
        kind: 'bulk-reading',
        timeMs: reportedMs,
        sinceMs: START,
        outageAtMs: START + 49_000,
      }
      const alerts = await alertsOf(order(every(1000)))
      t.has(alerts, [burst])
      t.equal(alerts.length, 1)
    }
  },
)

t.test('many alerts come in pages of whole blocks', async (t) => {
  const { block, restart } = chain()
  for (const first of [0, 150, 300])
    await block(
      START,
      times(1500, (i) => act('deny', 1000, first + (i % 150))),
    )
  const log = restart()
  t.match(await log.page(1, 0), { items: { length: 300 }, height: 2, more: true })
  t.equal((await listed(log)).length, 450)
})

/** The rules as the docs state them, by brute force. */
function expected(history) {
  const raised = new Set()
  return history.flatMap(({ act, requester, timeMs, height, position }, i) => {
    const [kind, rule] = Object.entries(ALERT_RULES).find(([, each]) => each.act === act)
    const inWindow = history
      .slice(0, i + 1)
      .filter((each) => each.act === act && each.requester === requester)
      .filter((each) => timeMs - each.timeMs < rule.windowMs)
    const count =
      rule.counts === 'acts' ? inWindow.length : new Set(inWindow.map((each) => each.subject)).size
    const name = `${kind} ${requester} ${Math.floor(timeMs / rule.windowMs)}`
    if (count < rule.threshold || raised.has(name)) return []
    raised.add(name)
    return [{ kind, height, position, timeMs }]
  })
}

t.test('a node that follows and one that restarts agree with the rules', async (t) => {
  const burst = fc.record({
    gapMs: fc.constantFrom(0, 1, HOUR_MS / 3, HOUR_MS, 11 * HOUR_MS, DAY_MS - 1, 3 * DAY_MS),
    shape: fc.constantFrom(
      ['permit', 30],
      ['permit', 20],
      ['deny', 6],
      ['break-glass', 2],
      ['new-key', 1],
    ),
    requester: fc.constantFrom(1, 1, 2),
    first: fc.constantFrom(100, 120, 150),
  })
  const kinds = new Set()
  const property = fc.property(
    fc.array(burst, { minLength: 10, maxLength: 40, size: 'max' }),
    fc.nat(5 * DAY_MS),
    async (bursts, offsetMs) => {
      const { source, block, restart } = chain()
      const log = restart()
      const history = []
      const followed = []
      let timeMs = START
      for (const { gapMs, shape, requester, first } of bursts) {
        timeMs += gapMs
        const acts = times(shape[1], (i) => act(shape[0], first + i, requester))
        await block(timeMs, acts)
        const { height } = source
        history.push(...acts.map((each, position) => ({ ...each, timeMs, height, position })))
        const [one] = await Promise.all([listed(log, height - 1), listed(log, height - 1)])
        followed.push(...one)
      }
      const brief = followed.map(({ kind, height, position, timeMs }) => ({
        kind,
        height,
        position,
        timeMs,
      }))
      deepStrictEqual(brief, expected(history))
      const fresh = restart()
      const sinceMs = START + offsetMs
      deepStrictEqual(
        await listed(fresh, await fresh.heightBefore(1, sinceMs)),
        followed.filter((each) => each.timeMs >= sinceMs),
      )
      for (const { kind } of followed) kinds.add(kind)
    },
  )
  await fc.assert(property, { seed: 23, numRuns: 30 })
  t.same([...kinds].sort(), Object.keys(ALERT_RULES).sort())
})
