// The parts of a FHIR write that need no network.
import { gzipSync } from 'node:zlib'
import * as fc from 'fast-check'
import t from 'tap'
import { Scopes } from '../../../gateway/auth/scopes.ts'
import { requireJsonWithinLimits, parseFhirJson, VALUES_MAX } from '../../../gateway/fhir/json.ts'
import { parseBody } from '../../../gateway/fhir/write/parse/body.ts'
import { findCharts } from '../../../gateway/fhir/write/placement/find-charts.ts'
import { createLabeller } from '../../../interop/labels/labeller.ts'
import { linesOf, readLines } from '../../../gateway/fhir/import/lines.ts'
import { divideLines } from '../../../gateway/fhir/import/parts.ts'
import { SortedExport } from '../../../institution/load/sorted-export.ts'
import { LOAD_LIMITS, WriteLoad } from '../../../gateway/fhir/write/http/load.ts'
import { withLocks } from '../../../gateway/core/locks.ts'
import { rewrite } from '../../../gateway/fhir/write/shared/rewrite.ts'
import { BundleReferences } from '../../../gateway/fhir/write/shared/bundle-references.ts'
import { parseWrite } from '../../../gateway/fhir/write/parse/parse-write.ts'
import { LabelGraph } from '../../../custodian-api/labels/graph.ts'
import { RecordNames } from '../../../institution/charts/record-names.ts'
import { fromHex } from '../../../primitives/bytes.ts'
import { KeyedLock } from '../../../storage/keyed-lock.ts'

const caller = { scopes: new Scopes('system/*.cruds') }
const put = (resourceType, id, more = {}) =>
  parseWrite(
    caller,
    { method: 'PUT', url: `${resourceType}/${id}` },
    { resourceType, id, ...more },
    [],
  ).write
const to = (reference) => ({ reference })
const chartFinderParts = (writes) => ({
  bundle: BundleReferences.index(writes, 'http://127.0.0.1/fhir'),
  refusals: new Map(),
  unfiledPlaces: new Map(),
  moveAfterMerge: async (placed) => placed,
  mayStandAlone: () => false,
})

t.test('each part of a large import has the Patient and all that its lines cite', async (t) => {
  const isDivided = (cited) => {
    const graph = [[], ...cited]
    const lines = graph.map((list, number) => ({
      number,
      length: 1,
      kind: number === 0 ? 'patient' : 'clinical',
      offers: [number],
      needs: list,
    }))
    const reach = ({ number }) => {
      const found = new Set([0, number])
      for (const each of found) for (const next of graph[each]) found.add(next)
      return [...found].map((each) => lines[each])
    }
    const { parts, tooLarge } = divideLines(lines, { linesMax: 6, bytesMax: 100 })
    return (
      parts.every(
        (part) => part.length <= 6 && part.flatMap(reach).every((each) => part.includes(each)),
      ) &&
      tooLarge.every((line) => reach(line).length > 6) &&
      new Set(parts.flat()).size + tooLarge.length === lines.length
    )
  }
  const graphs = fc.array(fc.array(fc.nat(20), { maxLength: 2 }), { minLength: 20, maxLength: 20 })
  await t.resolves(fc.assert(fc.property(graphs, isDivided), { seed: 1, numRuns: 200 }))
})

t.test('writes beyond the limits are refused until others end', async (t) => {
  const load = new WriteLoad()
  for (const sizes of [[LOAD_LIMITS.bodyBytes], Array(LOAD_LIMITS.requests).fill(1)]) {
    const { promise, reject } = Promise.withResolvers()
    const running = Promise.allSettled(sizes.map((size) => load.run(size, () => promise)))
    await t.rejects(load.run(1, t.fail), { status: 503, retryable: true })
    reject(new Error('failed'))
    await running
    t.equal(await load.run(1, () => 'done'), 'done')
  }
})

t.test('JSON with too many values is refused from a caller, and read from a chart', async (t) => {
  const list = (item, count) => `[${`${item},`.repeat(count)}0]`
  const dense = list('{}', 20_000)
  const body = Buffer.from(`{"a":${dense}}`)
  t.throws(() => parseBody(body), { status: 413, message: /object or list/ })
  t.throws(() => parseFhirJson(Buffer.from(dense), '['), { status: 413 })
  t.throws(() => requireJsonWithinLimits(Buffer.from(list(0, VALUES_MAX))), {
    status: 413,
    message: /values/,
  })
  t.doesNotThrow(() => requireJsonWithinLimits(Buffer.from(list(0, VALUES_MAX - 1))))
  t.equal(parseFhirJson(body).a.length, 20_001)
  const property = fc.property(fc.string({ unit: fc.constantFrom(...'"\\{é') }), (text) => {
    requireJsonWithinLimits(Buffer.from(JSON.stringify([text, text + dense])))
    t.throws(() => requireJsonWithinLimits(Buffer.from(`[${JSON.stringify(text)},${dense}]`)), {
      status: 413,
    })
  })
  await t.resolves(fc.assert(property, { seed: 1, numRuns: 30 }))
})

t.test('rewriting sets the id, time and references, and keeps decimals', async (t) => {
  const text = `{"resourceType":"Observation","id":"old","meta":{"versionId":"9"},
    "text":{"div":"<a href=\\"urn:a\\">urn:a</a>"},"identifier":[{"value":"urn:a"}],
    "subject":{"reference":"urn:a"},"valueQuantity":{"value":1.50}}`
  const given = parseFhirJson(Buffer.from(text))
  const run = (resource, lastUpdated) =>
    rewrite(
      resource,
      { id: 'new', lastUpdated },
      { references: new Map([[given.subject, to('Patient/1')]]), url: () => 'Patient/1' },
    )
  const { resource, digest } = run(given, 'now')
  t.equal(
    JSON.stringify(resource),
    '{"resourceType":"Observation","id":"new","meta":{"lastUpdated":"now"},' +
      '"text":{"div":"<a href=\\"Patient/1\\">urn:a</a>"},"identifier":[{"value":"urn:a"}],' +
      '"subject":{"reference":"Patient/1"},"valueQuantity":{"value":1.50}}',
  )
  t.equal(given.subject.reference, 'urn:a', 'the input stays')
  t.equal(run(Object.fromEntries(Object.entries(given).reverse()), 'later').digest, digest)
  t.not(run({ ...given, valueQuantity: { value: 1.5 } }, 'now').digest, digest)
})

t.test('each write finds its chart, or is refused', async (t) => {
  const writes = [
    put('Patient', 'a'),
    put('MedicationRequest', 'm1', {
      subject: to('Patient/a'),
      medicationReference: to('Medication/m'),
    }),
    put('MedicationRequest', 'm2', {
      subject: to('Patient/b'),
      medicationReference: to('Medication/m'),
    }),
    put('Medication', 'm', { ingredient: [{ itemReference: to('Substance/s') }] }),
    put('Substance', 's'),
    put('Provenance', 'p', { target: [to('MedicationRequest/m2')] }),
    put('Practitioner', 'd'),
    put('Observation', 'o', { subject: to('Patient/a'), performer: [to('Patient/b')] }),
    put('Observation', 'both', { subject: to('Patient/a'), focus: [to('Patient/b')] }),
    put('Observation', 'stranger', { subject: to('Patient/c') }),
    put('Medication', 'alone'),
  ]
  const { placed, refusals } = await findCharts(writes, {
    ...chartFinderParts(writes),
    lookups: { patient: async (id) => ({ b: 'B' })[id], chartOf() {}, checkIdentifier() {} },
    accounts: new Map([[writes[0], 'A']]),
    institutionChart: 'D',
    isUnlabelled: () => true,
  })
  t.same(
    placed.map(
      ({ write, chartAccounts }) => refusals.get(write)?.status ?? [...chartAccounts].join(''),
    ),
    ['A', 'A', 'B', 'AB', 'AB', 'B', 'D', 'A', 422, 422, 422],
  )
})

t.test("another server's URL names an import's Patient only by a UUID", async (t) => {
  const expected = { 17: 422, '0e6f8a52-3c1d-4b7e-9a40-5d2f6c8b1e93': 'A' }
  for (const [id, outcome] of Object.entries(expected)) {
    const patient = put('Patient', id)
    const result = put('Observation', 'o', { subject: to(`https://other.example/Patient/${id}`) })
    result.inExport = { patientIndex: 0 }
    const { placed, refusals } = await findCharts([patient, result], {
      ...chartFinderParts([patient, result]),
      lookups: { checkIdentifier() {} },
      accounts: new Map([[patient, 'A']]),
    })
    t.equal(refusals.get(result)?.status ?? [...placed[1].chartAccounts].join(), outcome)
  }
})

t.test('NDJSON is grouped by patient, however it is cut into chunks', async (t) => {
  const body = Buffer.from(
    [
      put('Provenance', 'p', { target: [to('Condition/é')] }),
      put('Condition', 'é', { subject: to('Patient/a'), evidence: [{ detail: [to('Binary/f')] }] }),
      put('Binary', 'f'),
      put('Patient', 'b'),
      put('Location', 'l'),
      put('Medication', 'm'),
    ]
      .map(({ resource }) => `${JSON.stringify(resource)}\r\n`)
      .join('') + '\n[]',
  )
  const chunks = async function* (bytes, size) {
    for (let at = 0; at < bytes.length; at += size) yield bytes.subarray(at, at + size)
  }
  const read = async (bytes, size, changes) => {
    const refused = []
    const sorted = new SortedExport()
    try {
      const options = { lineBytesMax: 200, ...changes, labeller: createLabeller() }
      await readLines(chunks(bytes, size), sorted, options, (n) => refused.push(n))
      const groups = []
      for (const { parts } = await sorted.finish(); groups.length < parts;)
        groups.push(linesOf(sorted, await sorted.part(groups.length)).map((l) => l.number))
      return JSON.stringify([refused, ...groups])
    } finally {
      await sorted.close()
    }
  }
  t.equal(await read(body, 500), '[[8],[5],[4],[1,2,3],[6]]')
  const linesIn = async (bytes, size) => {
    const found = []
    const options = { lineBytesMax: 200, labeller: createLabeller() }
    const note = (...args) => void found.push(args)
    await readLines(chunks(bytes, size), { add: note }, options, (n) => note(n))
    return JSON.stringify(found)
  }
  const isGrouped = async (size, isZipped) =>
    (await linesIn(isZipped ? gzipSync(body) : body, size)) === (await linesIn(body, 10_000))
  const property = fc.property(fc.integer({ min: 1, max: 500 }), fc.boolean(), isGrouped)
  await t.resolves(fc.assert(property, { seed: 1, numRuns: 30 }))
  await t.rejects(read(gzipSync(body), 64, { lineBytesMax: 50 }), { status: 413 })
  await t.rejects(linesIn(gzipSync(Buffer.alloc(2 ** 20, '\n')), 64), { status: 413 })
})

t.test("a record id stands for its sender's names, but not for an identifier", async (t) => {
  const id = 'ab'.repeat(32)
  const citedAs = ['Encounter/7', 'Encounter?identifier=s|1']
  const common = { source: '', storedAt: null, citedAs: [], cites: [], keys: [] }
  const visit = { ...common, name: 'Patient/1 Encounter/7', citedAs, keys: [fromHex(id.slice(32))] }
  const names = new RecordNames([visit])
  const cited = `labelled Encounter/${id}`
  const closes = (name) => {
    const verdicts = [{ name: `labelled ${name}`, confidentiality: 'R', sensitivities: [] }]
    const resources = [visit, { ...common, name: 'Observation/1', cites: [cited] }]
    return LabelGraph.of({ verdicts, resources }).needs(null).length > 0
  }
  t.same([`Encounter/${id}`, ...citedAs].map(closes), [true, true, false])
  const { otherNames } = names.withFormerNames({ name: 'Observation/1', cites: [cited] })
  t.same(otherNames, { [`Encounter/${id}`]: ['Encounter/7'] })
})

t.test('requests that name locks in opposite orders take turns', async (t) => {
  const locks = new KeyedLock()
  const steps = []
  const run = (keys) =>
    withLocks(locks, keys, async () => {
      steps.push('start')
      await new Promise(setImmediate)
      steps.push('end')
    })
  await Promise.all([run(['a', 'b']), run(['b', 'a'])])
  t.same(steps, ['start', 'end', 'start', 'end'])
})
