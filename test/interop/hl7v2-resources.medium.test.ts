// Goal: results have what US Core applications search by, and appointments and problems are charted.
import { readFileSync } from 'node:fs'
import t from 'tap'
import { matchesToken, parseToken } from '../../gateway/fhir/search/matching.ts'
import { parametersOf } from '../../gateway/fhir/search/parameters.ts'
import { parseQuery } from '../../gateway/fhir/search/query.ts'
import { coarseClass } from '../../interop/fhir/classes.ts'
import { facetsOf } from '../../interop/fhir/facets.ts'
import { convertFile } from '../../interop/hl7v2/convert.ts'
import { loadValidator } from '../../interop/validation/validate.ts'
import { CORPUS_ABSENT, corpusPath } from '../helpers/corpus.ts'
import { oru, sent } from '../helpers/inputs/feed-messages.ts'
import { planOf } from '../helpers/inputs/fhir-files.ts'
import { convert, EDGE_CASES, obr, obx, segment, WITH_TRAINING } from '../helpers/inputs/hl7v2.ts'
import { MemoryChart } from '../helpers/worlds/memory-chart.ts'

const codeOf = (concept) => concept?.coding?.[0].code
const pressures = (list) =>
  list.map(({ component }) => component.map((each) => each.valueQuantity?.value).join('/'))
const half =
  (code) =>
  (value, more = {}) =>
    obx('NM', value, { 3: `${code}^^LN`, 6: 'mmHg', ...more })
const systolic = half('8480-6')
const diastolic = half('8462-4')

t.test('what messages convert to is valid', async (t) => {
  const validator = await loadValidator()
  for (const [name, text] of Object.entries(EDGE_CASES)) {
    const issues = convert(text).resources.flatMap((each) => validator.validate(each))
    t.same(
      issues.filter(({ severity }) => severity === 'error'),
      [],
      name,
    )
  }
})

t.test('an inferred category puts no record into another class', async (t) => {
  for (const [order, result, category] of [
    ['X^Send-out', { 3: 'CU^Copper', 6: 'umol/L' }, 'laboratory'],
    ['X^Urine culture', { 3: 'N^Colonies' }, 'laboratory'],
    ['X^Stone, laboratory', { 3: 'W^Weight', 6: 'g' }, 'laboratory'],
    ['X^Vitals', { 3: 'W^Weight', 6: 'kg' }, 'vital-signs'],
    ['70450^CT head^CPT', { 3: 'D^Dose' }, 'procedure'],
    ['X^Rounds', { 3: 'S^Score' }, undefined],
  ]) {
    const { one } = convert(oru(1, `OBR|1||F1|${order}`, obx('NM', '1', result)))
    t.equal(codeOf(one('Observation').category[0]), category, order)
    for (const type of ['Observation', 'DiagnosticReport'])
      t.equal(coarseClass(type, one(type)), 'clinical')
  }
})

t.test('the halves of each blood pressure find each other', async (t) => {
  const panels = (...segments) => pressures(convert(oru(1, obr(), ...segments)).all('Observation'))
  for (const [first, second] of [
    [{ 4: '1' }, { 4: '2' }],
    [{ 14: '20240301' }, { 14: '20240302' }],
  ]) {
    const segments = [
      systolic('140', first),
      systolic('120', second),
      diastolic('80', second),
      diastolic('90', first),
    ]
    t.same(panels(...segments), ['140/90', '120/80'])
  }
  t.same(panels(diastolic('90', { 4: '1.2' }), systolic('140', { 4: '1.1' })), ['140/90'])
  t.same(panels(systolic('140'), diastolic('9', { 11: 'W' })), ['140/'])
  t.same(
    panels(obx('ST', '140/90', { 3: '55284-4^^LN' }), obx('SN', '^120^/^80', { 3: '85354-9^^LN' })),
    ['140/90', '120/80'],
  )
  const chart = new MemoryChart()
  await chart.send(
    oru(1, obr(), systolic('240'), diastolic('90')),
    oru(2, obr('C'), systolic('140', { 11: 'C' })),
  )
  t.same(pressures(chart.list('Observation')), ['140/90'])
})

t.test('a consent about the code of one half covers the panel', async (t) => {
  const panel = (await planOf(EDGE_CASES.vitals)).allResources()[1]
  const codes = facetsOf(panel, () => undefined).facets.filter(({ kind }) => kind === 'code')
  t.same(
    codes.map(({ value }) => value),
    ['8480-6', '8462-4'],
  )
})

t.test('a susceptibility without numbers belongs to the organism before it', async (t) => {
  const chart = new MemoryChart()
  const isolate = (name, at) => [
    obx('ST', name, { 1: `${2 * at + 1}`, 3: 'ORG^Organism' }),
    obx('ST', 'S', { 1: `${2 * at + 2}`, 3: 'AMP^Ampicillin' }),
  ]
  const names = ['E. coli', 'S. mitis']
  await chart.send(oru(1, obr(), ...names.flatMap(isolate)))
  t.same(
    chart.list('Observation').flatMap((each) => each.derivedFrom?.[0].display ?? []),
    names,
  )
})

t.test('an appointment follows its events, in either order', async (t) => {
  const siu = (event, hour, fields = {}, ...rest) =>
    sent(`SIU^${event}`, hour, segment('SCH', { 2: 'A1', ...fields }), ...rest)
  const booked = siu('S12', 1, { 11: '^^30^202403200900' }, 'AIP|1||7^Reyes^Ida', 'AIL|1||A&E')
  for (const [next, expected] of [
    [
      siu('S13', 2, {}, 'TQ1||||||1^h|202403212330'),
      { start: /21T23:30/, end: '2024-03-22T00:30:00+01:00' },
    ],
    [siu('S13', 2, { 11: '^^^20240322' }), { start: /22T00:00/, end: /22T23:59/ }],
    [siu('S14', 2, { 25: 'Complete' }), { status: 'fulfilled', end: /T09:30/ }],
    [siu('S15', 2, { 25: 'Booked' }), { status: 'cancelled', participant: { length: 3 } }],
    [siu('S17', 2), { status: 'entered-in-error' }],
    [
      siu('S20', 2, {}, 'AIP|1|D|7^Reyes^Ida'),
      { status: 'booked', participant: [{}, { actor: { display: 'A&E' } }] },
    ],
    [siu('S26', 2), { status: 'noshow', start: /20T09/ }],
  ])
    for (const inputs of [
      [booked, next],
      [next, booked],
    ]) {
      const chart = new MemoryChart()
      await chart.send(...inputs)
      t.match(chart.list('Appointment'), { length: 1, 0: expected })
    }
})

t.test('a problem follows its actions, in either order', async (t) => {
  const ppr = (hour, action, fields = {}) =>
    sent('PPR^PC2', hour, segment('PRB', { 1: action, 3: 'M10^Gout^I10', 4: 'P1', ...fields }))
  for (const [expected, ...later] of [
    ['M10 resolved', ppr(2, 'UP', { 9: '20240301' }), ppr(3, 'UP')],
    ['M10 inactive', ppr(2, 'UP', { 14: 'X^Inactive' })],
    ['M11 active', ppr(2, 'CO', { 3: 'M11^Pseudogout^I10' })],
    ['M10 entered-in-error', ppr(2, 'DE'), ppr(3, 'UC')],
  ])
    for (const inputs of [
      [ppr(1, 'AD'), ...later],
      [...later.toReversed(), ppr(1, 'AD')],
    ]) {
      const chart = new MemoryChart()
      await chart.send(...inputs)
      const words = (each) =>
        [each.code, each.clinicalStatus, each.verificationStatus]
          .flatMap((one) => codeOf(one) ?? [])
          .join(' ')
      t.same(chart.list('Condition').map(words), [expected])
    }
})

const examples = corpusPath('us-core/examples.ndjson')
t.test(
  "vital signs are coded like US Core's examples",
  { skip: !examples && CORPUS_ABSENT },
  async (t) => {
    const published = readFileSync(examples, 'utf8')
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line))
    const shapeOf = ({ category, code, valueQuantity, component }) => [
      codeOf(category?.[0]),
      code.coding.flatMap((each) => (each.system === 'http://loinc.org' ? each.code : [])).sort(),
      valueQuantity?.system,
      valueQuantity?.code,
      component?.map(shapeOf),
    ]
    const ids = ['blood-pressure', 'heart-rate', 'temperature', 'oxygen-saturation']
    t.same(
      convert(EDGE_CASES.vitals).all('Observation').map(shapeOf),
      ids.map((id) => shapeOf(published.find((each) => each.id === id))),
    )
  },
)

const feed = corpusPath('hl7v2/simulated-hospital/messages.hl7')
t.test(
  "category=laboratory finds Simulated Hospital's tests, and nothing else",
  { skip: !feed && CORPUS_ABSENT },
  async (t) => {
    const conversions = [...convertFile(readFileSync(feed), WITH_TRAINING)]
    const results = conversions
      .flatMap(({ bundle }) => JSON.parse(Buffer.from(bundle).toString()).entry)
      .flatMap(({ resource }) => (resource.resourceType === 'Observation' ? resource : []))
    const parameters = await parametersOf('Observation')
    const { filters } = parseQuery(
      'Observation',
      new URLSearchParams('category=laboratory'),
      parameters,
    )
    const found = results.filter((json) =>
      parameters
        .valuesOf(filters[0].parameter, json)
        .some((each) => matchesToken(parseToken('laboratory'), each)),
    )
    // Lipids, the blood count and electrolytes. The other two orders are an MRI and vital signs.
    const expected = results.filter(({ code }) => /^tt-000[123]/.test(codeOf(code)))
    t.equal(found.length, 1624)
    t.ok(found.every((each, at) => each === expected[at]))
    t.notOk(found.some(({ valueQuantity }) => valueQuantity?.unit && !valueQuantity.code))
    t.same(
      conversions.flatMap(({ uncharted }) => uncharted),
      [],
    )
  },
)
