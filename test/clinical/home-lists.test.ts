// Goal: a drug leaves the current ones only by the rules, has one line, and shows a true last dose.
import * as fc from 'fast-check'
import t from 'tap'
import { bundleEntries, ipsOf, summarize } from '../../client/summary/index.ts'
import { findCurrentItems } from '../../clinical/current/current-items.ts'
import { isInSummary } from '../../clinical/emergency-summary.ts'

const SEED = Number(process.env['STELE_TEST_SEED'] ?? 1)
const nowMs = Date.parse('2026-12-28')
const sample = (arbitrary, numRuns) => fc.sample(arbitrary, { seed: SEED, numRuns })
const entries = (all) =>
  all.flat().map(({ source = 'City', ...json }, at) => ({ json, source, record: String(at) }))
const summaryOf = (...all) => summarize(entries(all), { nowMs })
const names = (lines) => lines.map(({ name }) => name)

const record = (resourceType, status, text, more) => ({
  resourceType,
  status,
  medicationCodeableConcept: { text },
  ...more,
})
const listed = (name, year, more) =>
  record('MedicationStatement', 'unknown', name, {
    context: { reference: `Encounter/${year}` },
    dateAsserted: `${year}-03-01`,
    ...more,
  })
const list = (year, drugs, more) => drugs.map((name) => listed(name, year, more))
const order = (name, more) =>
  record('MedicationRequest', 'active', name, { authoredOn: '2026-07-01', ...more })
const dispense = (name, day, more) =>
  record('MedicationDispense', 'completed', name, { whenHandedOver: day, ...more })
const category = (code) => ({ category: [{ coding: [{ code }] }] })
const dose = (value, route = 'oral', more = {}) => ({
  dosageInstruction: [
    { doseAndRate: [{ doseQuantity: { value, unit: 'mg' } }], route: { text: route }, ...more },
  ],
})

t.test(`a drug moves only if the last two lists omit it (seed ${SEED})`, async (t) => {
  const drugs = [
    ['warfarin', 'Coumadin 5 mg', 'warfarin sodium [Jantoven]'],
    ['metformin', 'Glucophage XR', 'sitagliptin-metformin'],
    ['Lantus', 'insulin glargine [Lantus Solostar]'],
    ['Zorbix', 'zorbix 10 mg tablet', 'quellamide [Zorbix]'],
  ]
  const histories = fc.tuple(
    ...drugs.map((spellings) =>
      fc.record({
        lists: fc.array(fc.constantFrom('', '', '', ...spellings), { minLength: 4, maxLength: 4 }),
        keeper: fc.constantFrom('', '', 'order', 'dispense'),
        name: fc.constantFrom(...spellings),
      }),
    ),
  )
  const keepers = {
    '': () => [],
    order: (name) => order(name, { source: 'Clinic' }),
    dispense: (name) => dispense(name, '2024-01-01', { source: 'Pharmacy' }),
  }
  const years = [2020, 2021, 2022, 2023]
  let movedCount = 0
  for (const history of await sample(histories, 80)) {
    const statements = history.flatMap(({ lists, keeper }) =>
      lists.flatMap((name, at) => {
        const moves = !lists[2] && !lists[3] && !keeper
        return name ? [{ json: listed(name, years[at]), moves }] : []
      }),
    )
    const { medicines, noLongerListed } = summaryOf(
      statements.map(({ json }) => json),
      years.map((year) => listed('aspirin', year)),
      history.flatMap(({ keeper, name }) => keepers[keeper](name)),
    )
    const isIn = (lines, at) =>
      lines.some(({ records }) => records.some((each) => each.record === String(at)))
    t.strictSame(
      statements.map((_, at) => [isIn(medicines, at), isIn(noLongerListed, at)]),
      statements.map(({ moves }) => [!moves, moves]),
      JSON.stringify(history),
    )
    movedCount += noLongerListed.length
  }
  t.ok(movedCount > 5)
})

t.test('what moves a drug, and what keeps it', async (t) => {
  const old = listed('glyburide', 2018)
  const others = ['aspirin', 'ramipril']
  const later = [...list(2022, others), ...list(2024, others)]
  const onWard = category('inpatient')
  const moves = {
    'two later lists': [old, later],
    'lists of one drug': [old, listed('aspirin', 2022), listed('aspirin', 2024)],
    'an earlier dispense': [old, later, dispense('glyburide', '2017-01-01')],
    'a cancelled dispense': [old, later, dispense('glyburide', '2025', { status: 'cancelled' })],
    'a ward dispense before the last list': [
      old,
      later,
      dispense('glyburide', '2023-01-01', onWard),
    ],
    'a completed order': [old, later, order('glyburide', { status: 'completed' })],
  }
  const stays = {
    'one later list': [old, list(2024, others)],
    'a status': [{ ...old, status: 'active' }, later],
    'no visit': [{ ...old, context: undefined }, later],
    'lists of another hospital': [{ ...old, source: 'Clinic' }, later],
    'two visits on one day': [
      old,
      list(2024, others),
      list(2025, others, { dateAsserted: '2024-03-01' }),
    ],
    'single statements with a status': [
      old,
      [2022, 2024].map((year) => listed('aspirin', year, { status: 'active' })),
    ],
    'a list in error': [
      old,
      list(2022, others, { status: 'entered-in-error' }),
      list(2024, others),
    ],
    'an unreadable entry': [old, later, listed('Unknown medication', 2024)],
    'an unknown abbreviation': [old, later, listed('GLB 5 mg', 2024)],
    'a known abbreviation': [listed('methotrexate', 2018), later, listed('MTX', 2022)],
    'its international name': [old, later, listed('glibenclamide 5 mg', 2022)],
    'a dispense for home': [old, later, dispense('Diabeta', '2019-01-01')],
    'a later ward dispense': [old, later, dispense('Diabeta', '2025-01-01', onWard)],
  }
  for (const [name, all] of Object.entries(moves))
    t.strictSame(names(summaryOf(...all).noLongerListed), ['glyburide'], name)
  for (const [name, all] of Object.entries(stays))
    t.strictSame(summaryOf(...all).noLongerListed, [], name)
  const withPart = summaryOf(
    listed('Percocet', 2018),
    later,
    dispense('Tylenol', '2025-01-01', onWard),
  )
  t.strictSame(names(withPart.noLongerListed), ['Percocet'], 'a ward gave one ingredient')
  const withVitamins = summaryOf(listed('folic acid', 2018), later, listed('Rena-Vite', 2024))
  t.strictSame(withVitamins.noLongerListed, [], 'a multivitamin')

  const chart = [old, listed('glyburide', 2019), later]
  t.match(summaryOf(...chart).noLongerListed, [
    { text: /first listed 1 Mar 2018; last listed 1 Mar 2019/ },
  ])
  const history = { storedMs: () => 0, hasGap: () => false, mayHaveEndedSince: () => false }
  t.ok(isInSummary(old))
  t.equal(findCurrentItems(entries(chart), history, nowMs).get('0'), 'medicine', 'it still opens')
})

t.test(`one drug has one line, and strengths conflict (seed ${SEED})`, async (t) => {
  const drugs = [
    { bare: ['warfarin', 'Coumadin'], full: ['warfarin 5 mg tablet', 'Coumadin 2 mg'] },
    { bare: ['Lantus', 'Lantus Solostar U-100 Insulin'], full: ['insulin glargine 100 unit/mL'] },
    { bare: ['Zorbix'], full: ['Zorbix 5 mg', 'Zorbix 10 mg'] },
    { bare: ['Quellin'], full: ['quellamide [Quellin]'] },
  ]
  const charts = fc.constantFrom(...drugs).chain(({ bare, full }) =>
    fc.shuffledSubarray([...bare, ...full], { minLength: 1 }).map((spellings) => ({
      spellings,
      strengths: spellings.filter((name) => full.includes(name)).length,
    })),
  )
  for (const { spellings, strengths } of await sample(charts, 60)) {
    const { medicines, conflicts } = summaryOf(spellings.map((name) => order(name)))
    const isOne = strengths < 2
    t.strictSame(
      [medicines.length === 1, conflicts.map(({ kind }) => kind)],
      [isOne, isOne ? [] : ['products']],
      spellings.join(),
    )
  }
  for (const [lines, ...spellings] of [
    [1, 'levothyroxine 100 mcg', 'Synthroid 0.1 mg tablet', 'Synthroid 100'],
    [1, 'metformin 1 g', 'metformin 1,000 mg'],
    [1, 'Toprol XL 50 mg', 'metoprolol succinate ER 50 mg 24 hr tablet'],
    [2, 'levothyroxine 100 mcg', 'levothyroxine 100 mg'],
    [2, 'metformin 1.000 mg', 'metformin 1 mg'],
    [2, 'ASA', '5-ASA'],
  ])
    t.equal(
      summaryOf(spellings.map((name) => order(name))).medicines.length,
      lines,
      spellings.join(),
    )
  const twoDoses = summaryOf(
    order('warfarin', dose(2)),
    order('warfarin 5 mg', { ...dose(5), source: 'Clinic' }),
  )
  t.match(twoDoses, { medicines: { length: 1 }, conflicts: [{ kind: /^dosage$/ }] })
})

t.test(`the last dose has its own date and place (seed ${SEED})`, async (t) => {
  const orders = fc.uniqueArray(
    fc.record({
      year: fc.integer({ min: 2015, max: 2025 }),
      name: fc.constantFrom('furosemide', 'Lasix', 'torsemide'),
      route: fc.constantFrom('oral', 'oral', 'IV'),
      status: fc.constantFrom('completed', 'completed', 'cancelled', 'entered-in-error'),
      kind: fc.constantFrom('inpatient', 'outpatient', 'discharge'),
    }),
    { selector: ({ year }) => year, maxLength: 5 },
  )
  for (const all of await sample(orders, 80)) {
    const [{ dosage }] = summaryOf(
      listed('furosemide', 2026),
      all.map(({ year, name, route, status, kind }) =>
        order(name, {
          status,
          authoredOn: `${year}-05-01`,
          ...dose(year - 2000, route),
          ...category(kind),
        }),
      ),
    ).medicines
    const valid = all.filter(({ name, status }) => name !== 'torsemide' && status === 'completed')
    const [last] = valid.filter(({ route }) => route === 'oral').sort((a, b) => b.year - a.year)
    const later = valid.filter(({ year }) => year > last?.year).sort((a, b) => b.year - a.year)[0]
    const about = ({ kind, year }) => `(${kind === 'inpatient' ? 'on a ward, ' : ''}1 May ${year})`
    const words = (one) => `dose ${about(one)}: ${one.year - 2000} mg, ${one.route}`
    const withoutDose = valid.length > 0 ? 'dose not stated in this record' : ''
    const expected = later ? `a known ${words(last)}; a later ${words(later)}` : ''
    t.equal(dosage, expected || (last ? `last known ${words(last)}` : withoutDose))
  }
})

t.test('a last dose is whole, and says what it is', async (t) => {
  const past = (more, name = 'metformin') => order(name, { status: 'completed', ...more })
  const every = (code) => ({ timing: { code: { text: code } } })
  const visit = { resourceType: 'Encounter', id: 'e', status: 'finished', class: { code: 'AMB' } }
  const atVisit = { encounter: { reference: 'Encounter/e' } }
  const cases = [
    [
      /: 500 mg QAM.*beside an order for 850 mg QPM/,
      past(dose(500, 'oral', every('QAM'))),
      past(dose(850, 'oral', every('QPM'))),
    ],
    [
      /: 500 mg QAM, oral/,
      past({ id: 'o', ...dose(500) }),
      dispense('metformin', undefined, {
        authorizingPrescription: [{ reference: 'MedicationRequest/o' }],
        dosageInstruction: [every('QAM')],
      }),
    ],
    [
      /a known dose \(1 Jul 2025\): 500 mg.*; a later dose \(1 Jul 2026\): 850 mg ONCE/,
      past({ ...dose(500), authoredOn: '2025-07-01' }),
      past(dose(850, 'oral', every('ONCE'))),
    ],
    [
      /\(on a ward, 1 Jul 2026\): 850 mg.*also .*500 mg/,
      past({ ...dose(500), authoredOn: '2025-07-01' }),
      past({ ...dose(850), ...category('inpatient') }),
    ],
    [/\(1 Jul 2026\): Glucophage XR, 750 mg/, past(dose(750), 'Glucophage XR')],
    [/\(1 Aug 2026\): 500 mg/, dispense('metformin', '2026-08-01', dose(500))],
    [/\(1 Jul 2026\): 500/, visit, past({ ...dose(500), ...atVisit })],
    [
      /\(during a hospital stay, /,
      { ...visit, hospitalization: {} },
      past({ ...dose(500), ...atVisit }),
    ],
    [/\(perhaps on a ward, /, past({ ...dose(500), ...atVisit })],
    [/: no dosage recorded/, past({ dosageInstruction: [{ text: '500 mg Tablet' }] })],
  ]
  for (const [pattern, ...all] of cases)
    t.match(summaryOf(listed('metformin', 2026), all).medicines, [{ text: pattern }])
})

const given = (name, effectiveDateTime, value, method = 'Administered') =>
  record('MedicationAdministration', 'completed', name, {
    effectiveDateTime,
    dosage: { text: '1', dose: { value, unit: 'mg' }, method: { coding: [{ code: method }] } },
  })
const RECENTLY = '2026-12-20T08:00:00Z'

t.test('a dose that was not given is not called given, and keeps no drug', async (t) => {
  const lists = [listed('heparin', 2018), listed('aspirin', 2022), listed('aspirin', 2024)]
  const methods = {
    given: 'Administered,Delayed Administered,Applied,Started,Removed Existing / Applied New',
    not: 'Not Given,Not Given per Sliding Scale,Hold Dose,Refused,Flushed,Delayed Flushed,Not Flushed,Stopped,Confirmed',
  }
  for (const [kind, all] of Object.entries(methods))
    for (const method of all.split(',')) {
      const one = given('heparin', RECENTLY, 5, method)
      const { notes, past } = summaryOf(one)
      const { medicines, noLongerListed } = summaryOf(lists, one)
      const facts = [
        [...notes, ...past][0].text.includes('Medicine given'),
        names(medicines).includes('heparin'),
        [...medicines, ...noLongerListed].some(({ dosage }) => dosage.includes('5 mg')),
      ]
      t.strictSame(facts, Array(3).fill(kind === 'given'), method)
    }
  const missed = given('heparin', '2026-12-21T08:00:00Z', 5, 'Not Given')
  t.match(summaryOf(given('heparin', RECENTLY, 5), missed).notes, [
    { text: /given, 5 mg \(City, 20 Dec/ },
  ])
})

const givenByCode = (code) => ({
  ...given('', RECENTLY, 20),
  medicationCodeableConcept: { coding: [{ system: 'urn:test:formulary', code }] },
})

t.test('no record passes for the whole dose, or for the last', async (t) => {
  const past = (name, more) => order(name, { status: 'completed', ...more })
  const earlier = { authoredOn: '2025-07-01' }
  const parts = [1, 2].map((value) => given('enoxaparin', RECENTLY, value))
  const inParts = /2 entries at one time: 1 mg and 2 mg(?: \(City|$)/
  t.match(summaryOf(parts).notes, [{ text: inParts }])
  const validityPeriod = { start: '2026-07-02T08:00:00Z', end: '2026-07-01T09:00:00Z' }
  const cases = [
    ['enoxaparin', inParts, parts],
    [
      'diltiazem',
      /^a known dose .*30 mg.*; a later dose \(1 Jul 2026\): diltiazem ER, 180 mg/,
      [past('diltiazem', { ...dose(30), ...earlier }), past('diltiazem ER', dose(180))],
    ],
    [
      'epoetin alfa',
      /^a known dose .*; a later dose .*Retacrit\), 8 mg$/,
      [given('epoetin alfa', '2026-01-01', 4), given('Epoetin alfa-epbx (Retacrit)', RECENTLY, 8)],
    ],
    [
      'Lantus',
      /^a known dose .*: 20 mg; a later dose \(20 Dec 2026\) is recorded only as “Insulin”/,
      [given('Lantus', '2026-01-01', 20), given('Insulin', RECENTLY, 25)],
    ],
    [
      'atorvastatin',
      /^a known dose .*: 20 mg, oral; a later dose \(20 Dec 2026\) is recorded only as “[^”]*ATOR20/,
      [past('atorvastatin', dose(20)), givenByCode('ATOR20')],
    ],
    ['prednisone', /^dose not stated in this record$/, [givenByCode('PRED10')]],
    [
      'metformin',
      /^last known dose \(1 Jul 2026\): 500 mg, oral$/,
      [
        past('metformin', { id: 'o', ...dose(500) }),
        { ...given('metformin', RECENTLY, 500), request: { reference: 'MedicationRequest/o' } },
      ],
    ],
    [
      'metformin',
      /^last known dose \(1 Jul 2025\): 500 mg, oral$/,
      [
        past('metformin', { ...dose(500), ...earlier }),
        past('metformin', { ...dose(850), status: 'stopped', dispenseRequest: { validityPeriod } }),
      ],
    ],
    [
      'acetaminophen',
      /500 mg.*beside an order for 500 mg.*may add up, or be alternatives/,
      [past('acetaminophen', dose(500)), past('acetaminophen', dose(500))],
    ],
    ['camphor-menthol', /dose/, [past('Sarna Lotion', dose(1))]],
    ['Multivitamin', /^dose not stated in this record$/, [past('Multivitamins', dose(1))]],
  ]
  for (const [name, dosage, all] of cases)
    t.match(summaryOf(listed(name, 2026), all).medicines, [{ dosage }], name)
})

t.test('supplies stay current, after the drugs', async (t) => {
  const drugs = ['enoxaparin syringe', 'Suboxone strips', 'warfarin']
  const supplies = ['alcohol swabs', 'blood sugar diagnostic', 'blood-glucose meter', 'lancets']
  t.strictSame(names(summaryOf(list(2026, [...supplies, ...drugs])).medicines), [
    ...drugs,
    ...supplies,
  ])
})

t.test('a masked entry is not on the summary, unless it is pending', async (t) => {
  const system = 'http://terminology.hl7.org/CodeSystem/v3-NullFlavor'
  const stain = { resourceType: 'Observation', code: { text: 'Gram stain' }, issued: RECENTLY }
  for (const absence of [
    { valueCodeableConcept: { coding: [{ system, code: 'MSK' }] } },
    { dataAbsentReason: { coding: [{ code: 'masked' }] } },
  ]) {
    t.strictSame(summaryOf({ ...stain, ...absence, status: 'final' }).notes, [])
    t.equal(summaryOf({ ...stain, ...absence, status: 'registered' }).notes.length, 1)
  }
})

t.test('a current order says whether it is for a ward', async (t) => {
  const stay = { resourceType: 'Encounter', id: 'e', status: 'in-progress', class: { code: 'IMP' } }
  for (const kind of ['inpatient', 'discharge', 'outpatient']) {
    const more = { ...dose(40), ...category(kind), encounter: { reference: 'Encounter/e' } }
    const [line] = summaryOf(stay, order('enoxaparin', more)).medicines
    t.equal(line.remarks.includes('For use on a ward'), kind === 'inpatient', kind)
  }
})

t.test('the IPS holds a last dose without making its order current', async (t) => {
  const period = { start: '2026-07-01', end: '2026-07-09' }
  const stay = { resourceType: 'Encounter', id: 'e', status: 'finished', period }
  const ofStay = { ...dose(40), ...category('inpatient'), encounter: { reference: 'Encounter/e' } }
  const chart = entries([listed('furosemide', 2026), stay, order('furosemide', ofStay)])
  const bundle = JSON.parse(JSON.stringify(ipsOf(chart, { nowMs })))
  t.match(summarize(bundleEntries(bundle, 'file'), { nowMs }).medicines, {
    length: 1,
    0: { dosage: 'last known dose (on a ward, 1 Jul 2026): 40 mg, oral' },
  })
})
