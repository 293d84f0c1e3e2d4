// The estimate of growth, from hourly measurements under a fake clock.
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import t from 'tap'
import { DAY_MS } from '../../../primitives/time.ts'
import { growthPerDay, withMeasurement } from '../../../storage/growth/estimate.ts'

const START_MS = Date.UTC(2027, 0, 4)
const atHour = (hour) => START_MS + (hour * DAY_MS) / 24

/** Measures `bytesAt(hour)` every hour, and returns the estimate at the end of each day. */
function estimates(days, bytesAt, isRunning = () => true) {
  let lows = []
  return Array.from({ length: days }, (_, day) => {
    for (let hour = 24 * day; hour < 24 * (day + 1); hour++)
      if (isRunning(hour)) lows = withMeasurement(lows, bytesAt(hour), atHour(hour))
    assert.ok(lows.length <= 37)
    return growthPerDay(lows, atHour(24 * day + 23))
  })
}

const check = (t, property) => t.resolves(fc.assert(property, { seed: 1, numRuns: 100 }))
const perHour = fc.integer({ min: 0, max: 1e8 })
const someHour = fc.nat(24 * 45)
const huge = fc.integer({ min: 1e9, max: 1e13 })

t.test('growth is not known for eight days, and is then exact', async (t) => {
  t.strictSame(
    estimates(10, (hour) => 5 * hour),
    [...Array(8).fill(undefined), 120, 120],
  )
  t.equal(estimates(10, (hour) => 1000 - hour).at(-1), 0, 'a store that shrinks does not grow')
})

t.test('a first load, a prune and compactions never move the estimate', async (t) => {
  const load = fc.record({ from: someHour, hours: fc.integer({ min: 1, max: 48 }), bytes: huge })
  const prune = fc.record({ at: someHour, bytes: huge })
  const compactions = fc.record({ first: fc.integer({ min: 1, max: 23 }), bytes: huge })
  await check(
    t,
    fc.property(perHour, load, prune, compactions, (rate, load, prune, compactions) => {
      const bytesAt = (hour) =>
        rate * hour +
        Math.round(load.bytes * Math.min(1, Math.max(0, (hour - load.from) / load.hours))) -
        (hour >= prune.at ? prune.bytes : 0) +
        (hour % 24 >= compactions.first ? compactions.bytes : 0)
      for (const each of estimates(50, bytesAt).slice(8)) assert.equal(each, 24 * rate)
    }),
  )
})

t.test('a compaction that lasts over midnight does not move it', async (t) => {
  await check(
    t,
    fc.property(perHour, someHour, fc.nat(72), huge, (rate, from, hours, bytes) => {
      const bytesAt = (hour) => rate * hour + (hour >= from && hour < from + hours ? bytes : 0)
      for (const each of estimates(50, bytesAt).slice(8)) assert.equal(each, 24 * rate)
    }),
  )
})

t.test('a faster growth shows within five days', async (t) => {
  await check(
    t,
    fc.property(perHour, perHour, fc.integer({ min: 8, max: 40 }), (rate, more, day) => {
      const bytesAt = (hour) => rate * hour + more * Math.max(0, hour - 24 * day)
      assert.equal(estimates(day + 6, bytesAt).at(-1), 24 * (rate + more))
    }),
  )
})

t.test('a load that comes every week is growth', async (t) => {
  await check(
    t,
    fc.property(fc.nat(167), fc.nat(1e9), (offset, perDay) => {
      const bytesAt = (hour) => 7 * perDay * Math.floor((hour + offset) / 168)
      for (const each of estimates(45, bytesAt).slice(22)) assert.equal(each, perDay)
    }),
  )
})

t.test('days without a measurement delay the estimate, and do not change it', async (t) => {
  await check(
    t,
    fc.property(perHour, fc.uniqueArray(fc.nat(29), { maxLength: 15 }), (rate, missed) => {
      const isRunning = (hour) => !missed.includes(Math.floor(hour / 24))
      for (const [day, each] of estimates(30, (hour) => rate * hour, isRunning).entries()) {
        const measured = day - missed.filter((other) => other < day).length
        assert.equal(each, measured < 8 ? undefined : 24 * rate)
      }
    }),
  )
})

t.test('a history that is stale, or dated by a wrong clock, gives no estimate', async (t) => {
  let lows = []
  for (let day = 0; day < 20; day++) lows = withMeasurement(lows, day, atHour(24 * day))
  t.equal(growthPerDay(lows, atHour(24 * 20)), 1)
  t.equal(growthPerDay(lows, atHour(24 * 100)), undefined)
  t.equal(growthPerDay(lows, atHour(0)), undefined)
  t.equal(withMeasurement(lows, 5, atHour(-24)).length, 1)
})
