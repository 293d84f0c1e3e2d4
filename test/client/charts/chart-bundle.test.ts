// A chart as a FHIR Bundle, and as a table.
import * as fc from 'fast-check'
import t from 'tap'
import { chartTable, chartWarnings } from '../../../cli/support/text/chart-text.ts'
import { chartBundle } from '../../../client/charts/bundle.ts'
import { utf8Bytes } from '../../../primitives/bytes.ts'

let count = 0
const resource = (content, descriptor = {}, member = 1) => ({
  subject: new Uint8Array(32).fill(member),
  record: utf8Bytes(String(++count).padEnd(32)),
  version: 1,
  section: 1,
  format: 2,
  source: { member, name: `hospital "${member}"` },
  descriptor: { codes: [], ...descriptor },
  bytes:
    content instanceof Uint8Array
      ? content
      : utf8Bytes(typeof content === 'string' ? content : JSON.stringify(content)),
})
const bytesOf = (...resources) => Buffer.from(chartBundle({ resources }))
const entriesOf = (...resources) => JSON.parse(bytesOf(...resources)).entry
const about = (reference) => ({
  resourceType: 'Observation',
  id: `o${++count}`,
  subject: { reference },
})

t.test('a resource keeps its bytes, and its source stands outside them', async (t) => {
  const text =
    '{ "resourceType":"Observation",\r\n"valueQuantity":{"value":1.50},"note":"\\u00e9 é $&"}\n'
  t.ok(bytesOf(resource(text)).includes(text))
  const [entry] = entriesOf(resource(text, {}, 2))
  t.same(entry.resource, JSON.parse(text))
  t.match(entry.extension[0], {
    url: 'urn:stele:source',
    valueReference: { display: 'hospital "2"' },
  })
})

t.test('references resolve within their hospital', async (t) => {
  const id = '0f8fad5b-d9cb-469f-a165-70867728950e'
  const patient = { resourceType: 'Patient', id }
  for (const url of [`urn:uuid:${id}`, `https://ehr.example/r4/Patient/${id}`])
    t.equal(entriesOf(resource(about(url)), resource(patient))[1].fullUrl, url)
  t.equal(entriesOf(resource(patient, { fullUrl: 'urn:oid:1.2' }))[0].fullUrl, 'urn:oid:1.2')

  const relative = [1, 2].flatMap((member) => [
    resource(about(`Patient/${id}`), {}, member),
    resource(patient, {}, member),
  ])
  const urls = entriesOf(...relative).map(({ fullUrl }) => fullUrl)
  for (const at of [0, 2]) t.equal(new URL(`../Patient/${id}`, urls[at]).href, urls[at + 1])
  t.equal(new Set(urls).size, 4)

  const twice = [1, 1, 1].map((member) => resource(patient, { fullUrl: `urn:uuid:${id}` }, member))
  t.equal(
    new Set(entriesOf(...twice).map(({ fullUrl }) => fullUrl)).size,
    3,
    'no URL is used twice',
  )
})

t.test('any other content is wrapped, and cannot break out of its entry', async (t) => {
  const pdf = entriesOf(resource('%PDF-1.7', { title: 'Letter' }))[0]
  t.match(pdf.resource, {
    resourceType: 'DocumentReference',
    description: 'Letter',
    content: [{ attachment: { contentType: 'application/pdf', size: 8 } }],
  })
  t.match(pdf.fullUrl, /^urn:uuid:[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/)
  const tricky = [
    '{"resourceType":"Patient"}},{"resource":{"resourceType":"Patient"}',
    '\ufeff{"resourceType":"Patient"}',
    '{"a":1}',
    '[]',
    '',
  ].map(utf8Bytes)
  const invalidText = Uint8Array.from([
    ...utf8Bytes('{"resourceType":"Patient","a":"'),
    0xff,
    0x22,
    0x7d,
  ])
  const roundTrips = fc.property(fc.uint8Array({ maxLength: 30_000, size: 'max' }), (bytes) => {
    const [entry, ...others] = entriesOf(resource(bytes))
    return (
      others.length === 0 &&
      Buffer.from(entry.resource.content[0].attachment.data ?? '', 'base64').equals(bytes)
    )
  })
  const examples = [...tricky, invalidText].map((bytes) => [bytes])
  await t.resolves(fc.assert(roundTrips, { seed: 22, numRuns: 20, examples }))
})

t.test('an empty Bundle is valid, and an incomplete one says so', async (t) => {
  t.same(JSON.parse(bytesOf()), { resourceType: 'Bundle', type: 'collection' })
  const partial = JSON.parse(
    Buffer.from(chartBundle({ resources: [resource('x')], missing: [{}] })),
  )
  t.same(partial.meta.tag, [{ system: 'urn:stele:chart', code: 'incomplete' }])
  t.throws(() => bytesOf({ ...resource('x'), bytes: undefined }), { code: 'CLIENT_CALL_INVALID' })
})

t.test('the table shows results and unusual states, and no control characters', async (t) => {
  const hostile = 'a\x1b]0;x\x07\x9b2J\n\u2028\u202eb'
  const result = {
    resourceType: 'Observation',
    status: 'entered-in-error',
    valueQuantity: { comparator: '<', value: 0, unit: hostile },
  }
  const text = chartTable([
    resource(result, { resourceType: hostile, date: hostile, title: hostile.repeat(999) }),
  ])
  t.match(text, /entered-in-error, < 0 a/)
  t.equal(text.split('\n').length, 2)
  t.notMatch(text.replace('\n', ''), /[\p{Cc}\p{Cf}\p{Zl}]/u)
  t.ok(text.length < 400)
})

t.test('the table never cuts a number short', async (t) => {
  const part = (text, value) => ({ code: { text }, valueQuantity: { value, unit: 'mm[Hg]' } })
  const component = [part('Diastolic', 78.163256479), part('Mean', 95.25), part('Systolic', 131.5)]
  const text = chartTable([resource({ resourceType: 'Observation', component })])
  t.match(text, 'Diastolic: 78.16 mmHg; Mean: 95.25 mmHg; Systolic:…')
})

t.test('a node that sent a wrong share is named; one that was down is not accused', async (t) => {
  const faults = [
    { node: 2, code: 'UNREACHABLE' },
    { node: 3, code: 'SHARE_WRONG' },
  ]
  const lines = chartWarnings({ faults, missing: [] })
  t.equal(lines.length, 1)
  t.match(lines[0], /^warning: node 3: SHARE_WRONG/)
})

t.test('a missing share promises no repair of a record that is lost', async (t) => {
  const [hint, loss] = chartWarnings({
    faults: [{ node: 2, code: 'SHARE_MISSING' }],
    missing: [{ source: { member: 1, name: 'City' }, format: 2, code: 'CLIENT_RECORD_LOST' }],
  })
  t.match(hint, /only if it still has the keys/)
  t.match(loss, /lost for good/)
})
