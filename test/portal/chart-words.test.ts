// The words that the portal makes of FHIR resources and files.
import { readdirSync, readFileSync } from 'node:fs'
import { registerHooks } from 'node:module'
import { join } from 'node:path'
import * as fc from 'fast-check'
import t from 'tap'
import { dateWords, differsFrom, isDeviceData, itemsOf } from '../../client/summary/index.ts'
import { peopleIn, trendsOf, valueWords } from '../../client/summary/index.ts'
import { CORPUS_ABSENT, corpusPath } from '../helpers/corpus.ts'

// The portal imports the SDK by its name, which would otherwise lead to the last build.
const sources = {
  stele: import.meta.resolve('../../primitives/bytes.ts'),
  'stele/summary': import.meta.resolve('../../client/summary/index.ts'),
}
const hooks = registerHooks({
  resolve: (name, context, next) => next(sources[name] ?? name, context),
})
const { detailsOf } = await import('../../portal/chart/details.ts')
const { applyFilter, NO_FILTER } = await import('../../portal/chart/filter.ts')
const { contradictsNote } = await import('../../portal/clinician/note-check.ts')
hooks.deregister()

const utf8 = (text) => new TextEncoder().encode(text)
let records = 0
const stored = (json, { member = 1, ...descriptor } = {}) => ({
  subject: Uint8Array.of(member),
  record: utf8(String(records++)),
  section: 1,
  source: { member, name: `Hospital ${member}` },
  descriptor: { resourceType: json.resourceType, codes: [], ...descriptor },
  bytes: utf8(JSON.stringify(json)),
})
const itemOf = (json) => itemsOf([stored(json)])[0]
const flagged = (json) => itemOf(json).flags.map(({ words }) => words)
const lines = (details) =>
  details.flatMap(({ label, words, parts = [] }) => [`${label}: ${words}`, ...lines(parts)])
const coded = (code, display, system = 'http://loinc.org') => ({
  coding: [{ system, code, display }],
})
const result = (day, value, more = {}) => ({
  resourceType: 'Observation',
  code: coded('718-7', 'Haemoglobin'),
  effectiveDateTime: `2024-03-${day}`,
  valueQuantity: { value, unit: 'g/dL' },
  ...more,
})
const trends = (...list) => trendsOf(itemsOf(list.map((json) => stored(json))))

const synthea = corpusPath('fhir/synthea')
t.test('every Synthea resource reads as words', { skip: !synthea && CORPUS_ABSENT }, async (t) => {
  const raw = /urn:|https?:|[\da-f]{8}-[\da-f]{4}-|\[object|undefined|NaN|\d{4}-\d\d-\d\dT|\{"/
  const faults = []
  const kinds = new Set()
  const drawn = []
  for (const name of readdirSync(synthea).filter((each) => each.endsWith('.json'))) {
    const { entry } = JSON.parse(readFileSync(join(synthea, name), 'utf8'))
    const items = itemsOf(entry.map(({ resource, fullUrl }) => stored(resource, { fullUrl })))
    for (const item of items) {
      const { title, value, kind, json } = item
      const { facts, isCut } = detailsOf(item)
      const shown = [title, value, ...lines(facts)]
      faults.push(...shown.filter((line) => raw.test(line)))
      if (isCut || facts.length === 0) faults.push(`${title} is not shown in full`)
      if (kind !== 'other' && (title === item.type || !item.date)) faults.push(`${title} is bare`)
      if (json.resourceType === 'Observation' && !value) faults.push(`${title} has no result`)
      if (json.encounter && !facts.some(({ target }) => target?.kind === 'visits'))
        faults.push(`${title} does not lead to its visit`)
      kinds.add(kind)
    }
    drawn.push(...trendsOf(items))
  }
  t.strictSame([...new Set(faults)].slice(0, 10), [])
  t.equal(kinds.size, 9, 'all kinds but documents')
  const pressure = drawn.find(({ name }) => name === 'Blood Pressure')
  t.match(pressure, { unit: 'mmHg', series: { length: 2 } })
  t.match(pressure.items[0].value, /^[\d.]+\/[\d.]+ mmHg$/)
})

t.test('a status that negates a record is beside its name', async (t) => {
  const status = (code) => ({ coding: [{ code }] })
  const active = status('active')
  const refuted = status('refuted')
  for (const [json, words] of [
    [{ resourceType: 'Condition', clinicalStatus: active }, ['Active']],
    [
      { resourceType: 'Condition', clinicalStatus: active, verificationStatus: refuted },
      ['Ruled out'],
    ],
    [{ resourceType: 'Condition', verificationStatus: { text: 'Refuted' } }, ['Refuted']],
    [{ resourceType: 'MedicationRequest', status: 'stopped' }, ['Stopped']],
    [{ resourceType: 'MedicationRequest', status: 'completed' }, ['Completed']],
    [
      { resourceType: 'MedicationRequest', status: 'active', doNotPerform: true },
      ['Do not do or give this'],
    ],
    [{ resourceType: 'MedicationStatement', status: 'not-taken' }, ['Not taken']],
    [{ resourceType: 'Immunization', status: 'not-done' }, ['Not done']],
    [{ resourceType: 'Immunization', status: 'completed' }, []],
    [{ resourceType: 'Observation', status: 'entered-in-error' }, ['Entered by mistake']],
    [{ resourceType: 'Observation', interpretation: [status('HH')] }, ['Very high']],
    [
      { resourceType: 'Procedure', modifierExtension: [{}] },
      ['Has a note that changes its meaning'],
    ],
    [{ resourceType: 'Task', status: 'constructor' }, ['Constructor']],
  ])
    t.strictSame(flagged(json), words)
  t.equal(itemOf({ resourceType: 'Observation', valueBoolean: false }).value, 'No')
  const absent = { resourceType: 'Observation', dataAbsentReason: status('not-performed') }
  t.equal(itemOf(absent).value, 'No result: Not performed')
})

t.test('values keep their meaning', async (t) => {
  t.equal(valueWords({ value: 0.004, comparator: '<', unit: 'ng/mL' }), '< 0.004 ng/mL')
  t.equal(valueWords({ value: 0, code: 'mm[Hg]' }), '0 mmHg')
  t.equal(valueWords({ high: { value: 5 } }), '5 or less')
  t.equal(valueWords({ numerator: { value: 1 }, denominator: { value: 64 } }), '1:64')
  t.equal(dateWords('2024-03-01T00:30:00+14:00'), '1 Mar 2024')
  t.strictSame(
    ['2024', '2024-03', '2023-02-30'].map((each) => dateWords(each)),
    ['2024', 'Mar 2024', '2023-02-30'],
  )
})

t.test('a reference is resolved within its own account only', async (t) => {
  const drug = (text) => ({ resourceType: 'Medication', id: 'm', code: { text } })
  const order = (reference, more) => ({
    resourceType: 'MedicationRequest',
    medicationReference: { reference },
    ...more,
  })
  const items = itemsOf([
    stored(order('Medication/m/_history/2')),
    stored(order('Medication/m'), { member: 2 }),
    stored(order('#m', { contained: [drug('Warfarin')] })),
    stored(drug('Aspirin')),
  ])
  t.strictSame(
    items.map(({ title }) => title),
    ['Aspirin', 'Prescription', 'Warfarin', 'Aspirin'],
  )
  t.strictSame(lines(detailsOf(items[1]).facts), ['Medicine: Not among these records'])
})

t.test('a chart has only results of one code and unit that hold', async (t) => {
  const referenceRange = [{ low: { value: 12 }, high: { value: 16 } }]
  const found = trends(
    result('03', 13, { referenceRange }),
    result('01', 11),
    result('04', 99, { status: 'entered-in-error' }),
    result('05', 0, { valueQuantity: { value: 130, unit: 'g/L' } }),
    result('06', 0, { valueQuantity: { value: 5, comparator: '<', unit: 'g/dL' } }),
    result('07', 7, { code: coded('718-7', 'Haemoglobin', 'urn:local') }),
  )
  const points = [
    [Date.UTC(2024, 2, 1), 11],
    [Date.UTC(2024, 2, 3), 13],
    [Date.UTC(2024, 2, 6), 5, '<'],
  ]
  t.strictSame(
    found.map(({ series, range }) => [series, range]),
    [[[{ name: 'Haemoglobin', points }], [12, 16]]],
  )
  t.equal(found[0].latest.value, '< 5 g/dL', 'the latest result may be a bound')
  t.ok(found[0].isPartial, 'it says that a result is not drawn')
  const other = { referenceRange: [{ low: { value: 13 }, high: { value: 17 } }] }
  t.equal(trends(result('01', 1, { referenceRange }), result('02', 2, other))[0].range, undefined)
})

t.test('filters', async (t) => {
  const items = itemsOf([
    stored(result('10', 13)),
    stored({ resourceType: 'Condition', code: { text: 'Ménière' } }, { member: 2, date: '2024' }),
    stored({ resourceType: 'Condition', code: { text: 'Gout' } }),
  ])
  const kept = (filter) => applyFilter(items, { ...NO_FILTER, ...filter }).map(({ title }) => title)
  t.strictSame(kept({ words: 'MENIERE cond' }), ['Ménière'])
  t.strictSame(kept({ kind: 'conditions', member: 1 }), ['Gout'])
  t.strictSame(kept({ since: '2024-03-10', until: '2024-03-10' }), ['Haemoglobin', 'Ménière'])
  t.strictSame(kept({ since: '2024-03-11' }), ['Ménière'])
  t.strictSame(kept({ until: '2023-12-31' }), [])
})

t.test('readings of a wearable are not listed, and an implant is', async (t) => {
  t.ok(isDeviceData(itemOf(result('01', 1, { extension: [{ url: 'urn:stele:device:facts' }] }))))
  t.notOk(isDeviceData(itemOf({ resourceType: 'Device', type: { text: 'Pacemaker' } })))
})

t.test('a note is compared with the chart', async (t) => {
  const name = [
    { use: 'maiden', given: ['Ana'], family: 'Sá' },
    { given: ['Ana', 'M'], family: 'Silva' },
  ]
  const [person] = peopleIn([stored({ resourceType: 'Patient', name, birthDate: '1984-06-02' })])
  t.equal(person.name, 'Ana M Silva')
  t.notOk(differsFrom(person, { name: 'silva, ana', birthDate: '' }))
  t.notOk(differsFrom(person, { name: 'Ana Sa', birthDate: '1984-06-02' }))
  t.ok(differsFrom(person, { name: 'Eva Silva', birthDate: '1984-06-02' }))
  t.ok(differsFrom(person, { name: 'Ana Silva', birthDate: '1984-02-06' }))
})

t.test('a middle name that one hospital lacks does not contradict the note', async (t) => {
  const note = { name: 'Ida Maj Berg', birthDate: '1961-03-09' }
  const patient = (given, birthDate = note.birthDate) => ({
    resourceType: 'Patient',
    name: [{ given, family: 'Berg' }],
    birthDate,
  })
  const warns = (patients, isApart = false) =>
    contradictsNote(peopleIn(patients.map((json, member) => stored(json, { member }))), note, {
      isApart,
    })
  const full = patient(['Ida', 'Maj'])
  t.notOk(warns([full, patient(['Ida'])]))
  t.ok(warns([full, patient(['Ida'], '1961-09-03')]))
  t.ok(warns([patient(['Eva']), patient(['Eva', 'Maj'])]))
  t.ok(warns([full, patient(['Eva'])], true))
})

t.test('a note that names its own account is not about someone unknown', async (t) => {
  const about = (reference) =>
    lines(detailsOf(itemOf({ resourceType: 'DocumentReference', subject: { reference } })).facts)
  t.strictSame(about('Patient/01'), [])
  t.strictSame(about('Patient/02'), ['About: Not among these records'])
})

t.test('no malformed resource throws, or gives anything but text', async (t) => {
  const keys = `code coding text display value valueQuantity component status name reference url
    extension modifierExtension contained identifier attachment data contentType low high div type
    referenceRange interpretation class use telecom start effectiveDateTime medicationReference
    resourceType constructor __proto__ toString`.split(/\s+/)
  const { object } = fc.letrec((tie) => ({
    object: fc.dictionary(fc.constantFrom(...keys), tie('value'), { maxKeys: 6 }),
    value: fc.oneof(
      { maxDepth: 3 },
      fc.constantFrom(null, true, 0, 1e308, '', '2024-13-45', '2024-01-01', 'constructor', '#'),
      tie('object'),
      fc.array(tie('value'), { maxLength: 3 }),
    ),
  }))
  const types = fc.constantFrom('Observation', 'Patient', 'Binary', 'MedicationRequest', 'toString')
  const isText = ({ label, words, parts = [] }) =>
    typeof label === 'string' && typeof words === 'string' && parts.every(isText)
  const reads = (json, resourceType) => {
    const resources = [stored({ ...json, resourceType }), stored({ ...json, resourceType })]
    const items = itemsOf(resources)
    trendsOf(items)
    peopleIn(resources)
    applyFilter(items, { ...NO_FILTER, words: 'a' })
    const [{ title, value, date, flags }] = items
    const texts = [title, value, date, ...flags.map(({ words }) => words)]
    return (
      title !== '' &&
      texts.every((each) => typeof each === 'string') &&
      detailsOf(items[0]).facts.every(isText)
    )
  }
  await t.resolves(fc.assert(fc.property(object, types, reads), { seed: 25, numRuns: 1000 }))
  const deep = `{"resourceType":"Basic","a":${'{"a":'.repeat(20_000)}1${'}'.repeat(20_001)}`
  t.ok(detailsOf(itemsOf([{ ...stored({}), bytes: utf8(deep) }])[0]).isCut)
  t.equal(itemsOf([{ ...stored({}), bytes: utf8('{"resourceType":') }])[0].kind, 'documents')
})
