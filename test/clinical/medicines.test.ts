// Goal: medicines are joined only on proof, a stop is never hidden, and only what is over ends.
import { readFileSync } from 'node:fs'
import * as fc from 'fast-check'
import t from 'tap'
import { plainDrugName } from '../../clinical/medication.ts'
import { summarize } from '../../clinical/summary/summarize.ts'

const RXNORM = 'http://www.nlm.nih.gov/research/umls/rxnorm'
const NDC = 'http://hl7.org/fhir/sid/ndc'
const nowMs = Date.parse('2026-12-28')
const entries = (all) =>
  all.map(({ source = 'City', ...json }, at) => ({ json, source, record: String(at) }))
const summaryOf = (...all) => summarize(entries(all), { nowMs })
const names = (lines) => lines.map(({ name }) => name)
const order = (drug, more = {}) => ({
  resourceType: 'MedicationRequest',
  status: 'active',
  authoredOn: '2026-07-01',
  medicationCodeableConcept: typeof drug === 'string' ? { text: drug } : drug,
  ...more,
})
const coded = (text, system, code) => ({ text, coding: [{ system, code }] })
const stay = {
  resourceType: 'Encounter',
  id: 'e',
  status: 'finished',
  class: { code: 'IMP' },
  period: { start: '2026-07-01', end: '2026-07-09' },
}
const inStay = (code) => ({
  encounter: { reference: 'Encounter/e' },
  category: code && [{ coding: [{ code }] }],
})

function caseOf(name) {
  const { entry } = JSON.parse(
    readFileSync(`${import.meta.dirname}/../cases/real-charts/${name}.json`),
  )
  return summaryOf(...entry.map(({ resource }) => resource))
}

/** `past`, `current`, or the mark of the one medicine. */
function fateOf(...all) {
  const { medicines, past } = summaryOf(...all)
  return past.length > 0 ? 'past' : (medicines[0].flags[0]?.code ?? 'current')
}

t.test('the charts that were summarised wrongly', async (t) => {
  t.strictSame(names(caseOf('merged-medicines').medicines), ['Insulin glargine', 'Insulin lispro'])
  t.match(caseOf('stopped-other-name').conflicts, [{ kind: 'status', text: /bleeding/ }])
  t.match(caseOf('brand-generic').medicines, { length: 1, 0: { text: /2\.5 mg.*Coumadin.* 5 mg/ } })
  t.match(caseOf('dropped-instruction').medicines[0].dosage, /See instructions.*40 mg a day/)
  t.strictSame(names(caseOf('ended-stay').medicines), ['Atorvastatin 40 mg tablet'])
  t.strictSame(names(caseOf('finished-course').medicines), ['Levothyroxine 50 mcg tablet'])
})

t.test('whatever codes they share, drugs stay apart, and each stop finds its own', async (t) => {
  const drugs = [
    ['Eliquis 5 mg', 'apixaban 2.5 MG Oral Tablet', 'Apixabán'],
    ['Tylenol', 'paracetamol 500 mg'],
    ['Tylenol PM'],
    ['Percocet', 'oxycodone-acetaminophen 5-325 mg'],
    ['OxyContin 10 mg', 'oxycodone 10 mg'],
    ['timolol tablet'],
    ['Timoptic', 'timolol eye drops'],
    ['Zorbix 5 mg tablet', 'zorbix 10 mg'],
    ['Quellin'],
  ]
  const codes = [
    [NDC, '0'],
    [NDC, '12345678901'],
    [RXNORM, '0'],
    [RXNORM, 'UNK'],
    ['urn:local', '7'],
    ['http://www.whocc.no/atc', 'N02'],
    ['http://snomed.info/sct', '373265006'],
  ]
  const record = fc.record({
    name: fc.constantFrom(...drugs.flat()),
    code: fc.constantFrom(...codes),
    source: fc.constantFrom('City', 'Lakeside'),
    authoredOn: fc.constantFrom('2024-01-01', '2026-05-01', undefined),
    status: fc.constantFrom('active', 'stopped'),
  })
  const holds = (chart) => {
    const drugAt = (at) => drugs.findIndex((each) => each.includes(chart[at].name))
    const all = entries(
      chart.map(({ name, code, ...more }) =>
        order(coded(name, ...code), {
          ...more,
          statusReason: more.status === 'stopped' ? { text: 'Rash' } : undefined,
        }),
      ),
    )
    const summary = summarize(all, { nowMs })
    const { medicines, past, conflicts } = summary
    const isPure = ({ records }) => new Set(records.map((each) => drugAt(each.record))).size === 1
    const isShown = ({ status }, at) => {
      if (status === 'stopped') return true
      const line = medicines.find(({ records }) =>
        records.some((each) => each.record === String(at)),
      )
      const isStopped = chart.some(
        (each, n) => each.status === 'stopped' && drugAt(n) === drugAt(at),
      )
      return line.text.includes('see conflicts') === isStopped
    }
    const isStable =
      JSON.stringify(summarize(all.toReversed(), { nowMs })) === JSON.stringify(summary)
    return [...medicines, ...past, ...conflicts].every(isPure) && chart.every(isShown) && isStable
  }
  await t.resolves(fc.assert(fc.property(fc.array(record), holds), { seed: 60, numRuns: 200 }))
})

t.test('what proves that two records are one line', async (t) => {
  const ofClass = (code) => ({
    coding: [
      { system: 'urn:class', code: '4', display: 'Opioids' },
      { system: 'urn:own', code },
    ],
  })
  for (const [a, b, count] of [
    [coded('Ocrevus', RXNORM, '1876386'), coded('ocrelizumab', RXNORM, '1876386'), 2],
    [coded(undefined, RXNORM, '1364430'), 'Eliquis', 1],
    [coded('warfarin', RXNORM, '855332'), coded('metformin', RXNORM, '855332'), 2],
    [coded('Tylenol', RXNORM, '161'), coded('Tylenol PM', RXNORM, '161'), 2],
    [coded('Insulin', 'urn:own', '1'), coded('Insulin', 'urn:own', '2'), 2],
    [coded(undefined, NDC, '0'), coded(undefined, NDC, '0'), 2],
    [ofClass('1'), ofClass('2'), 2],
    ['Unknown medication', 'Unknown medication', 2],
    ['Toprol XL 50 mg', 'Lopressor 50 mg', 2],
  ])
    t.equal(summaryOf(order(a), order(b)).medicines.length, count, JSON.stringify(a))
  const by = (text) => order('Ciprofloxacin', { dosageInstruction: [{ route: { text } }] })
  t.match(summaryOf(by('Oral'), by('BOTH EYES')), {
    medicines: { length: 2 },
    conflicts: { length: 0 },
  })
})

t.test('which stops are conflicts', async (t) => {
  const earlier = { status: 'stopped', source: 'Lakeside', authoredOn: '2025-01-01' }
  const later = { status: 'stopped', authoredOn: '2026-07-05' }
  const said = (more) =>
    summaryOf(stay, order('Zestril 10 mg'), order('lisinopril 20 mg', more)).conflicts[0]?.text
  t.match(said({ ...earlier, statusReason: { text: 'Dry cough' } }), /Dry cough/)
  t.match(said({ ...earlier, note: [{ text: 'Angioedema' }] }), /Angioedema/)
  t.equal(said({ ...earlier, statusReason: { text: 'Dose adjustment' } }), undefined)
  t.match(said(later), /Stopped/)
  t.equal(said({ ...later, ...inStay('inpatient') }), undefined)
  t.match(
    said({ ...later, ...inStay('inpatient'), statusReason: { text: 'Kidney injury' } }),
    /Kidney/,
  )
  t.match(said({ doNotPerform: true }), /Do not/)
  t.match(said({ status: 'on-hold' }), /Paused/)
})

t.test('a stay ends only the orders for its wards', async (t) => {
  t.equal(fateOf(stay, order('Heparin infusion', inStay())), 'past')
  t.equal(fateOf(stay, order('Apixaban', inStay())), 'of-stay')
  t.equal(
    fateOf(stay, order('Ceftriaxone IV', { ...inStay(), authoredOn: '2026-07-09' })),
    'of-stay',
  )
  t.equal(fateOf(stay, order('Ceftriaxone IV', inStay('discharge'))), 'current')
  t.equal(fateOf({ ...stay, class: { code: 'AMB' } }, order('Apixaban', inStay())), 'current')
  t.equal(
    fateOf({ ...stay, status: 'in-progress' }, order('Heparin', inStay('inpatient'))),
    'current',
  )
  t.equal(fateOf(order('Heparin', inStay('inpatient'))), 'of-stay', 'the stay cannot be read')
})

t.test('a course runs out only if its length is beyond doubt', async (t) => {
  const fate = (step, more, name = 'Zorbix') =>
    fateOf(order(name, { dosageInstruction: [step.length ? { text: step } : step], ...more }))
  const thrice = { frequency: 3, period: 1, periodUnit: 'd' }
  const expected = {
    past: [
      '500 mg TID x 7 days',
      'twice daily for ten days',
      '40 mg for 3 days, then 20 mg for 3 days, then stop',
      'cada 8 horas durante 7 días',
      '150 mg as a single dose',
      '1 g IV once',
      'tds for 5/7',
      'bd for 2/52',
      '1 g stat',
      'TID, X 7 days, # 21 cap, 0 Refill(s)',
      '2 on day 1, then 1 daily for 4 days',
      { timing: { repeat: { count: 1 } } },
      { timing: { repeat: { count: 21, ...thrice } } },
      { timing: { code: { text: 'ONCE' } } },
    ],
    'due-to-end': ['once daily for 30 days'],
    current: [
      'once daily',
      'daily as a single dose',
      '10 mg for 7 days, then 5 mg',
      '10 mg for 7 days and 5 mg from day 8',
      'for 5 days as needed',
      'for 21 days of each cycle',
      'for 10 days each month',
      'Apply one patch for 7 days',
      'single dose before dental work',
      '1 x daily',
      'hold for 2 days',
      'daily, omit for 2 days',
      'daily for 5 days/week',
      'daily, INR for 5/7/2026',
      'mane as a single dose',
    ],
  }
  for (const [want, steps] of Object.entries(expected))
    t.strictSame(
      steps.filter((step) => fate(step) !== want),
      [],
      want,
    )
  t.equal(fate('for 7 days', { authoredOn: '2026-12-24' }), 'current')
  t.equal(fate('for 7 days', { authoredOn: '2026-12-10' }), 'due-to-end')
  t.equal(fate('for 7 days', { dispenseRequest: { numberOfRepeatsAllowed: 2 } }), 'due-to-end')
  t.equal(fate('0.3 mg once', {}, 'EpiPen'), 'current')
  t.equal(fate('daily for 14 days', {}, 'Ramipril'), 'due-to-end')
  const quarter = { timing: { repeat: { boundsDuration: { value: 90, code: 'd' } } } }
  const refilled = { authoredOn: '2025-09-01', dispenseRequest: { numberOfRepeatsAllowed: 5 } }
  t.equal(fate(quarter, refilled), 'current')
})

t.test('the home medicines of an earlier visit are marked, and come last', async (t) => {
  const listed = (text, dateAsserted) => ({
    resourceType: 'MedicationStatement',
    status: 'unknown',
    medicationCodeableConcept: { text },
    context: { reference: `Encounter/${dateAsserted}` },
    dateAsserted,
  })
  const { medicines } = summaryOf(
    listed('aspirin', '2020-01-01'),
    listed('Coumadin', '2020-01-01'),
    listed('warfarin', '2026-01-01'),
  )
  const onWard = order('warfarin', { status: 'stopped', ...inStay() })
  for (const visits of [[stay], []])
    t.strictSame(summaryOf(...visits, listed('warfarin', '2026-01-01'), onWard).conflicts, [])
  t.strictSame(names(medicines), ['warfarin', 'aspirin'])
  t.strictSame(
    medicines.map(({ text }) => text.includes('earlier visit')),
    [false, true],
  )
})

t.test('names are found in identifiers, ingredients and orders', async (t) => {
  const drug = (id) => ({
    resourceType: 'Medication',
    id,
    identifier: [{ system: 'urn:drug-name', value: id }],
  })
  const cite = (id) => ({ reference: `Medication/${id}` })
  const ingredient = ['Cefazolin', 'Dextrose', 'closed'].map((id) => ({ itemReference: cite(id) }))
  const { medicines } = summaryOf(
    drug('Cefazolin'),
    drug('Dextrose'),
    { resourceType: 'Medication', id: 'mix', ingredient },
    order(undefined, { id: 'o', medicationReference: cite('mix') }),
    order(coded(undefined, 'urn:own', 'CEF2'), {
      resourceType: 'MedicationAdministration',
      status: 'completed',
      request: { reference: 'MedicationRequest/o' },
    }),
  )
  t.match(medicines, [
    { name: 'Cefazolin + Dextrose + an unnamed ingredient', records: { length: 2 } },
  ])
})

t.test('wordings', async (t) => {
  const line = (more) => summaryOf(order('Zorbix', more)).medicines[0]
  const dosage = (doseQuantity, text) =>
    line({
      dosageInstruction: [{ text, route: { text: 'ORAL' }, doseAndRate: [{ doseQuantity }] }],
    }).dosage
  t.equal(dosage({ value: 30 }), '30 (unit not recorded), oral')
  t.equal(dosage({ value: 1, unit: 'tablet' }, '1 tablet'), '1 tablet, oral')
  t.equal(dosage({ value: 2.5, unit: 'mg' }, '5 mg'), '2.5 mg, oral (“5 mg”)')
  t.match(line({ note: [{ text: 'Takes only half' }] }).text, /note: Takes only half/)
  t.equal(plainDrugName('200 ACTUAT Albuterol 0.09 MG/ACTUAT'), 'Albuterol 0.09 mg/puff')
  t.equal(
    plainDrugName('0.4 ML enoxaparin 100 MG/ML Injection'),
    'Enoxaparin 100 mg/mL injection, 0.4 mL',
  )
  t.equal(plainDrugName('predniSONE 5 MG Oral Tablet [Rayos]'), 'Prednisone 5 mg tablet (Rayos)')
})

t.test('a stop finds its drug among unknown words, which still join no lines', async (t) => {
  const stop = order('warfarin', { status: 'stopped', statusReason: { text: 'Bleeding' } })
  for (const name of ['Coumadin 5mg (Acme Ltd)', 'Taro-Warfarin', 'Warfarine, comprimé sécable']) {
    t.match(summaryOf(order(name), stop).conflicts, [{ text: /Bleeding/ }], name)
    t.equal(summaryOf(order(name), order('warfarin')).medicines.length, 2, name)
  }
  t.equal(summaryOf(order('Apo-Warfarin 5 mg'), order('Coumadin 5 mg')).medicines.length, 1)
})

t.test("HL7 v2's class for an inpatient is a stay", async (t) => {
  t.equal(fateOf({ ...stay, class: { code: 'I' } }, order('Heparin infusion', inStay())), 'past')
})

t.test("a maker's name does not hide that a drug is taken twice", async (t) => {
  t.match(summaryOf(order('Apo-Warfarin 2 mg'), order('Coumadin 5 mg')).conflicts, [
    { kind: 'products' },
  ])
  t.strictSame(summaryOf(order('Tylenol PM'), order('Tylenol')).conflicts, [])
})

t.test('a prescription without a date of its own shows its start', async (t) => {
  const dosageInstruction = [{ timing: { repeat: { boundsPeriod: { start: '2007-08-14' } } } }]
  const [line] = summaryOf(order('Lipitor', { authoredOn: undefined, dosageInstruction })).medicines
  t.match(line.text, /14 Aug 2007/)
})
