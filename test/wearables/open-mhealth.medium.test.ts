import { globSync, readFileSync } from 'node:fs'
import * as fc from 'fast-check'
import t from 'tap'
import { headerCheck, mappingOf } from '../../add-ons/devices/interop/omh-rules.ts'
import { loadSchemas } from '../../add-ons/devices/interop/omh-schema-folders.ts'
import { errorCode } from '../../primitives/error.ts'
import { CORPUS_ABSENT, corpusPath } from '../helpers/corpus.ts'
import { ndjson } from '../helpers/inputs/fhir-files.ts'
import { dataPoint, readWearable } from '../helpers/inputs/wearable-files.ts'

const corpus = corpusPath('wearables')
const withCorpus = { skip: !corpus && CORPUS_ABSENT }
const at = { effective_time_frame: { date_time: '2025-03-03T08:00:00+01:00' } }
const during = (time_interval: object) => ({ effective_time_frame: { time_interval } })
const pulse = (value: number, more: object = {}, header: object = {}) =>
  dataPoint(
    'omh:heart-rate:2.0',
    { heart_rate: { value, unit: 'beats/min' }, ...at, ...more },
    header,
  )

function samples() {
  const cwd = `${corpus}/openmhealth/test-data`
  return globSync('**/*.json', { cwd }).map((path) => {
    const [namespace = '', name = '', version = '', verdict] = path.split('/')
    const text = readFileSync(`${cwd}/${path}`, 'utf8')
    const id = { namespace, name, version }
    const schema = `${namespace}:${name}:${version}`
    return { path, id, schema, text, isValid: verdict === 'shouldPass' }
  })
}

/** Any error but a verdict fails the test. */
const accepts = (reading: Promise<unknown>) =>
  reading.then(
    () => true,
    (error) => (errorCode(error) === 'WEARABLE_INVALID' ? false : Promise.reject(error)),
  )

t.test('with the published schemas, every sample gets its verdict', withCorpus, async (t) => {
  const schemas = await loadSchemas([`${corpus}/openmhealth/schema`, `${corpus}/ieee-1752`])
  const all = samples()
  const wrong = [] as string[]
  for (const { path, schema, text, isValid } of all) {
    if ((await accepts(readWearable(text, { schemas, bodySchema: schema }))) !== isValid)
      wrong.push(path)
  }
  t.same([all.length, wrong], [423, []])
  const unmapped = dataPoint('omh:geoposition:1.0', {})
  await t.rejects(readWearable(unmapped, { schemas }), { code: 'WEARABLE_INVALID' })
})

t.test(
  'without schemas, the samples of mapped schemas get their verdict',
  withCorpus,
  async (t) => {
    const wrong: string[] = []
    let count = 0
    for (const { path, id, schema, text, isValid } of samples()) {
      const json = JSON.parse(text)
      let verdict: boolean
      if (id.name === 'header') verdict = headerCheck('omh')(json) === undefined
      else if (id.name === 'data-point') verdict = await accepts(readWearable(json))
      else if (mappingOf(id)) verdict = await accepts(readWearable(dataPoint(schema, json)))
      else continue
      count++
      if (verdict !== isValid) wrong.push(path)
    }
    t.same([count, wrong], [176, []])
  },
)

t.test('a missing folder of schemas is named', withCorpus, async (t) => {
  const schemas = await loadSchemas([`${corpus}/openmhealth/schema/omh`])
  await t.rejects(readWearable(dataPoint('omh:blood-pressure:4.0', {}), { schemas }), {
    code: 'WEARABLE_SCHEMAS',
    details: { missing: /ieee-1752/ },
  })
  await t.rejects(loadSchemas([`${corpus}/made-up`]), { code: 'WEARABLE_SCHEMAS' })
})

t.test('an array and NDJSON give the same points', async (t) => {
  const property = fc.property(
    fc.array(fc.integer({ min: 30, max: 220 }), { minLength: 1 }),
    async (rates) => {
      const all = rates.map((rate) =>
        pulse(rate, {}, { acquisition_provenance: { source_name: 'Band' } }),
      )
      const ms = Date.UTC(2025, 2, 3, 7)
      const expected = rates.map((value) => ({
        measure: 'heart-rate',
        startMs: ms,
        endMs: ms,
        value,
        source: 'Band',
      }))
      for (const content of [all, ndjson(...all), { shim: 'band', body: all }])
        t.strictSame((await readWearable(content, {}, 13)).points, expected)
    },
  )
  await fc.assert(property, { seed: 4, numRuns: 15 })
})

t.test('an IEEE data series, with each kind of interval', async (t) => {
  const time = '2025-03-03T06:00:00Z'
  const duration = { value: 2, unit: 'h' }
  const header = {
    uuid: '123e4567-e89b-12d3-a456-426655440000',
    source_creation_date_time: time,
    schema_id: { namespace: 'ieee', name: 'total-sleep-time', version: '1.0' },
  }
  const body = [
    { start_date_time: time, duration },
    { end_date_time: time, duration },
  ].map((interval) => ({ total_sleep_time: { value: 1.5, unit: 'h' }, ...during(interval) }))
  const { values, periods } = await readWearable({ header, body })
  t.same(values('sleep-duration'), [90, 90])
  t.same(periods('sleep-duration'), [
    '2025-03-03T06:00 2025-03-03T08:00',
    '2025-03-03T04:00 2025-03-03T06:00',
  ])
})

t.test('what is not a measurement is counted, not mapped', async (t) => {
  const glucose = (specimen_source: string) =>
    dataPoint('omh:blood-glucose:3.0', {
      blood_glucose: { value: 90, unit: 'mg/dL' },
      specimen_source,
      ...at,
    })
  const { points, unmapped } = await readWearable([
    pulse(180, { descriptive_statistic: 'maximum' }),
    dataPoint('omh:step-count:1.0', { step_count: 5 }),
    dataPoint('omh:heart-rate:9.0', {}),
    glucose('urine'),
    glucose('interstitial fluid'),
  ])
  t.same(
    points.map(({ measure }) => measure),
    ['interstitial-glucose'],
  )
  t.same(unmapped, [
    '1 omh:heart-rate:2.0: a statistic, not a measurement',
    '1 omh:step-count:1.0: no time',
    '1 omh:heart-rate:9.0: no measure, not validated',
    '1 omh:blood-glucose:3.0: not measured in blood',
  ])
})

t.test('bad input is refused with its line', async (t) => {
  const second = (bad: object, code: string, details: object = {}) =>
    t.rejects(readWearable(ndjson(pulse(60, {}, { user_id: 'a' }), bad)), {
      code,
      details: { line: 2, ...details },
    })
  await second(pulse(60, { heart_rate: { value: 1, unit: 'Hz' } }), 'WEARABLE_INVALID', {
    rule: /heart_rate\/unit .*beats\/min/,
  })
  await second(pulse(60, {}, { id: 1 }), 'WEARABLE_INVALID', { schema: 'omh:header' })
  await second({}, 'WEARABLE_INVALID')
  await second(pulse(60, {}, { user_id: 'b' }), 'WEARABLE_SEVERAL_PEOPLE')
  await t.rejects(readWearable(pulse(60).body as object), {
    code: 'WEARABLE_FORMAT',
    message: /--body-schema/,
  })
  await t.rejects(readWearable('{"header":'), { code: 'WEARABLE_INVALID' })
})

t.test('any JSON in any field gives finite points or one of our errors', async (t) => {
  const start_date_time = '2025-03-03T06:00:00Z'
  const good = dataPoint('omh:step-count:3.0', {
    step_count: { value: 5, unit: 'steps' },
    ...during({ start_date_time, duration: { value: 1, unit: 'h' } }),
  })
  const keys = [...JSON.stringify(good).matchAll(/"(\w+)":/g)].map(([, key]) => key)
  const property = fc.property(
    fc.constantFrom(...keys),
    fc.jsonValue({ maxDepth: 2 }),
    (key, other) =>
      readWearable(JSON.stringify(good, (name, value) => (name === key ? other : value))).then(
        ({ points }) =>
          points.every(({ startMs, endMs, value }) => Number.isFinite(startMs + endMs + value)),
        (error) => errorCode(error)?.startsWith('WEARABLE_') === true,
      ),
  )
  await t.resolves(fc.assert(property, { seed: 5, numRuns: 300 }))
})
