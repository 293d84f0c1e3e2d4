// Which results share a row, and which organism a susceptibility stands with.
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import t from 'tap'
import { readEntries } from '../../cli/commands/record/summary-input.ts'
import { itemsOf, loadUnits, summarize, trendsOf } from '../../client/summary/index.ts'
import { panelsOf } from '../../client/summary/panels.ts'

const options = { nowMs: Date.UTC(2026, 11, 31), convert: await loadUnits() }
const entriesOf = (list) => list.map((json, at) => ({ json, source: 'North', record: `r${at}` }))
const of = (...list) => summarize(entriesOf(list), options)
const ofFile = async (path) => summarize(await readEntries([path], (all) => all), options)
const ofCase = (name) => ofFile(`${import.meta.dirname}/../cases/real-charts/${name}`)
const coded = (text, code?, system = 'http://loinc.org') => ({
  text,
  coding: code && [{ system, code }],
})
const on = (day) => `2026-12-0${day}T08:00:00Z`
const result = (code, day, value, more?) => ({
  resourceType: 'Observation',
  status: 'final',
  code,
  effectiveDateTime: on(day),
  ...(value && { valueString: value }),
  ...more,
})
const cite = ({ resourceType, id }) => ({ reference: `${resourceType}/${id}` })
const report = (name, day, results, more?) =>
  result(coded(name), day, '', {
    resourceType: 'DiagnosticReport',
    result: results.map(cite),
    ...more,
  })
const findings = ({ cultures }) =>
  cultures
    .flatMap(({ name, susceptibilities }) =>
      susceptibilities.map(({ drug, value }) => `${name}, ${drug}, ${value}`),
    )
    .sort()

t.test('charts that were read wrongly', async (t) => {
  for (const name of ['capitals', 'equivalents', 'international', 'spelling'])
    t.match((await ofCase(`unit-${name}.hl7`)).results, [{ trend: 'rising' }], name)
  t.match((await ofCase('dropped-component.json')).results, [{ value: /^94 %.*15 L\/min/ }])
  t.match((await ofCase('stale-abnormal.json')).results, [
    { value: '4.1 mmol/L', trend: 'falling', panel: 'Kidneys and salts' },
  ])
  t.match((await ofCase('culture.json')).results, [
    { name: 'Urine culture', value: 'Escherichia coli; Meropenem: Susceptible', isCulture: true },
    { name: 'Blood culture', value: 'Klebsiella pneumoniae; Meropenem: Resistant' },
  ])
})

t.test('results share a row only on proof', async (t) => {
  const local = (name) => coded(name, 'X1', 'urn:lab')
  const both = (name, ...all) => ({ text: name, coding: all.flatMap(({ coding }) => coding) })
  const glucose = coded('Glucose', '2345-7')
  const weight = coded('Weight', '29463-7')
  const from = (type) => ({
    specimen: { reference: '#s' },
    contained: [{ id: 's', type: coded(type) }],
  })
  for (const [rows, a, b, more] of [
    [1, glucose, coded('GLU', '15074-8'), from('Venous blood')],
    [1, local('Glucose'), both('Glucose', local(''), glucose)],
    [2, glucose, coded('Glucose', '1558-6')],
    [2, glucose, coded('Glucose, fasting', '2345-7')],
    [2, glucose, glucose, from('Pleural fluid')],
    [2, local('Amylase'), local('Amylase'), from('Drain')],
    [2, coded('pH', '2744-1'), coded('pH', '2746-6')],
    [2, coded('Potassium', '2823-3'), coded('Sodium', '2823-3')],
    [2, local('Zinc'), local('Copper')],
    [2, coded('Zinc', '19146-0'), coded('Copper', '19146-0')],
    [2, coded('Na', '24326-1'), coded('K', '24326-1'), { effectiveDateTime: on(1) }],
    [2, weight, both('Weight', weight, coded('', '8339-4'))],
  ])
    t.equal(
      of(result(a, 1, '1'), result(b, 2, '2', more)).results.length,
      rows,
      `${a.text}, ${b.text}`,
    )
})

t.test('findings under one heading neither replace nor contradict each other', async (t) => {
  const finding = (day, name) =>
    result(coded('', 'ASSERTION', 'urn:act'), day, '', { valueCodeableConcept: coded(name) })
  const { results, conflicts } = of(finding(2, 'Amnesia'), finding(2, 'Deaf'), finding(1, 'Smoker'))
  t.same(
    results.map(({ name, value }) => `${name}: ${value}`),
    ['Finding: Amnesia', 'Finding: Deaf', 'Finding: Smoker'],
  )
  t.same(conflicts, [])
})

t.test('an abnormal result leads only while it is recent', async (t) => {
  const first = (effectiveDateTime) => {
    const high = result(coded('Zinc'), 1, '9', {
      interpretation: [coded('', 'H')],
      effectiveDateTime,
    })
    return of(high, result(coded('Copper'), 2, '1')).results[0].name
  }
  t.same([first('2026-11-01'), first('2018-11-01')], ['Zinc', 'Copper'])
})

t.test('blood groups conflict across dates and codes, but not across spellings', async (t) => {
  const first = result(coded('Group', '882-1'), 1, 'A+')
  t.match(of(first, result(coded('ABO/Rh'), 2, 'O Neg')).conflicts, [
    { kind: 'value', text: /O Neg.*A\+/ },
  ])
  t.same(
    of(first, { ...first, valueString: 'A Pos' }, result(coded('ABO', '883-9'), 2, 'A')).conflicts,
    [],
  )
})

t.test('what only looks like a culture stays a result', async (t) => {
  for (const [name, value] of [
    ['Stool culture', 'No Salmonella, Shigella or Campylobacter isolated'],
    ['Throat culture', 'Streptococcus pyogenes not isolated'],
    ['Urine culture', '<10,000 organisms/ml'],
    ['Rubella IgG', 'Susceptible'],
    ['RPR', 'R'],
    ['Marital status', 'S'],
    ['Cardiac risk', 'Intermediate'],
    ['Vancomycin', '12 mg/L'],
  ])
    t.match(
      of(result(coded(name), 1, value)),
      { cultures: { length: 0 }, results: [{ name, value }] },
      name,
    )
  const blood = (day, value) => result(coded('Blood culture'), day, value)
  t.match(
    of(blood(1, 'No growth'), blood(2, 'E. coli')).results[1].text,
    /No growth.*found: E. coli/,
  )
  const immune = result(coded('Rubella IgG'), 1, 'Susceptible', {
    interpretation: [coded('', 'S')],
  })
  t.equal(of(immune).results[0].text.match(/Susceptible/g).length, 1)
})

t.test('HL7 v2 links by OBX-4 and by OBR-26', async (t) => {
  const obr = (number, code, rest = '') =>
    `OBR|1||${number}|${code}|||202612010800${'|'.repeat(18)}F${rest}`
  const message = [
    'MSH|^~\\&|LAB|NORTH|STELE|CITY|202612030800+0000||ORU^R01|1|P|2.5.1',
    'PID|1||7^^^NORTH^MR||Marsh^Edith||19580214|F',
    obr('F1', 'UC^Urine culture^L'),
    'OBX|1|CE|ORG^Organism^L|1|EC^Escherichia coli^L||||||F',
    'OBX|2|NM|CC^Colony count^L|1|100000|CFU/mL|||||F',
    'OBX|3|CE|ORG^Organism^L|2|EF^Enterococcus faecalis^L||||||F',
    'OBX|4|NM|CC^Colony count^L|2|10000|CFU/mL|||||F',
    'OBX|5|NM|AMP^Ampicillin MIC^L|1|32|ug/mL||R|||F',
    'OBX|6|NM|AMP^Ampicillin MIC^L|2|4|ug/mL||S|||F',
    'OBX|7|ST|GM^Gentamicin^L|3|R||||||F',
    obr('F2', 'SUS^Susceptibility^L', '|ORG&Organism&L^2|||^F1'),
    'OBX|1|ST|VA^VA^L||R||||||F',
  ]
  const summary = await ofFile(`${t.testdir({ 'a.hl7': message.join('\r') })}/a.hl7`)
  t.same(findings(summary), [
    'Enterococcus faecalis, Ampicillin MIC, Susceptible, 4 ug/mL',
    'Enterococcus faecalis, VA, Resistant',
    'Escherichia coli, Ampicillin MIC, Resistant, 32 ug/mL',
    'Organism not stated, Gentamicin, Resistant',
  ])
  t.same(summary.conflicts, [])
  t.ok(summary.cultures.every(({ specimen }) => specimen === 'Urine culture'))
})

/** Each gives the records of one organism and its susceptibilities. */
const LINKS = {
  members: (organism, tests) => [{ ...organism, hasMember: tests.map(cite) }, ...tests],
  derived: (organism, tests) => [
    organism,
    ...tests.map((each) => ({ ...each, derivedFrom: [cite(organism)] })),
  ],
  panel(organism, tests) {
    const panel = result(coded('Susceptibility panel'), 1, '', {
      id: `${organism.id}p`,
      hasMember: tests.map(cite),
    })
    return [...LINKS.members(organism, [panel]), ...tests]
  },
  components: (organism, tests) => [
    { ...organism, component: tests.map((each) => ({ ...each, resourceType: undefined })) },
  ],
  allComponents: ({ valueString, ...culture }, tests) =>
    LINKS.components(culture, [{ code: coded('Organism'), valueString }, ...tests]),
  report: (organism, tests) => [
    report(organism.code.text, 1, [organism, ...tests]),
    organism,
    ...tests,
  ],
  conclusion: ({ code, valueString }, tests) => [
    report(code.text, 1, tests, { conclusion: valueString }),
    ...tests,
  ],
  contained(organism, tests) {
    const contained = [organism, ...tests]
    return [
      report(organism.code.text, 1, [], {
        contained,
        result: contained.map(({ id }) => ({ reference: `#${id}` })),
      }),
    ]
  },
  childReport(organism, tests) {
    const order = { basedOn: [{ reference: `ServiceRequest/${organism.id}` }] }
    return [
      report(organism.code.text, 1, [organism], order),
      report('Sensitivities', 1, tests, order),
      organism,
      ...tests,
    ]
  },
  specimen: (organism, tests) =>
    [organism, ...tests].map((each) => ({
      ...each,
      specimen: { reference: `Specimen/${organism.id}` },
    })),
  none: (organism, tests) => [organism, ...tests],
  ambiguous: (organism, tests) =>
    LINKS.report(organism, [
      { ...organism, id: `${organism.id}b`, valueString: 'Hafnia alvei' },
      ...tests,
    ]),
}

t.test('every susceptibility stands with its own organism, or with none', async (t) => {
  const verdicts = { R: 'Resistant', I: 'Intermediate', S: 'Susceptible' }
  const forms = [
    (code) => ({ valueString: code }),
    (code) => ({ valueCodeableConcept: coded(verdicts[code]), interpretation: [coded('', code)] }),
    (code) => ({ valueQuantity: { value: 4 }, interpretation: [coded('', code)] }),
    (code) => ({ interpretation: [coded('', code)] }),
  ]
  const one = fc.constantFrom
  const isolate = fc.record({
    name: one(
      'E. coli',
      'Klebsiella pneumoniae',
      'Staphylococcus, coagulase negative',
      'Yeast not Candida',
    ),
    specimen: one('Blood culture', 'Urine culture'),
    day: one(1, 2),
    link: one(...Object.keys(LINKS)),
    form: one(0, 1, 2, 3),
    drugs: fc.dictionary(one('Meropenem', 'Ampicillin', 'Cefepime'), one('R', 'I', 'S'), {
      minKeys: 1,
      maxKeys: 3,
    }),
  })
  const holds = (isolates) => {
    const expected = new Set()
    const records = isolates.flatMap(({ name, specimen, day, link, form, drugs }, at) => {
      const owner = link === 'none' || link === 'ambiguous' ? 'Organism not stated' : name
      const tests = Object.entries(drugs).map(([drug, code]) => {
        expected.add(
          [
            owner,
            link === 'none' ? '' : specimen,
            drug,
            verdicts[code] + (form === 2 ? ', 4' : ''),
            code === 'R',
          ].join(),
        )
        return result(coded(drug), day, '', { id: `${drug}${at}`, ...forms[form](code) })
      })
      return LINKS[link](result(coded(specimen), day, name, { id: `o${at}` }), tests)
    })
    const summary = of(...records)
    const found = summary.cultures.flatMap(({ name, specimen, susceptibilities }) =>
      susceptibilities.map(({ drug, value, isResistant }) =>
        [name, specimen, drug, value, isResistant].join(),
      ),
    )
    const lines = (list) => list.map(({ text }) => text).sort()
    assert.deepEqual(new Set(found), expected)
    assert.deepEqual(lines(summary.results), lines(summary.cultures))
    assert.deepEqual(summary.conflicts, [])
    assert.deepEqual(summarize(entriesOf(records).reverse(), options), summary)
  }
  const property = fc.property(fc.array(isolate, { maxLength: 5 }), holds)
  await t.resolves(fc.assert(property, { seed: 60, numRuns: 300 }))
})

t.test('a withdrawn organism or susceptibility is not shown as found', async (t) => {
  const organism = result(coded('Blood culture'), 1, 'E. coli', { id: 'o' })
  const test = result(coded('Meropenem'), 1, 'R', { id: 's' })
  const status = 'entered-in-error'
  t.same(findings(of(...LINKS.members(organism, [{ ...test, status }]))), [])
  t.same(findings(of(...LINKS.derived({ ...organism, status }, [test]))), [
    'Organism not stated, Meropenem, Resistant',
  ])
})

t.test('panels and graphs have the rows and units of the summary', async (t) => {
  const list = [
    result(coded('Calcium', '2000-8'), 2, '2.2 mmol/L'),
    result(coded('Ca', '17861-6'), 1, '6 mEq/L', { referenceRange: [{ text: '8.5-10.5 mg/dL' }] }),
    result(coded('Sodium', '2951-2'), 1, '140 mmol/L'),
    ...[1, 2].map((day) => result(coded('Ampicillin MIC', '28-1'), day, '4')),
  ]
  const stored = list.map((json, at) => ({
    bytes: Buffer.from(JSON.stringify(json)),
    source: { name: 'North' },
    record: Uint8Array.of(at),
    subject: Uint8Array.of(0),
    descriptor: {},
  }))
  const items = itemsOf(stored, options.nowMs, options.convert)
  const [panel, ...others] = panelsOf(items, options.convert)
  t.same(others, [])
  t.match(panel, { dates: [on(2), on(1)], rows: [{ name: 'Sodium' }, { unit: 'mmol/L' }] })
  t.match(panel.rows[1].cells.get(on(1)), [{ text: '3', isAbnormal: true }])
  const drawn = trendsOf(items, options.convert).map(({ row, series }) => [
    row,
    series[0].points.map(([, value]) => value),
  ])
  t.same(drawn, [[panel.rows[1].key, [3, 2.2]]])
})
