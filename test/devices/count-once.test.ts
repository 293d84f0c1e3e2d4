// A wearable's time counts once: overlapping exports, in any order and any time zone.
import { deepStrictEqual, ok } from 'node:assert'
import * as fc from 'fast-check'
import t from 'tap'
import { mergeBatches, sumOf } from '../../add-ons/devices/client/series.ts'
import { appleExport, appleRecord, readWearable } from '../helpers/inputs/wearable-files.ts'

const RUNS = { seed: 99, numRuns: 60 }
const MINUTE = 60_000
const DAY = 1440 * MINUTE
/** The clocks of Chicago change on the fifth day. */
const FIRST_DAY = Date.UTC(2026, 2, 4)
const zones = fc.constantFrom(
  undefined,
  'America/Chicago',
  'America/Los_Angeles',
  'Asia/Kathmandu',
  'Asia/Tokyo',
  'Pacific/Auckland',
)

const merged = (lists, measure = 'steps', source = 'Fitbit') =>
  mergeBatches(
    lists.map((points, receivedMs) => ({ key: 'k', measure, source, points, receivedMs })),
    new Map(),
  )[0].points
const valuesOf = (points) => points.map(([, , value]) => value)
const text = (ms) => new Date(ms).toISOString().slice(0, 16).replace('T', ' ')

async function imported(content, timeZone, measure) {
  const { points } = await readWearable(content, { timeZone })
  return points
    .filter((point) => point.measure === measure)
    .map(({ startMs, endMs, value }) => [startMs, endMs, value])
}

t.test('each day has the steps of the newest export that holds it', async (t) => {
  const steps = fc.array(fc.integer({ min: 1, max: 30_000 }), { minLength: 1, maxLength: 6 })
  const exports = fc.uniqueArray(fc.record({ last: fc.nat(9), steps, zone: zones }), {
    selector: ({ last }) => last,
    minLength: 1,
    maxLength: 4,
  })
  const property = fc.property(exports, async (given) => {
    const daysOf = ({ last, steps }) => steps.map((count, back) => [last - back, count])
    const newest = new Map(given.toSorted((a, b) => a.last - b.last).flatMap(daysOf))
    const lists = []
    for (const each of given) {
      const rows = daysOf(each).map(
        ([day, count]) => `${text(FIRST_DAY + day * DAY).slice(0, 10)},${count}`,
      )
      lists.push(await imported(`Date,Steps\n${rows.join('\n')}`, each.zone, 'steps'))
    }
    const expected = [...newest].sort(([a], [b]) => a - b).map(([, count]) => count)
    deepStrictEqual(valuesOf(merged(lists)), expected)
    deepStrictEqual(valuesOf(merged([...lists.toReversed(), lists[0]])), expected)
  })
  await t.resolves(fc.assert(property, RUNS))
})

t.test('of two exports of one day, the later has the larger total, in any zone', async (t) => {
  const day = (count, zone) => imported(`Date,Steps\n2026-04-16,${count}`, zone, 'steps')
  const partial = await day(5200, 'America/Chicago')
  const whole = await day(9100, undefined)
  t.strictSame([merged([partial, whole]), merged([whole, partial])], [whole, whole])
  const corrected = await day(9100, 'Asia/Tokyo')
  t.strictSame(merged([whole, corrected]), corrected, 'the zone of the later import stays')
})

t.test('nights and naps count once, although another zone moves them apart', async (t) => {
  const sleep = fc.record({ start: fc.nat(180), length: fc.integer({ min: 90, max: 500 }) })
  const part = fc.record({ from: fc.nat(3), to: fc.integer({ min: 4, max: 8 }), zone: zones })
  const property = fc.property(
    fc.array(sleep, { minLength: 8, maxLength: 8 }),
    fc.array(part, { minLength: 2, maxLength: 3 }),
    async (nights, parts) => {
      const rows = nights.map(({ start, length }, day) => {
        const startMs = FIRST_DAY + day * DAY + (1260 + start) * MINUTE
        return `${text(startMs)},${text(startMs + length * MINUTE)},${60 + day}`
      })
      const lists = []
      for (const { from, to, zone } of parts) {
        const content = `Start Time,End Time,Minutes Asleep\n${rows.slice(from, to).join('\n')}`
        lists.push(await imported(content, zone, 'sleep-duration'))
      }
      const expected = nights
        .map((_, day) => 60 + day)
        .filter((_, day) => parts.some(({ from, to }) => day >= from && day < to))
      deepStrictEqual(valuesOf(merged(lists, 'sleep-duration')), expected)
    },
  )
  await t.resolves(fc.assert(property, RUNS))
})

t.test('an edited night replaces its earlier version', async (t) => {
  const before = [[0, 480 * MINUTE, 420]]
  const after = [
    [30 * MINUTE, 450 * MINUTE, 400],
    [DAY, DAY + 400 * MINUTE, 390],
  ]
  t.strictSame(merged([after, before], 'sleep-duration'), after)
})

t.test("a sensor's readings count once in any zone, and a device's are never moved", async (t) => {
  const readings = (from, to, hours) =>
    Array.from({ length: to - from }, (_, at) => {
      const ms = FIRST_DAY + (from + at) * 5 * MINUTE + hours * 60 * MINUTE
      return [ms, ms, 70 + (((from + at) ** 2 * 31) % 211)]
    })
  const glucose = (lists, source = 'LibreView') => merged(lists, 'interstitial-glucose', source)
  t.strictSame(glucose([readings(0, 90, 0), readings(0, 90, -2)]), readings(0, 90, -2))
  t.equal(glucose([readings(50, 150, 6), readings(0, 90, 0)]).length, 150)
  t.strictSame(glucose([readings(0, 90, 0), readings(90, 150, 0)]), readings(0, 150, 0))
  t.equal(glucose([readings(0, 90, 0), readings(0, 90, 9)], 'Sensor').length, 180)
})

t.test(
  'time asleep is the time that the records cover, in the preview and the chart',
  async (t) => {
    const period = fc.tuple(fc.nat(40), fc.integer({ min: 1, max: 20 }))
    const property = fc.property(fc.array(period, { minLength: 1 }), async (periods) => {
      const date = (minute) => `${text(FIRST_DAY + minute * MINUTE)}:00 +0000`
      const content = appleExport(
        ...periods.map(([start, length]) =>
          appleRecord(
            'HKCategoryTypeIdentifierSleepAnalysis',
            'HKCategoryValueSleepAnalysisAsleepCore',
            '',
            { startDate: date(start), endDate: date(start + length) },
          ),
        ),
      )
      const minutes = new Set(
        periods.flatMap(([start, length]) => Array.from({ length }, (_, at) => start + at)),
      )
      const { report } = await readWearable(content)
      const chart = merged([await imported(content, undefined, 'sleep-duration')], 'sleep-duration')
      deepStrictEqual([report.measures[0].sum, sumOf(chart)], [minutes.size, minutes.size])
      const isOverlapping = periods.reduce((sum, [, length]) => sum + length, 0) > minutes.size
      deepStrictEqual(report.notes.length, isOverlapping ? 1 : 0)
    })
    await t.resolves(fc.assert(property, RUNS))
  },
)

t.test('no two periods overlap, the order is irrelevant, and a lone one stays', async (t) => {
  const point = fc
    .tuple(fc.nat(60), fc.integer({ min: 1, max: 9 }), fc.nat(50))
    .map(([start, length, value]) => [start, start + length, value])
  const holds = (lists) => {
    const points = merged(lists)
    ok(points.every(([start], at) => at === 0 || points[at - 1][1] <= start))
    deepStrictEqual(merged([...lists.toReversed(), ...lists]), points)
    const all = lists.flat()
    const lone = all.filter((a) => all.every((b) => a === b || a[1] <= b[0] || b[1] <= a[0]))
    ok(lone.every((each) => points.includes(each)))
  }
  const lists = fc.array(fc.array(point, { maxLength: 5 }), { minLength: 1, maxLength: 4 })
  await t.resolves(fc.assert(fc.property(lists, holds), { ...RUNS, numRuns: 500 }))
})
