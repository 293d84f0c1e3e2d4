// Goal: the converters chart what US Core applications look for, and records keep their identity.
// released-forms.test.ts checks that identity for every field, and for each release.
import { hash } from 'node:crypto'
import * as fc from 'fast-check'
import t from 'tap'
import { createLabeller } from '../../interop/labels/labeller.ts'
import { identityForm } from '../../interop/updates/identity-form.ts'
import { mergePatient } from '../../interop/updates/patient.ts'
import { convert as convertDocument } from '../helpers/inputs/ccda.ts'
import {
  DETAILED_DOCUMENT,
  DETAILED_MESSAGES,
  insurance,
  person,
  weight,
} from '../helpers/inputs/detailed-sources.ts'
import { adt, at, mdm, order, oru, sent } from '../helpers/inputs/feed-messages.ts'
import { convert, obx, segment } from '../helpers/inputs/hl7v2.ts'
import { MemoryChart } from '../helpers/worlds/memory-chart.ts'
import { rereadInMemory, resourcesIn } from '../helpers/worlds/reread.ts'

const SEED = Number(process.env['STELE_TEST_SEED'] ?? 1)
/** Of what the converters of release 0.4.0 make of each source, without the Patient. */
const RELEASED_DIGESTS = {
  admission: '3626f877c7cd97d1',
  person: 'e7f2fc9698ac6256',
  note: '6866f4b423a6a72a',
  measurements: '4ff4a52fc6e53dc4',
  prescription: '9eda841d9ec5c949',
  document: '80c6e7aa8357892d',
}
const ADVICE =
  'Never change a digest. Undo the change in TO_0_6_0 of interop/updates/identity-form.ts; released-forms.test.ts names the element.'
const UNKNOWN = { extension: [{ valueCode: 'unknown' }] }
const document = convertDocument(DETAILED_DOCUMENT)
const codesIn = (concept) => concept.coding?.map(({ code }) => code)
const levelOf = (each) => createLabeller().judge(each.resourceType, each).confidentiality

t.test('each resource reduces to what release 0.4.0 made, with the same id', async (t) => {
  for (const [name, digest] of Object.entries(RELEASED_DIGESTS)) {
    const { resources } = name === 'document' ? document : convert(DETAILED_MESSAGES[name])
    const forms = resources
      .filter(({ resourceType }) => resourceType !== 'Patient')
      .map((each) => identityForm(each))
    t.equal(hash('sha256', JSON.stringify(forms)).slice(0, 16), digest, name, { advice: ADVICE })
  }
})

t.test('a later message or document continues the records of that release', async (t) => {
  const quote = adt('A08', 7, {}, weight('120', { 6: 'C48519^Ounce^NCIT' }))
  for (const source of [...Object.values(DETAILED_MESSAGES), quote, DETAILED_DOCUMENT]) {
    const chart = new MemoryChart()
    await chart.send(source)
    chart.store(resourcesIn(chart).map((each) => identityForm(each)))
    const count = chart.records.size
    await chart.send(source.replace(/202403010|202003041/, '202403020'))
    t.equal(chart.records.size, count + 1, 'only the original is new')
  }
})

t.test('a note has its category, type and format, and a raw message is no note', async (t) => {
  const [note, original] = convert(DETAILED_MESSAGES.note).all('DocumentReference')
  const all = [note, document.of('DocumentReference')[0], original]
  t.same(
    all.map(({ category }) => codesIn(category[0])),
    [['clinical-note'], ['clinical-note'], undefined],
  )
  t.match(note.content[0].attachment.contentType, /^application\/rtf/)
  t.equal(levelOf(note), 'V')
  for (const [kind, code] of Object.entries({
    DS: '18842-5',
    'PR^Progress note': '11506-3',
    'PN^Progress note': 'UNK',
  })) {
    const plain = convert(mdm('T02', 9, { 2: kind }, 'well')).one('DocumentReference')
    t.same([codesIn(plain.type), levelOf(plain)], [[kind.slice(0, 2), code], 'N'])
  }
})

t.test(
  `an undated weight has the time of its first event, in any order (seed ${SEED})`,
  async (t) => {
    const histories = fc.array(fc.integer({ min: 10, max: 20 }), { minLength: 1, maxLength: 5 })
    for (const hours of await fc.sample(histories, { seed: SEED, numRuns: 12 })) {
      const chart = new MemoryChart([{ snapshots: hours[0] % 2 === 0 }])
      await chart.send(...hours.map((hour) => adt('A08', hour, {}, weight())))
      t.same(
        chart.list('Observation').map((each) => each.effectiveDateTime),
        [`2024-03-01T${Math.min(...hours)}:00:00+01:00`],
      )
    }
  },
)

t.test('an undated repeat of a dated value does not become the newest', async (t) => {
  const dated = [
    weight('70.0', { 6: 'KG', 14: '202301010800' }),
    weight('80', { 14: '202402010800' }),
  ]
  const repeat = adt('A08', 12, {}, weight())
  const height = obx('NM', '65', { 3: '8302-2^Height^LN', 6: 'in' })
  const histories = {
    report: [oru(9, order('F'), ...dated), repeat, repeat, adt('A08', 13, {}, weight())],
    admission: [adt('A01', 9, {}, ...dated), repeat],
    together: [adt('A01', 9, {}, ...dated, weight())],
    document: [DETAILED_DOCUMENT, adt('A08', 12, {}, height)],
  }
  for (const [name, sources] of Object.entries(histories)) {
    const chart = new MemoryChart()
    await chart.send(...sources, adt('A08', 14, {}, weight('75')))
    const inMarch = chart
      .list('Observation')
      .filter((each) => each.effectiveDateTime?.startsWith('2024-03'))
    t.same(
      inMarch.map((each) => each.valueQuantity.value),
      [75],
      name,
    )
    t.same((await rereadInMemory(chart)).changes, [], name)
  }
})

/** An update whose event is at `hour`, with undated weights. */
const weighed = (hour: number, amounts: number[], sentHour = hour) =>
  adt('A08', sentHour, {}, ...amounts.map((each) => weight(String(each)))).replace(
    '\rPID',
    `\rEVN|A08|${at(hour)}\rPID`,
  )
const weightsIn = (chart: MemoryChart) =>
  chart
    .list('Observation')
    .sort((a, b) => a.effectiveDateTime.localeCompare(b.effectiveDateTime))
    .map((each) => each.valueQuantity.value)

t.test(`each change of an undated weight is charted once (seed ${SEED})`, async (t) => {
  const histories = fc.array(fc.constantFrom(70, 80, 90), { minLength: 3, maxLength: 7 })
  for (const amounts of [
    [70, 80, 70],
    ...(await fc.sample(histories, { seed: SEED, numRuns: 8 })),
  ]) {
    const messages = amounts.map((amount, hour) => weighed(hour, [amount]))
    const restamped = amounts.map((amount, hour) => weighed(hour, [amount], 20))
    const changes = amounts.filter((amount, hour) => amount !== amounts[hour - 1])
    for (const arrivals of [messages, messages.toReversed()]) {
      const chart = new MemoryChart()
      await chart.send(...arrivals)
      t.same(weightsIn(chart), changes)
      const before = chart.list('Observation')
      await chart.send(...restamped.toReversed(), ...messages)
      t.same(chart.list('Observation'), before, 'a resend changes nothing')
      t.same((await rereadInMemory(chart)).changes, [])
    }
  }
})

t.test('an undated weight that may be stale does not become the newest', async (t) => {
  const repeats = {
    'another sender': weighed(3, [70]).replace('&|', '&|OTHER'),
    'another visit': weighed(3, [70]).replace('|V1', '|V0'),
    'no time in EVN': adt('A08', 3, {}, weight('70')),
    'a list of both weights': weighed(3, [70, 80]),
  }
  for (const [name, repeat] of Object.entries(repeats)) {
    const chart = new MemoryChart()
    await chart.send(weighed(1, [70]), weighed(2, [80]), repeat)
    t.same(weightsIn(chart), [70, 80], name)
  }
})

t.test('what may be old stays undated', async (t) => {
  for (const line of [
    obx('NM', '5'),
    obx('ST', 'Full code', { 3: 'CS^Code status^L' }),
    weight('70', { 14: 'last year' }),
  ])
    t.equal(convert(adt('A01', 7, {}, line)).one('Observation').effectiveDateTime, undefined, line)
})

t.test('a unit is named by its code only if that is a unit or a word', async (t) => {
  const cases = [
    ['0004-0f20^mmHg^MDIL', 'mmHg', 'mm[Hg]'],
    ['U001^grams^L', 'grams', 'g'],
    ['X7^Torr units^L^mm[Hg]^^UCUM', 'Torr units', 'mm[Hg]'],
    ['X7^^L^kg^^UCUM', 'kg', 'kg'],
    ['kg^kilogram^ISO+', 'kg', 'kg'],
    ['X7', 'X7', undefined],
    ['C28253^Milligram^NCIT', 'Milligram', undefined],
    ['IU^^L^1^^UCUM', 'IU', '[IU]'],
    ['mg^mg^L^g^g^UCUM', 'mg', 'mg'],
    ['cells^L', 'cells', undefined],
    ['TAB^1', 'TAB', undefined],
    ['X7^1', 'X7', undefined],
    ['X7^^L^1^^UCUM', 'X7', '1'],
    ['oz', 'oz', '[oz_av]'],
    ['oz', 'oz', undefined, { 3: 'IN^Oral intake^L' }],
  ]
  for (const [given, unit, code, more] of cases) {
    const { valueQuantity } = convert(oru(9, order('F'), weight('7', { 6: given, ...more }))).one(
      'Observation',
    )
    t.same([valueQuantity.unit, valueQuantity.code], [unit, code], given)
  }
  const [dosage] = convert(DETAILED_MESSAGES.prescription).one(
    'MedicationRequest',
  ).dosageInstruction
  t.equal(dosage.doseAndRate[0].doseQuantity.unit, 'Tablet')
})

t.test("a document's vital sign gains its unit's code, and keeps its identity", async (t) => {
  for (const { loinc, unit, code } of [
    { loinc: '39156-5', unit: 'kg/m²', code: 'kg/m2' },
    { loinc: '8310-5', unit: '°F', code: '[degF]' },
    { loinc: '8867-4', unit: 'beats/min', code: '/min' },
    { loinc: '8480-6', unit: 'MMHG', code: 'mm[Hg]' },
    { loinc: '8302-2', unit: 'hands', code: undefined },
  ]) {
    const source = DETAILED_DOCUMENT.replace('8302-2', loinc).replace('[in_us]', unit)
    const [sign] = convertDocument(source).of('Observation')
    const amountOf = (each) => (each.component?.[0] ?? each).valueQuantity
    t.equal(amountOf(sign).code, code, unit)
    t.equal(JSON.stringify(amountOf(identityForm(sign))), JSON.stringify({ value: 65, unit }))
  }
})

t.test('clinicians are charted, and their names restrict nothing', async (t) => {
  const { admission, measurements, prescription } = DETAILED_MESSAGES
  t.equal(convert(admission).one('Encounter').participant[0].individual.identifier.value, '77')
  t.equal(convert(prescription).one('MedicationRequest').requester.display, 'Ida Reyes')
  const { presentedForm: _files, ...report } = convert(measurements).one('DiagnosticReport')
  t.same([report.extension[0].valueReference.display, levelOf(report)], ['Al Cocaine', 'N'])
})

t.test("a patient's details are charted, and change one by one", async (t) => {
  const patient = convert(DETAILED_MESSAGES.person).one('Patient')
  const groupsOf = ({ extension }) =>
    extension.map(
      (each) =>
        each.extension?.map((one) => one.valueString ?? one.valueCoding.code).join() ?? each.url,
    )
  t.same(groupsOf(patient), ['2028-9,2106-3,White, Asian', '2135-2,Hispanic or Latino'])
  t.same(groupsOf(document.of('Patient')[0]), ['2106-3,White'])
  t.same(
    patient.telecom.map(({ value }) => value),
    ['555 0100', 'nora@example.org'],
  )
  t.same(codesIn(patient.communication[0].language), ['es'])
  t.equal(patient.generalPractitioner[0].display, 'Ben Okafor')
  for (const language of ['UNK', 'und', 'SP', 'CH^Chinese'])
    t.notOk(
      convert(person(8, { 15: language })).one('Patient').communication[0].language.coding,
      language,
    )

  const stored = { ...patient, extension: [...patient.extension, { url: 'urn:other' }] }
  const update = convert(person(8, { 10: '""', 22: 'H^Indian' }))
  t.same(groupsOf(mergePatient(stored, update.one('Patient'), update.patient)), [
    'Indian',
    'urn:other',
  ])
})

t.test('insurance stays in the original, and is listed as unmapped', async (t) => {
  const { all, unmapped } = convert(person(1, {}, insurance()))
  t.same([all('Coverage'), unmapped], [[], ['IN1 (1)']])
})

t.test('a practice stays out of the Patient, who keeps her family doctor', async (t) => {
  const chart = new MemoryChart()
  await chart.send(DETAILED_MESSAGES.person, person(8, {}, 'PD1|||Methadone Clinic'))
  t.same(
    chart.list('Patient')[0].generalPractitioner.map(({ display }) => display),
    ['Ben Okafor'],
  )
})

t.test('the prescriber in RXO-14 replaces no stated requester, in either order', async (t) => {
  const rxo = segment('RXO', { 1: '11289^Warfarin^RXNORM', 14: 'AB1^Reyes^Ida' })
  const placed = sent('OMP^O09', 9, segment('ORC', { 1: 'NW', 2: 'P1', 12: '88^Okafor^Ben' }), rxo)
  const changed = sent('OMP^O09', 10, 'ORC|XO|P1', rxo)
  for (const messages of [
    [placed, changed],
    [changed, placed],
  ]) {
    const chart = new MemoryChart()
    await chart.send(...messages)
    t.same(
      chart.list('MedicationRequest').map(({ requester }) => requester.display),
      ['Ben Okafor'],
    )
  }
})

t.test('a C-CDA gives each mandatory fact, or says that it is unknown', async (t) => {
  const { of } = document
  t.match(of('DiagnosticReport'), [{ issued: '2020-03-02T09:00:00-05:00' }, { _issued: UNKNOWN }])
  t.match(of('MedicationRequest'), [
    { requester: { display: 'Ida Reyes' } },
    { requester: UNKNOWN },
  ])
  t.match(of('Encounter'), [{ type: [UNKNOWN] }])
  const [height, mobility] = of('Observation')
  t.has(height.valueQuantity, { value: 65, code: '[in_i]' })
  t.same(codesIn(mobility.category[0]), ['functional-status'])

  const chart = new MemoryChart()
  await chart.send(DETAILED_DOCUMENT, DETAILED_DOCUMENT.replace(/<author><time.*?<.author>/, ''))
  t.same(
    chart
      .list('DiagnosticReport')
      .map((each) => 'issued' in each && !('_issued' in each))
      .sort(),
    [false, true],
    'an unknown time replaces no known one',
  )
})
