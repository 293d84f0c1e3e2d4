// The parts of reading that need no ledger: JSON, matching, sorting, cursors and references.
import { isDeepStrictEqual } from 'node:util'
import * as fc from 'fast-check'
import t from 'tap'
import { parseFhirJson } from '../../../gateway/fhir/json.ts'
import { Listing } from '../../../gateway/fhir/read/listing.ts'
import { Names, referencesIn, subjectIn } from '../../../interop/fhir/record-references.ts'
import { servedOf, withOnePatient } from '../../../gateway/fhir/read/served.ts'
import {
  dateTest,
  matchesToken,
  parseToken,
  splitAt,
} from '../../../gateway/fhir/search/matching.ts'
import { decides, outlineOf } from '../../../gateway/fhir/search/described.ts'
import { findMatches } from '../../../gateway/fhir/search/find.ts'
import { openCursor, selectPage, sealCursor } from '../../../gateway/fhir/search/paging.ts'
import { parametersOf } from '../../../gateway/fhir/search/parameters.ts'
import { parseQuery } from '../../../gateway/fhir/search/query.ts'
import { orderOf } from '../../../gateway/fhir/search/searchset.ts'
import { facetsOf } from '../../../interop/fhir/facets.ts'
import { mainCodings, recordDate } from '../../../interop/fhir/fields.ts'

const SEED = { seed: 26, numRuns: 200 }
const bytes = (text) => Buffer.from(text)
const observation = await parametersOf('Observation')
const query = (text) => parseQuery('Observation', new URLSearchParams(text), observation)
const served = (n, content, timeMs) => {
  const stored = {
    subject: new Uint8Array(32).fill(0xaa),
    record: new Uint8Array(32).fill(n),
    version: 2,
    descriptor: { codes: [] },
    bytes: bytes(typeof content === 'string' ? content : JSON.stringify(content)),
  }
  return servedOf(stored, timeMs)
}

t.test('every number keeps its text', async (t) => {
  const number = fc.stringMatching(/^-?(0|[1-9]\d{0,24})(\.\d{1,24})?([eE][+-]?\d{1,3})?$/)
  const property = fc.property(number, number, fc.string(), (a, b, text) => {
    const json = `{"a":${a},"b":[1,${b}],"c":${JSON.stringify(text)}}`
    const spaced = `{ "a" :\n ${a} , "b": [ 1, ${b}\t], "c": ${JSON.stringify(text)} }`
    return [json, spaced].every((each) => JSON.stringify(parseFhirJson(bytes(each))) === json)
  })
  await t.resolves(fc.assert(property, SEED))
})

t.test('a body that is not a JSON object is refused with its cause', async (t) => {
  const nested = (depth) => bytes(`${'{"a":'.repeat(depth)}1${'}'.repeat(depth)}`)
  t.ok(parseFhirJson(nested(64)))
  for (const [body, status, message] of [
    [nested(65), 400, /deeper than 64/],
    [Buffer.from([0x7b, 0xff, 0x7d]), 400, /not UTF-8/],
    [bytes('<?xml version="1.0"?><Patient/>'), 415, /XML/],
    [bytes('[]'), 400, /JSON object/],
    [undefined, 400, /JSON object/],
    [bytes('{"a":1,}'), 400, /not valid JSON at position 7/],
    [bytes('{"a":"never closed'), 400, /not valid JSON/],
  ])
    t.throws(() => parseFhirJson(body), { status, message })
})

t.test('tokens', async (t) => {
  const concept = { coding: [{ system: 'http://loinc.org', code: '1-8' }, { code: 'a,b|c' }] }
  const matches = (text, value = concept) =>
    splitAt(text, ',').some((each) => matchesToken(parseToken(each), value))
  for (const text of ['1-8', 'http://loinc.org|1-8', 'http://loinc.org|', 'x,1-8', '|a\\,b\\|c'])
    t.ok(matches(text), text)
  for (const text of ['1', '|1-8', 'other|1-8', 'other|', 'a,b']) t.notOk(matches(text), text)
  t.ok(matches('urn:mrn|7', { system: 'urn:mrn', value: '7' }))
  t.ok(matches('http://hl7.org/fhir/observation-status|final', 'final'))
  t.notOk(matches('Final', 'final'))
})

t.test('dates compare as ranges', async (t) => {
  const march = { start: '2024-03-01', end: '2024-03-31' }
  for (const [text, value, expected] of [
    ['2024', '2024-12-31T23:59:59.999Z', true],
    ['2024', '2024-12-31T23:00:00-02:00', true],
    ['2025', '2024-12-31T23:00:00-02:00', false],
    ['lt2024-03-09', '2024-03-09T00:30:00+11:00', false],
    ['2024-03-09T21:15', '2024-03-09T21:15:10-05:00', true],
    ['2024-03-09T21:15Z', '2024-03-09T21:15:10-05:00', false],
    ['2024-03-09', { start: '2024-03-09T18:00:00-07:00', end: '2024-03-09T23:00:00-07:00' }, true],
    ['2024-02', '2024-02-29', true],
    ['2024-03-09', '2024-03', false],
    ['ne2024-03-09', '2024-03', true],
    ['ge2024-03-09', '2024-03', true],
    ['le2024-03-09', '2024-03', true],
    ['gt2024-03-09', '2024-03-09T23:00:00Z', false],
    ['ge2024-03-09', '2024-03-09T00:00:00Z', true],
    ['lt2024-03-09', '2024-03-09T00:00:00Z', false],
    ['2024-03-09T10:00 01:00', '2024-03-09T09:00:59Z', true],
    ['gt2024-03-09T10:00:00.123Z', '2024-03-09T10:00:00.124Z', true],
    ['gt2024-03-09T10:00:00.123Z', '2024-03-09T10:00:00.123Z', false],
    ['2024-03', march, true],
    ['sa2024-02', march, true],
    ['sa2024-03-01', march, false],
    ['eb2024-04', march, true],
    ['gt2999', { start: '2024' }, true],
    ['lt2024-03-02', { event: ['2024-05-01', '2024-03-01'] }, true],
    ['ne2024', 'in spring', false],
  ])
    t.equal(dateTest(text)(value), expected, `${text} on ${JSON.stringify(value)}`)
  for (const text of ['2023-02-29', '2024-13', 'xx2024', '24', '2024-03-09T25:00', 'ge'])
    t.equal(dateTest(text), undefined, text)
})

t.test("parameters follow R4's paths and choices", async (t) => {
  const { filters, valuesOf } = await parametersOf('MedicationRequest')
  t.same(valuesOf(filters.get('code'), { medicationCodeableConcept: { text: 'a' } }), [
    { text: 'a' },
  ])
  t.same(valuesOf(filters.get('code'), { medicationReference: { display: 'a' } }), [])
  t.same(valuesOf(filters.get('status'), { statusReason: { text: 'a' } }), [])
  t.same(valuesOf(observation.filters.get('date'), { effectiveInstant: 'x' }), ['x'])
})

t.test('a query is refused unless all of it is understood', async (t) => {
  for (const [text, message] of [
    ['colour=red', /"colour" is not supported.*patient, subject.*code.*_count/],
    ['code:exact=x', /modifier of code must be one of: missing, not, text/],
    ['code=', /code must be/],
    ['patient=a,', /empty value/],
    ['date=yesterday', /must be a date/],
    ['_count=-1', /whole number/],
    ['_sort=colour', /_sort must be one of: _id/],
    ['_include=Patient:link', /Observation:encounter/],
    ['_include=Observation:encounter:Patient', /target of _include/],
    ['_summary=short', /count, false/],
    ['_format=xml', /json/],
    [`code=${'a'.repeat(8000)}`, /at most 8000/],
  ])
    t.throws(() => query(text), { message }, text.slice(0, 40))
  t.match(query('_count=5000&_total=none&_totalMethod=count'), { count: 1000, hasTotal: false })
  t.equal(query('_summary=count&_count=5').count, 0)
})

t.test('sorting puts missing values last, and breaks ties by id', async (t) => {
  const dates = ['2024-03-09T01:00:00+05:00', undefined, '2024-03-08T22:00:00Z', '2020', '2020']
  const list = dates.map((effectiveDateTime, n) =>
    served(n, { resourceType: 'Observation', effectiveDateTime }),
  )
  const sorted = (text) =>
    selectPage(list.toReversed(), orderOf(query(text).sort, observation.valuesOf), 9).page.map(
      ({ record }) => record[0],
    )
  t.same(sorted('_sort=date'), [3, 4, 0, 2, 1])
  t.same(sorted('_sort=-date'), [2, 0, 3, 4, 1])
  t.same(sorted('_sort=date,-_id'), [4, 3, 0, 2, 1])
})

t.test('pages hold each result once, also when earlier results go away', async (t) => {
  const key = new Uint8Array(32)
  const values = fc.array(fc.option(fc.integer({ min: 0, max: 5 })))
  const property = fc.property(
    values,
    fc.integer({ min: 1, max: 4 }),
    fc.boolean(),
    (list, count, down) => {
      const order = { keyOf: (item) => item, descending: [down] }
      let items = list.map((value, id) => [value, id])
      const whole = selectPage(items, order, Infinity).page
      const seen = []
      for (let after; ;) {
        const { page, next } = selectPage(items, order, count, after)
        seen.push(...page)
        if (next === undefined) return JSON.stringify(seen) === JSON.stringify(whole)
        items = items.filter((each) => each !== page[0])
        after = openCursor(key, 'a', sealCursor(key, 'a', { query: '', after: next })).after
      }
    },
  )
  await t.resolves(fc.assert(property, SEED))
})

t.test('a cursor hides its query, and opens only for its caller', async (t) => {
  const key = new Uint8Array(32).fill(1)
  const cursor = sealCursor(key, 'lab', { query: 'code=secret', after: [1] })
  t.same(openCursor(key, 'lab', cursor), { query: 'code=secret', after: [1] })
  t.notOk(Buffer.from(cursor, 'base64url').includes('secret'))
  t.throws(() => openCursor(key, 'ward', cursor), { status: 400 })
  t.throws(() => openCursor(new Uint8Array(32), 'lab', cursor), { status: 400 })
  for (const bad of ['', 'x', cursor.slice(0, -4)])
    t.throws(() => openCursor(key, 'lab', bad), { status: 400 })
})

t.test('references find records by the names of their source', async (t) => {
  const names = new Names([
    { type: 'Encounter', id: 'a', sourceId: '1', fullUrl: 'https://one.example/Encounter/1' },
    { type: 'Encounter', id: 'b', sourceId: '1', fullUrl: 'https://two.example/Encounter/1' },
    { type: 'Condition', id: 'c', sourceId: 'x', fullUrl: 'https://one.example/Condition/x' },
    {
      type: 'Practitioner',
      id: 'd',
      fullUrl: 'urn:uuid:u',
      identifier: [{ system: 'npi', value: '9' }],
    },
  ])
  for (const [reference, from, id] of [
    ['Encounter/1', 'https://two.example/Observation/5', 'b'],
    ['https://one.example/Encounter/1/_history/2', undefined, 'a'],
    ['Encounter/1', undefined, undefined],
    ['Condition/x', undefined, 'c'],
    ['urn:uuid:x', undefined, 'c'],
    ['https://two.example/Condition/x', undefined, undefined],
    ['urn:uuid:u', undefined, 'd'],
    ['Practitioner?identifier=npi|9', undefined, 'd'],
    ['Practitioner?identifier=other|9', undefined, undefined],
  ])
    t.equal(names.find(reference, from)?.id, id, reference)

  const inner = { resourceType: 'Bundle', entry: [{ reference: 'c' }] }
  t.same(referencesIn({ a: [{ reference: 'a' }, { reference: '#b' }, null], inner }), [
    { reference: 'a' },
  ])
  for (const reference of ['urn:uuid:1', 'Patient/1', 'Patient?identifier=1', undefined])
    t.ok(subjectIn({ subject: { reference } }), String(reference))
  for (const reference of ['Group/1', '#p', 'https://one.example/Device/1'])
    t.notOk(subjectIn({ subject: { reference } }), reference)
})

t.test('a record is served under its id, and a file as a DocumentReference', async (t) => {
  const { json } = served(1, '{"resourceType":"Basic","id":"x","meta":{"source":"s"},"n":1.50}', 0)
  const meta = '{"source":"s","versionId":"2","lastUpdated":"1970-01-01T00:00:00.000Z"}'
  t.equal(
    JSON.stringify(json),
    `{"resourceType":"Basic","id":"${'01'.repeat(32)}","meta":${meta},"n":1.50}`,
  )
  for (const content of ['%PDF-1', '{"resourceType":', '{"a":1}', '']) {
    const { type, json: file } = served(1, content)
    t.equal(type, 'DocumentReference')
    t.equal(atob(file.content[0].attachment.data ?? ''), content)
  }
  const patients = [5, 9, 7].map((timeMs, n) => served(n, { resourceType: 'Patient' }, timeMs))
  t.same(
    withOnePatient(patients).map(({ id, record }) => [id, record[0]]),
    [['aa'.repeat(32), 1]],
  )
})

t.test('a descriptor decides a parameter only with the values of the body', async (t) => {
  const some = (shape) => fc.record(shape, { requiredKeys: [], noNullPrototype: true })
  const day = fc.constantFrom('2020', '2021-03-04', '2021-03-04T05:06:07Z')
  const coding = some({ system: fc.constant('urn:s'), code: fc.constantFrom('a', 'b') })
  const concept = some({ coding: fc.array(coding, { maxLength: 2 }) })
  const effective = fc.oneof(
    some({ effectiveDateTime: day }),
    some({ effectivePeriod: some({ start: day, end: day }) }),
    some({ effectiveTiming: some({ event: fc.array(day) }) }),
  )
  const decided = new Set()
  const agrees = (rest, when) => {
    const resourceType = 'Observation'
    const json = { resourceType, ...rest, ...when }
    const codes = mainCodings(resourceType, json)
    const date = recordDate(resourceType, json)
    const described = { resourceType, id: 'x', codes, date }
    const resource = { ...described, sensitivities: [], bytes: bytes(JSON.stringify(json)) }
    const { elements } = facetsOf(resource, () => undefined)
    const outline = outlineOf({ descriptor: { ...described, elements } })
    return [...observation.filters.values()]
      .filter((each) => decides(outline, each, observation) && decided.add(each.name))
      .every((each) =>
        isDeepStrictEqual(...[outline.json, json].map((one) => observation.valuesOf(each, one))),
      )
  }
  const rest = some({ code: concept, category: fc.array(concept), issued: day })
  await fc.assert(fc.property(rest, effective, agrees), SEED)
  t.same([...decided].sort(), ['code', 'date'])
})

t.test('a condition on an identifier opens again only what is new or may match', async (t) => {
  const resourceType = 'Observation'
  const rowOf = (n, ...values) => {
    const identifier = values.map((value) => ({ system: 'urn:lab', value }))
    const body = served(n, { resourceType, identifier })
    return { n, body, id: body.id, version: 2, descriptor: { resourceType, id: `${n}` } }
  }
  // The first two values have the same CRC-32.
  const rows = [rowOf(1, 'plumless'), rowOf(2, 'buckeroo'), rowOf(3, 'a', 'b'), rowOf(4)]
  const memos = {}
  const ask = async (identifier) => {
    const opened = []
    const chart = {
      proposed: async () => undefined,
      listing: async () => new Listing(rows),
      memo: async (name) => (memos[name] ??= new WeakMap()),
      async *open(wanted) {
        opened.push(...wanted.map(({ n }) => n))
        yield wanted.map(({ body }) => body)
      },
    }
    const aliases = { resolve: async () => 'aa'.repeat(32) }
    const reading = {
      chart: () => chart,
      chartsOf: async () => [{ hex: 'aa'.repeat(32) }],
      context: { service: () => aliases, config: { fhir: { url: 'http://localhost' } } },
    }
    const found = await findMatches(reading, query({ patient: 'p', identifier }), observation)
    return { found: found.map(({ record }) => record[0]), opened }
  }
  t.same(await ask('a'), { found: [3], opened: [1, 2, 3, 4] })
  t.same(await ask('new'), { found: [], opened: [] })
  t.same(await ask('new,urn:lab|b'), { found: [3], opened: [3] })
  t.same(await ask('urn:other|b'), { found: [], opened: [3] })
  t.same(await ask('buckeroo'), { found: [2], opened: [1, 2] })
  t.same(await ask('a,urn:lab|'), { found: [1, 2, 3], opened: [1, 2, 3, 4] })
  rows.push(rowOf(3, 'new'), rowOf(5, 'c'))
  t.same(await ask('new'), { found: [3], opened: [3, 5] }, 'after a correction and a write')
})
