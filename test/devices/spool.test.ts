// The gateway's spool, and its rules for flushes and alerts.
import * as fc from 'fast-check'
import t from 'tap'
import { Owners } from '../../add-ons/devices/gateway/owners.ts'
import { applyRule, DEVICE_LIMITS, divideSpool } from '../../add-ons/devices/gateway/rules.ts'
import { isFlushDue, isFull, pointsIn } from '../../add-ons/devices/gateway/rules.ts'
import { Store } from '../../gateway/core/store.ts'

const MINUTE = 60_000
const DAY = 1440 * MINUTE
const RUNS = { seed: 26, numRuns: 30 }

/** Runs the flush rule once a minute. `arrivals(minute)` gives the sizes of that minute's batches. */
function simulate(minutes, arrivals) {
  let spool = []
  let flushedMs = 0
  let flushes = 0
  let entries = 0
  for (let minute = 0; minute < minutes || spool.length > 0; minute++) {
    const receivedMs = 1e12 + minute * MINUTE
    for (const count of minute < minutes ? arrivals(minute) : []) spool.push({ count, receivedMs })
    if (!isFlushDue(spool, flushedMs, receivedMs)) continue
    entries += divideSpool(spool).length
    ;[spool, flushedMs] = [[], receivedMs]
    flushes++
  }
  return { flushes, entries }
}

t.test('a million points in a day take fewer than 100 transactions', async (t) => {
  const holds = (count, minutes) => {
    const due = (minute) => Math.ceil((Math.ceil(1e6 / count) * minute) / minutes)
    const arrivals = (minute) => Array(due(minute + 1) - due(minute)).fill(count)
    // A pack is one transaction, and has at least one entry.
    return simulate(minutes, arrivals).entries < 100
  }
  const shape = [fc.integer({ min: 100, max: 10_000 }), fc.integer({ min: 1, max: 1440 })]
  await t.resolves(fc.assert(fc.property(...shape, holds), RUNS))
})

t.test('a device that sends all day is stored twice a day, and a rare one soon', async (t) => {
  t.equal(simulate(10 * 1440, () => [700]).flushes, 21)
  const spool = [{ count: 1, receivedMs: DAY }]
  t.strictSame(
    [19, 20].map((minutes) => isFlushDue(spool, 0, DAY + minutes * MINUTE)),
    [false, true],
  )
})

t.test('a spool is full by points or by batches, and entries keep every batch', async (t) => {
  const spool = (length, count) =>
    Array.from({ length }, (_, at) => ({ count, key: 'k', measure: 'steps', source: `${at % 2}` }))
  const sizes = [spool(119, 10_000), spool(120, 10_000), spool(19_999, 1), spool(20_000, 1)]
  t.strictSame(sizes.map(isFull), [false, true, false, true])
  const { entryPointsMax } = DEVICE_LIMITS
  const expected = [entryPointsMax, 20_000, entryPointsMax, 10_000]
  t.strictSame(divideSpool(spool(23, 10_000)).map(pointsIn), expected)
})

t.test('alerts', async (t) => {
  /** The minutes at which a rule fires, with one point a minute. */
  function fired(threshold, minutes, valueAt, ageMs = 0) {
    let rule = { id: 'r', measure: 'heart-rate', carer: 'c', ...threshold }
    return [...Array(minutes).keys()].filter((minute) => {
      const receivedMs = 1e12 + minute * MINUTE
      const points = [[receivedMs - ageMs, receivedMs - ageMs, valueAt(minute)]]
      const result = applyRule(rule, { key: 'k', measure: 'heart-rate', points, receivedMs })
      rule = result.rule
      return result.alert !== undefined
    })
  }
  const high = { above: 150 }
  t.strictSame(
    fired(high, 200, () => 151),
    [0, 10, 30, 70, 150],
    'a lasting condition',
  )
  t.strictSame(
    fired(high, 35, (at) => 151 - (at % 2)),
    [0, 10, 20, 30],
    'separate episodes',
  )
  t.strictSame(
    fired({ below: 40 }, 5, (at) => 42 - at),
    [3],
  )
  t.strictSame(
    fired(high, 5, () => 200, DAY + 1),
    [],
    'old points',
  )
  t.strictSame(
    fired({ ...high, measure: 'steps' }, 5, () => 200),
    [],
    'another measure',
  )
})

t.test('a restart keeps what is waiting, and deletes what is stored or erased', async (t) => {
  const folder = t.testdir()
  const open = (name) => Store.open({ directory: `${folder}/${name}` }, new Uint8Array(32))
  const states = await open('states')
  const batches = await open('batches')
  const names = async (store) => (await Array.fromAsync(store.entries(), ([name]) => name)).sort()
  const batch = (signature) => ({ key: 'k', signature, points: [[1, 1, 1]] })
  const before = await Owners.open(states, batches)
  await before.update(before.of('ana'), () => ({ devices: [{ key: 'k' }] }))
  for (const id of 'abc') await before.append(before.of('ana'), batch(id))
  await before.update(before.of('ana'), () => ({ sealed: 2, stored: 2 }))

  const owners = await Owners.open(states, batches)
  const ana = owners.ofKey('k')
  await owners.append(ana, batch('d'))
  t.strictSame(
    ana.spool.map(({ id }) => id),
    ['c', 'd'],
  )
  t.strictSame(await names(batches), ['ana 3', 'ana 4'])
  await owners.erase(ana)
  await owners.append(ana, batch('e'))
  await owners.update(ana, () => ({ sealed: 9 }))
  t.strictSame([await names(states), await names(batches), owners.ofKey('k')], [[], [], undefined])
})
