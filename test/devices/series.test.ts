// Stored series: their encoding as FHIR, and what a reader makes of them.
import { isDeepStrictEqual } from 'node:util'
import { inflateSync } from 'node:zlib'
import * as fc from 'fast-check'
import t from 'tap'
import { parseDeviceEntry } from '../../add-ons/devices/client/entries.ts'
import {
  dailyValues,
  downsample,
  mergeBatches,
  theftsIn,
} from '../../add-ons/devices/client/series.ts'
import { noticeObservation, seriesObservation } from '../../add-ons/devices/gateway/observations.ts'
import { judgeSensitivity } from '../../interop/fhir/sensitivity.ts'
import { loadValidator } from '../../interop/validation/validate.ts'
import { MEASURES } from '../../primitives/terminology/measures.ts'

const RUNS = { seed: 26, numRuns: 60 }
const NONE = new Map()
const key = '1'.repeat(64)
const about = { patient: '2'.repeat(64), account: '3'.repeat(64), member: 1 }
const signed = { key, seed: '4'.repeat(64), signature: '5'.repeat(128) }
const batch = (points, more = {}) => {
  return { ...signed, measure: 'steps', source: '', receivedMs: 1, points, ...more }
}
const jsonOf = ({ bytes }) => JSON.parse(new TextDecoder().decode(bytes))
const pointsWithin = (max, value) =>
  fc.array(
    fc
      .tuple(fc.integer({ min: 0, max }), fc.nat(2), value)
      .map(([at, span, v]) => [at, at + span, v]),
    { minLength: 1, maxLength: 30 },
  )

t.test('batches come back from an Observation exactly', async (t) => {
  const lists = fc.array(pointsWithin(2 ** 41, fc.double({ min: 0, max: 2e6, noNaN: true })), {
    minLength: 1,
  })
  const property = fc.property(lists, async (given) => {
    const batches = given.map((points) => batch(points))
    const entry = await parseDeviceEntry((await seriesObservation(about, batches, NONE)).bytes)
    return isDeepStrictEqual(entry.batches, batches)
  })
  await t.resolves(fc.assert(property, RUNS))
})

t.test('a damaged series is an error, and another resource is no series', async (t) => {
  const json = jsonOf(await seriesObservation(about, [batch([[1, 2, 3]])], NONE))
  json.extension[1].valueBase64Binary = json.extension[1].valueBase64Binary.slice(0, 24)
  const parse = (value) => parseDeviceEntry(Buffer.from(JSON.stringify(value)))
  await t.rejects(parse(json), { code: 'DEVICE_SERIES_INVALID' })
  t.equal(await parse({ resourceType: 'Device' }), undefined)
})

t.test('any order, division and repetition gives the same series', async (t) => {
  const holds = (points, picks) => {
    // Totals that overlap count once, which count-once.test.ts checks.
    const beats = (some) => batch(some, { measure: 'heart-rate' })
    const pieces = picks.map((pick) => beats(pick.map((at) => points[at % points.length])))
    const [{ points: merged }] = mergeBatches([...pieces, beats(points.toReversed())], NONE)
    const expected = [...new Set(points.map(String))].map((each) => each.split(',').map(Number))
    expected.sort((a, b) => a[0] - b[0] || a[1] - b[1] || a[2] - b[2])
    return isDeepStrictEqual(merged, expected)
  }
  const picks = fc.array(fc.array(fc.nat()))
  await t.resolves(fc.assert(fc.property(pointsWithin(9, fc.nat(2)), picks, holds), RUNS))
})

t.test('sources and devices stay apart, and a day has one total', async (t) => {
  const day = new Date(2025, 2, 9).getTime()
  const hour = 3_600_000
  const points = [1, 20, 30].map((at) => [day + at * hour, day + (at + 1) * hour, at])
  const batches = [{}, { source: 'Phone' }, { key: '9'.repeat(64) }].map((of) => batch(points, of))
  const totals = [
    [day, 21],
    [new Date(2025, 2, 10).getTime(), 30],
  ]
  t.strictSame(mergeBatches(batches, NONE).map(dailyValues), [totals, totals, totals])
})

t.test('a theft marks later points, and all that arrived later', async (t) => {
  const marker = (sinceMs) => ({ facts: { kind: 'stolen', key, measure: 'steps', sinceMs } })
  const thefts = theftsIn([marker(200), marker(100), marker(300)])
  const honest = batch(
    [10, 99, 100].map((at) => [at, at, 1]),
    { receivedMs: 99 },
  )
  const backdated = batch(
    [10, 20].map((at) => [at, at, 1]),
    { receivedMs: 100 },
  )
  const [{ points, suspect }] = mergeBatches([backdated, honest], thefts)
  t.strictSame([points.map(([at]) => at), suspect], [[10, 99], 2])
  t.equal(jsonOf(await seriesObservation(about, [honest], thefts)).valueQuantity.value, 2)
})

t.test('downsampling keeps the order and the extremes', async (t) => {
  const holds = (values, max) => {
    const kept = downsample(
      values.map((value, at) => [at, at, value]),
      max,
    )
    const has = (value) => kept.some(([, each]) => each === value)
    const isOrdered = kept.every(([at], i) => i === 0 || kept[i - 1][0] < at)
    return kept.length <= max && isOrdered && has(Math.min(...values)) && has(Math.max(...values))
  }
  const values = fc.array(fc.nat(50), { minLength: 1, maxLength: 200, size: 'max' })
  await t.resolves(fc.assert(fc.property(values, fc.integer({ min: 2, max: 30 }), holds), RUNS))
})

/** The labeller closes what it cannot read, so it gets the series without its compression. */
function inflated(json) {
  const series = json.extension[1]
  if (series !== undefined) {
    const text = inflateSync(Buffer.from(series.valueBase64Binary, 'base64'))
    series.valueBase64Binary = text.toString('base64')
  }
  return json
}

t.test('every entry is valid R4, and the labeller agrees with its level', async (t) => {
  const validator = await loadValidator()
  for (const [measure, { min }] of Object.entries(MEASURES)) {
    const point = [1e12, 1e12, min]
    const batches = [batch([point], { measure, source: 'Ana’s watch' })]
    const alert = { kind: 'alert', key, measure, carer: key, point, receivedMs: 1e12, below: 400 }
    const resources = [
      await seriesObservation(about, batches, NONE),
      await seriesObservation(about, batches, new Map([[key, 0]])),
      noticeObservation(about, alert),
      noticeObservation(about, { kind: 'stolen', key, measure, sinceMs: 1e12 }),
    ]
    const verdicts = resources.map((each) => [
      validator.validate(jsonOf(each)).filter(({ severity }) => severity === 'error'),
      judgeSensitivity('Observation', inflated(jsonOf(each))).confidentiality,
      each.confidentiality,
    ])
    t.strictSame(
      verdicts,
      resources.map(() => [[], 'N', 'N']),
      measure,
    )
  }
  const telling = [batch([[1, 1, 1]], { source: 'HIV clinic pedometer' })]
  t.equal((await seriesObservation(about, telling, NONE)).confidentiality, 'V')
})
