// The traces in a custodian's index: what they cover, and that stored ones stay true.
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import t from 'tap'
import { chooseEvidence } from '../../clinical/evidence/evidence.ts'
import { choosePage } from '../../clinical/evidence/page.ts'
import { backfillTask } from '../../custodian/candidates/backfill.ts'
import { fromRows, toRows } from '../../custodian/candidates/fact-rows.ts'
import { extractFacts } from '../../custodian/candidates/facts.ts'
import { FactStore, LAYOUT } from '../../custodian/candidates/fact-store.ts'
import { permittedPage } from '../../custodian/questions/traced-records.ts'
import { toHex, utf8Bytes } from '../../primitives/bytes.ts'
import { sha256Hex } from '../../primitives/hash.ts'
import { testDirectory } from '../helpers/directory.ts'

const SUBJECT = new Uint8Array(32)

const factsOfText = (text, descriptor = {}) =>
  extractFacts(SUBJECT, {
    entry: { original: new Uint8Array(32) },
    descriptor,
    bytes: text === undefined ? undefined : utf8Bytes(text),
  })
const traceOfText = (text, descriptor) => factsOfText(text, descriptor).trace

t.test('a change in the traces comes with a new layout of the index', async (t) => {
  const drug = { medicationCodeableConcept: { text: 'Warfarin 5 MG Oral Tablet' } }
  const when = { effectiveDateTime: '2024-01-11T08:00:00Z', status: 'completed' }
  const result = (code, more) => ({
    resourceType: 'Observation',
    code: { coding: [{ system: 'http://loinc.org', code }] },
    ...when,
    ...more,
  })
  const resources = [
    result('2823-3', { id: 'k', valueQuantity: { value: 4, unit: 'mmol/L' } }),
    result('882-1', { valueCodeableConcept: { text: 'O positive' } }),
    result('82810-3', { valueCodeableConcept: { text: 'Pregnant' } }),
    { resourceType: 'DiagnosticReport', ...when, result: [{ reference: 'Observation/k' }] },
    { resourceType: 'MedicationRequest', ...drug, status: 'stopped', authoredOn: '2024-01-10' },
    { resourceType: 'MedicationAdministration', ...drug, ...when, dosage: { text: '5 mg' } },
    {
      resourceType: 'MedicationStatement',
      ...drug,
      ...when,
      context: { reference: 'Encounter/a' },
    },
    { resourceType: 'MedicationDispense', ...drug, whenHandedOver: '2024-01-10' },
    { resourceType: 'Medication', code: drug.medicationCodeableConcept },
    { resourceType: 'Encounter', id: 'a', class: { code: 'IMP' }, period: { end: '2024-01-12' } },
    { resourceType: 'Condition', code: { text: 'Asthma' }, identifier: [{ value: '7' }] },
    { resourceType: 'Claim' },
  ]
  const facts = resources.map((json) =>
    factsOfText(JSON.stringify(json), { ...json, codes: [], date: json.effectiveDateTime }),
  )
  const traces = facts.map(({ trace }) => trace)
  const digest = sha256Hex(utf8Bytes(JSON.stringify(traces))).slice(0, 16)
  t.same({ layout: LAYOUT.version, digest }, { layout: 4, digest: 'ce781fcd4bc89598' })
  t.equal(new Set(traces.map(({ role }) => role)).size, 5, 'the sample has every role')
  const block = [...facts, null, factsOfText(undefined, { resourceType: 'Condition' }), ...facts]
  const plain = (value) => JSON.parse(JSON.stringify(value))
  t.strictSame(plain(fromRows(plain(toRows(block)))), plain(block), 'its rows lose nothing')
})

t.test('a resource that cannot be read has no trace, and a file has one', async (t) => {
  const deep = `{"resourceType":"Observation","note":${'['.repeat(99_999)}${']'.repeat(99_999)}}`
  t.equal(traceOfText(deep), null)
  t.equal(traceOfText(undefined, { resourceType: 'Observation' }), null)
  t.equal(traceOfText(undefined, { resourceType: 'Binary' }).role, 'unread')
  t.equal(traceOfText('%PDF-1.7').role, 'unread')
})

t.test('a page has the files and visits of its documents', async (t) => {
  const visit = { reference: 'Encounter/stay' }
  const all = [
    { resourceType: 'Encounter', id: 'stay' },
    { resourceType: 'Binary', id: 'scan' },
    { resourceType: 'Binary', id: 'other' },
    { resourceType: 'Procedure', id: 'operation', encounter: visit },
    {
      resourceType: 'DocumentReference',
      id: 'letter',
      context: { encounter: [visit] },
      content: [{ attachment: { url: 'Binary/scan' } }],
    },
  ].map((json) => ({ id: json.id, timeMs: 1, trace: traceOfText(JSON.stringify(json)) }))
  const idsOf = (question) =>
    Array.from(choosePage(all, { count: 9, ...question }).records, ({ id }) => id).sort()
  for (const listed of ['letter', 'scan'])
    t.same(idsOf({ isListed: ({ id }) => id === listed }), ['letter', 'scan', 'stay'], listed)
  const ofVisit = idsOf({ isListed: () => true, like: [all[0]] })
  t.same(ofVisit, ['letter', 'operation', 'scan', 'stay'])
})

t.test('a page is that of the permitted records alone, and takes few verdicts', async (t) => {
  const document = (file, visit) => ({
    resourceType: 'DocumentReference',
    content: [{ attachment: { url: `Binary/r${file}` } }],
    context: { encounter: [{ reference: `Encounter/r${visit}` }] },
  })
  const near = fc.nat(12)
  const record = fc.record({
    json: fc.oneof(
      fc.tuple(near, near).map((cited) => document(...cited)),
      fc.constantFrom({ resourceType: 'Binary' }, { resourceType: 'Encounter' }),
    ),
    timeMs: fc.option(fc.nat(20), { nil: undefined }),
    isWithheld: fc.boolean(),
  })
  const asked = fc.record({
    type: fc.constantFrom('DocumentReference', 'Binary'),
    like: fc.option(near, { nil: undefined, freq: 2 }),
    beforeMs: fc.option(fc.nat(20), { nil: undefined }),
    count: fc.nat(3),
  })
  const seen = { withheld: 0, unjudged: 0 }
  async function compare(drawn, { type, like, ...question }) {
    const all = drawn
      .map((each, at) => {
        const trace = traceOfText(JSON.stringify({ ...each.json, id: `r${at}` }))
        return { ...each, at, entry: { isWithheld: each.isWithheld }, trace }
      })
      .filter(({ trace, isWithheld }) => trace.role === 'unread' || !isWithheld)
    const questionAmong = (records) => ({
      ...question,
      isListed: ({ json }) => json.resourceType === type,
      like: like === undefined ? undefined : records.filter(({ at }) => at === like),
    })
    const judged = []
    const page = await permittedPage(all, questionAmong(all), async (entries) => {
      judged.push(...entries)
      return entries.filter(({ isWithheld }) => !isWithheld)
    })
    const open = all.filter(({ isWithheld }) => !isWithheld)
    assert.deepEqual(page, choosePage(open, questionAmong(open)))
    if (judged.some(({ isWithheld }) => isWithheld)) seen.withheld++
    if (judged.length < all.length / 2) seen.unjudged++
  }
  const records = fc.array(record, { minLength: 12, maxLength: 30, size: 'max' })
  await fc.assert(fc.property(records, asked, compare), { seed: 95, numRuns: 200 })
  t.ok(seen.withheld > 40 && seen.unjudged > 40, JSON.stringify(seen))
})

t.test('records that share one name and cite it take work in proportion', async (t) => {
  const name = { identifier: { system: 'urn:drugs', value: '1' } }
  const drug = (n) => ({
    resourceType: 'Medication',
    identifier: [name.identifier],
    code: { text: `Drug ${n}` },
    ingredient: [{ itemReference: name }],
  })
  const dose = (n) => ({
    resourceType: 'MedicationAdministration',
    medicationReference: name,
    status: 'completed',
    effectiveDateTime: `${1800 + n}-01-01`,
  })
  let looks = 0
  const all = [drug, dose]
    .flatMap((make) => Array.from({ length: 60 }, (_, n) => traceOfText(JSON.stringify(make(n)))))
    .map((trace) => ({
      get trace() {
        looks++
        return trace
      },
    }))
  const page = choosePage(all, { isListed: () => true, like: [all[70]], count: 1 })
  t.equal(page.records.size, all.length)
  const steps = chooseEvidence(all, undefined, { nowMs: Date.UTC(2024, 0, 1) })
  while (steps.next().value === undefined);
  t.ok(looks < 100 * all.length, `${looks} looks at a trace`)
  const long = { resourceType: 'Condition', encounter: { reference: `${'a'.repeat(2e6)}/?` } }
  t.equal(traceOfText(JSON.stringify(long)).cites.length, 1)
})

t.test('quiet long charts are indexed once, also across a restart and a failure', async (t) => {
  const directory = testDirectory(t)
  const store = new FactStore(directory, new Uint8Array(32))
  t.teardown(() => store.close())
  const accounts = Array.from({ length: 6 }, (_, n) => toHex(new Uint8Array(32).fill(n)))
  const answers = {
    custody_subjects: ({ from: { at } = { at: 0 } }) => ({
      items: accounts.slice(at, at + 2),
      next: at < 4 ? { at: at + 2 } : null,
    }),
    index_charts: ({ subjects }) => ({
      items: subjects.map((each) =>
        each === accounts[1] ? null : { isLong: each !== accounts[2] },
      ),
    }),
  }
  const client = { callSigned: async (method, params) => answers[method](params) }
  const updated = []
  async function update(subject) {
    updated.push(subject[0])
    if (subject[0] === 5) throw new Error('its log cannot be read')
    store.putCheckpoint(subject, { revision: 1 })
  }
  const start = () => backfillTask({ client, store, index: { update } })
  const first = start()
  while (updated.length < 2) await first.pass()
  let failures = 0
  for (const task of [start(), start()])
    while (!task.isDone()) await task.pass().catch(() => failures++)
  t.same([updated, failures], [[0, 3, 5, 4], 1])
})
