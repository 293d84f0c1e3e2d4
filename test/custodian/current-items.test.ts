// Which restricted records the custodian marks as current, and that an erasure never adds one.
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import t from 'tap'
import { visitDaily } from '../../custodian/links/ageing.ts'
import { DAY_MS } from '../../primitives/time.ts'
import { labelled, MarkedChart } from '../helpers/worlds/marked-chart.ts'
import { bySize } from '../helpers/runner/size.ts'

const NOW_MS = Number(new MarkedChart().timeMs)
const ago = (days) => new Date(NOW_MS - days * DAY_MS).toISOString().slice(0, 10)
const to = (reference) => ({ reference })
const subject = to('Patient/p')
const status = (code) => ({ clinicalStatus: { coding: [{ code }] } })
const of = (resourceType, text, rest) => ({ resourceType, subject, code: { text }, ...rest })
const condition = (text, days, rest) =>
  of('Condition', text, { ...status('active'), recordedDate: ago(days), ...rest })
const order = (text, rest) => ({
  ...{ resourceType: 'MedicationRequest', subject, status: 'active', intent: 'order' },
  ...(text && { medicationCodeableConcept: { text } }),
  authoredOn: ago(60),
  ...rest,
})
const allergy = (text, rest) => ({
  resourceType: 'AllergyIntolerance',
  patient: subject,
  code: { text },
  ...rest,
})
const until = (end) => ({ dosageInstruction: [{ timing: { repeat: { boundsPeriod: { end } } } }] })
const FOUR_WEEKS = { dosageInstruction: [{ text: 'twice daily for 28 days' }] }
const security = [{ system: 'http://terminology.hl7.org/CodeSystem/v3-Confidentiality', code: 'V' }]

const MEDICINES = {
  lithium: order('Lithium carbonate', { reasonReference: [to('Condition/bipolar')] }),
  enoxaparin: order('Enoxaparin', { note: [{ text: 'Until the end of pregnancy' }] }),
  clozapine: order('Clozapine', until(ago(-10))),
  supply: order('Quetiapine', FOUR_WEEKS),
  problem: condition('Allergy to sertraline', 900),
}
const PREGNANCY = {
  pregnancy: condition('Pregnancy', 50),
  eclampsia: condition('Pre-eclampsia', 20),
}
const SECOND_STEP = {
  methadone: order('', { medicationReference: to('Medication/drug') }),
  drug: { resourceType: 'Medication', code: { text: 'Methadone' } },
  dolutegravir: order('Dolutegravir'),
  abacavir: allergy('Abacavir'),
}
const NEVER = {
  bipolar: condition('Bipolar disorder', 900),
  stopped: order('Phenelzine', { status: 'stopped' }),
  finished: order('Sertraline', until(ago(5))),
  course: order('Misoprostol for abortion', { dosageInstruction: [{ text: 'Single dose' }] }),
  dose: order('Mifepristone for abortion', {
    authoredOn: ago(23),
    dosageInstruction: [{ text: 'single dose' }],
  }),
  prophylaxis: order('Raltegravir', { authoredOn: ago(2900), ...FOUR_WEEKS }),
  stay: {
    resourceType: 'Encounter',
    subject,
    status: 'finished',
    class: { code: 'IMP' },
    period: { start: ago(61), end: ago(55) },
  },
  ward: order('Haloperidol', {
    encounter: to('Encounter/stay'),
    category: [{ text: 'inpatient' }],
  }),
  outgrown: allergy('Nevirapine', status('resolved')),
  oldPregnancy: condition('Pregnancy', 800),
  oldLoss: condition('Miscarriage', 50, { onsetDateTime: ago(750) }),
  oldEclampsia: condition('Eclampsia in pregnancy', 790),
  history: condition('Pregnant, previous abortion', 30),
  drugUse: condition('Opioid dependence complicating pregnancy, second trimester', 30),
  hidden: condition('Twin pregnancy', 30, { meta: { security } }),
}
const ENDS = {
  miscarriage: condition('Miscarriage', 10),
  undated: condition('Missed abortion', 0, { recordedDate: undefined }),
  delivery: of('Procedure', 'Delivery', { status: 'completed', performedDateTime: ago(10) }),
  resolved: condition('Pregnancy', 200, { ...status('resolved'), abatementDateTime: ago(10) }),
  answer: of('Observation', 'Pregnancy status', {
    status: 'final',
    effectiveDateTime: ago(10),
    valueString: 'Not pregnant',
  }),
  overdue: of('Observation', 'Estimated date of delivery', {
    status: 'final',
    effectiveDateTime: ago(200),
    valueDateTime: ago(30),
  }),
}
const withIds = (named) =>
  Object.entries({ p: { resourceType: 'Patient' }, ...named }).map(([id, json]) => ({
    ...json,
    id,
  }))
const ENTRIES = await labelled(
  withIds({ ...MEDICINES, ...PREGNANCY, ...SECOND_STEP, ...NEVER, ...ENDS }),
)
const ids = (...groups) => groups.flatMap(Object.keys).sort()
const entries = (names) => ENTRIES.filter(({ id }) => names.includes(id))

function chartOf(names) {
  const chart = new MarkedChart()
  chart.write(entries(names))
  return chart
}

async function sensitive(chart, { step = 2, ...options } = {}) {
  await chart.mark(options)
  return chart
    .opened(step)
    .flatMap(({ id, confidentiality }) => (confidentiality === 'N' ? [] : [id]))
    .sort()
}

t.test('current items open, and close by age', async (t) => {
  const chart = chartOf(ids(MEDICINES, PREGNANCY, SECOND_STEP, NEVER))
  t.same(
    entries(ids(NEVER))
      .filter(({ confidentiality }) => confidentiality === 'N')
      .map(({ id }) => id),
    ['stay'],
  )
  t.same(await sensitive(chart, { step: 1 }), ids(MEDICINES, PREGNANCY))
  t.equal(await chart.mark(), 0, 'a second pass sends nothing')
  chart.erase('oldLoss')
  t.same(
    await sensitive(chart),
    ids(MEDICINES, PREGNANCY, SECOND_STEP),
    'an old erasure hides nothing',
  )
  t.same(
    await sensitive(chart, { nowMs: NOW_MS + 300 * DAY_MS }),
    ids(MEDICINES, SECOND_STEP).filter((id) => id !== 'clozapine'),
  )
})

t.test('an end closes a pregnancy, stays closed, and holds when it is erased', async (t) => {
  for (const end of ids(ENDS)) {
    const chart = chartOf(ids(PREGNANCY))
    await chart.mark()
    const since = chart.log.rows.at(-1).height
    chart.write(entries([end]))
    t.same(await sensitive(chart, { since }), [], end)
    chart.erase(end)
    t.same(await sensitive(chart), [], `${end}, erased`)
  }
})

t.test('a stopped prescription closes at once, in all versions', async (t) => {
  const chart = chartOf(['clozapine'])
  await chart.mark()
  chart.write(await labelled(withIds({ clozapine: order('Clozapine', { status: 'stopped' }) })))
  t.same(
    chart.opened(2).map(({ id }) => id),
    ['p'],
  )
  t.same(await sensitive(chart), [])
})

t.test('an erasure opens nothing, even if the custodian never read the record', async (t) => {
  const property = fc.property(
    fc.subarray(ids(MEDICINES, SECOND_STEP, NEVER)),
    fc.shuffledSubarray([...ids(ENDS), 'stay', 'drug', 'oldLoss'], { minLength: 1, maxLength: 2 }),
    async (others, closers) => {
      const names = [...ids(PREGNANCY), 'ward', ...others, ...closers]
      const before = await sensitive(chartOf(names))
      const chart = chartOf(names)
      chart.erase(closers[0])
      assert.deepEqual(
        (await sensitive(chart)).filter((id) => !before.includes(id)),
        [],
      )
    },
  )
  const examples = [[[], ['stay']]]
  await t.resolves(
    fc.assert(property, { seed: 153, examples, numRuns: bySize({ usual: 15, full: 500 }) }),
  )
})

t.test('the daily round resumes, and runs once a day', async (t) => {
  async function round(day, last) {
    const callSigned = async (_, { from }) =>
      from ? { items: ['b'], next: null } : { items: ['a'], next: 'b' }
    const parts = { client: { callSigned, nowMs: () => day * DAY_MS } }
    const visited = []
    const pages = await Array.fromAsync(visitDaily(parts, last, async (each) => visited.push(each)))
    return [visited.join(), pages.at(-1)?.day]
  }
  t.same(await round(7, { day: 7, next: null }), ['', undefined])
  t.same(await round(8, { day: 7, next: null }), ['a,b', 8])
  t.same(await round(8, { day: 7, next: 'b' }), ['b', 7])
})

t.test('a pregnancy that cannot go on closes, and so does its diagnosis', async (t) => {
  const names = ['Anembryonic', 'Non-viable', 'Failed', 'Molar'].map((each) => `${each} pregnancy`)
  const coded = { coding: [{ system: 'http://hl7.org/fhir/sid/icd-10-cm', code: 'O01.9' }] }
  for (const code of [
    coded,
    ...['Blighted ovum', 'Hydatidiform mole', ...names].map((text) => ({ text })),
  ]) {
    const chart = chartOf(ids(PREGNANCY))
    chart.write(await labelled(withIds({ end: condition('', 10, { code }) })))
    await chart.mark()
    t.same(
      chart.opened(2).map(({ id }) => id),
      ['p'],
      code.text,
    )
  }
})

t.test('a medicine that still names its diagnosis stays closed, and hides no other', async (t) => {
  const reasonReference = [{ reference: 'Condition/bipolar', display: 'Bipolar disorder' }]
  const content = Buffer.from(JSON.stringify({ ...MEDICINES.lithium, reasonReference }))
  for (const unreadable of [[], ['bipolar']]) {
    const chart = chartOf(['bipolar', 'clozapine'])
    chart.write([{ ...entries(['lithium'])[0], content }])
    t.same(await sensitive(chart, { unreadable }), ['clozapine'])
    chart.write(entries(['lithium']))
    t.same(await sensitive(chart, { unreadable }), ['clozapine', 'lithium'])
  }
})

t.test('the first step opens whom to call, the blood group and devices in vessels', async (t) => {
  const done = { status: 'completed', performedDateTime: ago(900) }
  const needed = {
    husband: {
      resourceType: 'RelatedPerson',
      patient: subject,
      relationship: [{ text: 'Husband' }],
      telecom: [{ system: 'phone', value: '555-0100' }],
    },
    blood: of('Observation', 'ABO and Rh group', { status: 'final', valueString: 'O negative' }),
    coil: of('Procedure', 'Coil embolization of cerebral aneurysm', done),
    stent: of('Procedure', 'Insertion of coronary stent', done),
    coded: of('Procedure', '', {
      ...done,
      code: {
        coding: [
          {
            system: 'http://www.cms.gov/Medicare/Coding/ICD10',
            code: '03VG3DZ',
            display:
              'Restriction of Intracranial Artery with Intraluminal Device, Percutaneous Approach',
          },
        ],
        text: 'Restriction of Intracranial Artery with Intraluminal Device, Percutaneous Approach',
      },
    }),
  }
  const chart = new MarkedChart()
  chart.write(await labelled(withIds({ ...needed, other: of('Procedure', 'Spirometry', done) })))
  t.same(
    chart
      .opened(1)
      .map(({ id }) => id)
      .sort(),
    [...ids(needed), 'p'].sort(),
  )
})
