import { readFileSync } from 'node:fs'
import { gzipSync } from 'node:zlib'
import * as fc from 'fast-check'
import t from 'tap'
import { BATCH_POINTS_MAX, reportWearableFile } from '../../add-ons/devices/interop/read.ts'
import { CORPUS_ABSENT, corpusPath } from '../helpers/corpus.ts'
import { appleExport, appleRecord, readWearable } from '../helpers/inputs/wearable-files.ts'

const corpus = corpusPath('wearables/made-up')
const SLEEP = 'HKCategoryTypeIdentifierSleepAnalysis'

t.test('the sample gives its expected totals', { skip: !corpus && CORPUS_ABSENT }, async (t) => {
  const expected = JSON.parse(readFileSync(`${corpus}/expected.json`, 'utf8'))['apple-export.xml']
  const { report } = await readWearable(readFileSync(`${corpus}/apple-export.xml`))
  const totals = (name: string) => report.measures.find(({ measure }) => measure === name)!
  t.equal(report.points, expected.topLevelRecords)
  t.equal(report.repeated, expected.recordsRepeatedInsideCorrelations)
  for (const [type, measure, factor = 1] of [
    ['HeartRate', 'heart-rate'],
    ['StepCount', 'steps'],
    ['BodyMass', 'body-mass'],
    ['OxygenSaturation', 'oxygen-saturation', 100],
    ['BloodPressureSystolic', 'systolic-pressure'],
    ['BloodPressureDiastolic', 'diastolic-pressure'],
  ] as const) {
    const { count, sum } = expected.byType[`HKQuantityTypeIdentifier${type}`]
    t.has(totals(measure), { count, sum: sum * factor }, measure)
  }
  t.equal(totals('sleep-duration').count, expected.byType[SLEEP].count)
  t.same(
    Object.fromEntries(totals('steps').sources.map(({ source, sum }) => [source, sum])),
    expected.stepsBySource,
  )
  t.equal(totals('steps').sourcesOverlap, true)
  t.match(report.notes, [/^Steps: the sources overlap/])
})

t.test('units are converted, and an unknown one is refused', async (t) => {
  const { points } = await readWearable(
    appleExport(
      appleRecord('BodyMass', 200, 'lb'),
      appleRecord('BodyTemperature', 98.6, 'degF'),
      appleRecord('BloodGlucose', 5, 'mmol&lt;180.1558800000541&gt;/L'),
      appleRecord('DistanceWalkingRunning', 2, 'mi'),
      appleRecord('OxygenSaturation', 0.97, '%'),
      appleRecord('Height', 6, 'ft'),
      appleRecord('ActiveEnergyBurned', 418.4, 'kJ'),
    ),
  )
  t.same(
    points.map(({ value }) => value),
    [90.718474, 37, 90.07794, 3218.688, 97, 182.88, 100],
  )
  for (const unit of ['km', '', 'constructor']) {
    await t.rejects(readWearable(appleExport(appleRecord('BodyMass', 70, unit))), {
      code: 'WEARABLE_UNIT',
      details: { line: 2, file: 'input' },
    })
  }
})

t.test('sleep, time in bed, and what is not mapped stay apart', async (t) => {
  const sleep = (kind: string) => appleRecord(SLEEP, `HKCategoryValueSleepAnalysis${kind}`, '')
  const { values, unmapped } = await readWearable(
    appleExport(
      ...['InBed', 'AsleepREM', 'Asleep', 'Awake'].map(sleep),
      appleRecord('VO2Max', 40, 'mL/min·kg'),
      appleRecord('HeartRate', 0, 'count/min'),
      appleRecord('StepCount', 5, 'count', { endDate: '2025-03-02 08:00:00 -0500' }),
      '<Workout><WorkoutStatistics startDate="a" startDate="b"/></Workout>',
    ),
  )
  t.same([values('sleep-duration'), values('time-in-bed')], [[10, 10], [10]])
  t.same(unmapped, [
    '1 HKCategoryValueSleepAnalysisAwake: no measure',
    '1 HKQuantityTypeIdentifierVO2Max: no measure',
    '1 heart-rate: implausible value',
    '1 steps: ends before it starts',
    '1 Workout: no measure',
  ])
})

t.test('a pressure counts once, wherever its Correlation stands', async (t) => {
  const record = appleRecord('BloodPressureSystolic', 120, 'mmHg')
  const nested = `<Correlation>${record}</Correlation>`
  for (const lines of [[record, nested], [nested, record], [nested]]) {
    const { values, report } = await readWearable(appleExport(...lines))
    t.same([values('systolic-pressure'), report.repeated], [[120], lines.length - 1])
  }
})

t.test('bad input is refused with its cause', async (t) => {
  const good = appleExport(appleRecord('HeartRate', 60, 'count/min'))
  for (const [content, code, message] of [
    [`<!DOCTYPE HealthData [<!ENTITY a "b">]>${good}`, 'WEARABLE_INVALID', /defines entities/],
    [good.replace('Watch', '&a;'), 'WEARABLE_INVALID', /not well-formed/],
    [good.slice(0, -15), 'WEARABLE_INVALID', /cut short/],
    [good.replace('value=', 'value="1" value='), 'WEARABLE_INVALID', /not well-formed/],
    [good.replace('"60"', '""'), 'WEARABLE_INVALID', /not a number/],
    [good.replace(' -0500', ''), 'WEARABLE_INVALID', /no time like/],
    [gzipSync(good).subarray(0, -9), 'WEARABLE_INVALID', /gzip/],
    [`<HealthData><Record type="${'x'.repeat(2 ** 21)}`, 'WEARABLE_TOO_LARGE', /limit/],
    [`<HealthData>${'<a>'.repeat(20)}`, 'WEARABLE_TOO_LARGE', /limit/],
    ['PK\x03\x04', 'WEARABLE_INVALID', /ZIP archive is damaged/],
    ['<ClinicalDocument/>', 'WEARABLE_FORMAT', /export_cda/],
  ] as const)
    await t.rejects(readWearable(content), { code, message })
})

t.test('a record that is not read cannot refuse the file, or hide the next', async (t) => {
  const steps = appleRecord('StepCount', 512, 'count', { sourceName: 'A&amp;B' })
  for (const text of ['Oat\vbar', '\0', '&#11;', '&#x1F;', 'M&M', '&nbsp;', '<5 g', '\uffff']) {
    const food = appleRecord('DietaryProtein', 12, 'g', { sourceName: text })
    const note = `><MetadataEntry key="HKFoodType" value="${text}"/></Record>`
    const content = appleExport(' '.repeat(20_000), food, steps.replace('/>', note), food)
    for (const chunk of [Infinity, 3]) {
      const { points } = await readWearable(content, {}, chunk)
      t.match(points, { length: 1, 0: { value: 512, source: /^A&B$/ } }, JSON.stringify(text))
    }
  }
})

t.test('any records come back, in any encoding and chunks', async (t) => {
  const record = fc.record({
    value: fc.integer({ min: 0, max: 9999 }),
    seconds: fc.integer({ min: 0, max: 2e9 }),
    source: fc.constantFrom('Zoë’s Watch', '手表'),
  })
  const encode = fc.constantFrom<(text: string) => Uint8Array>(
    (text) => Buffer.from(text),
    (text) => gzipSync(text),
    (text) => Buffer.from(`\ufeff${text}`, 'utf16le'),
  )
  const property = fc.property(
    fc.array(record, { maxLength: 200, size: 'max' }),
    encode,
    fc.integer({ min: 50, max: 999 }),
    async (records, bytesOf, chunk) => {
      const lines = records.map(({ value, seconds, source }) => {
        const time = `${new Date((seconds + 19_800) * 1000).toISOString().slice(0, 19).replace('T', ' ')} +0530`
        return appleRecord('StepCount', value, 'count', {
          startDate: time,
          endDate: time,
          sourceName: source,
        })
      })
      const { points } = await readWearable(bytesOf(appleExport(...lines)), {}, chunk)
      t.strictSame(
        points,
        records.map(({ value, seconds, source }) => ({
          measure: 'steps',
          startMs: seconds * 1000,
          endMs: seconds * 1000,
          value,
          source,
        })),
      )
    },
  )
  await fc.assert(property, { seed: 1, numRuns: 20 })
})

t.test('a large export is never held whole', async (t) => {
  const chunkCount = 300
  const perChunk = 400
  let written = 0
  let received = 0
  let heldMax = 0
  async function* open() {
    yield Buffer.from('<HealthData>')
    for (let chunk = 0; chunk < chunkCount; chunk++) {
      written += perChunk
      heldMax = Math.max(heldMax, written - received)
      const others = Array.from({ length: 10 }, (_, at) =>
        appleRecord(`Other${chunk}_${at}`, 1, ''),
      )
      const steps = Array.from({ length: perChunk }, (_, at) => {
        const time = new Date((written + at) * 1000).toISOString()
        return appleRecord('StepCount', 2, 'count', { startDate: time, endDate: time })
      })
      yield Buffer.from(steps.join('') + others.join(''))
    }
    yield Buffer.from('</HealthData>')
  }
  const report = await reportWearableFile(
    { name: 'large', inFolder: false, open },
    {},
    (points) => (received += points.length),
  )
  t.has(report.measures[0], { count: chunkCount * perChunk, sum: 2 * received })
  t.ok(heldMax <= BATCH_POINTS_MAX, `at most ${heldMax} records were read and not yet handed on`)
  t.equal(report.unmapped.length, 1001, 'the list of types is bounded')
  t.equal(
    report.unmapped.reduce((sum, { count }) => sum + count, 0),
    chunkCount * 10,
  )
})
