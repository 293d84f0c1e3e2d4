// Days that a record only implies: by its visit, or by the length of a course.
import t from 'tap'
import { concept, diagnosis, METFORMIN, order, presence, record } from './one-patient.ts'
import { stay, STROKE } from './one-patient.ts'

const VISIT = { ...stay('2024-03-01', '2024-03-09'), id: 'v' }
const encounter = { reference: 'Encounter/v' }
const stroke = (more) => diagnosis(undefined, STROKE, { id: 'c', ...more })
const citing = (reference) => ({ ...VISIT, diagnosis: [{ condition: { reference } }] })
const on = (day, criterion) => presence({ ...criterion, since: day, until: day })

t.test('a visit has the codes of its diagnoses, and gives them its day', async (t) => {
  for (const event of ['visit', 'diagnosis']) {
    const cell = await on('2024-03-01', { event, codes: [STROKE] })
    t.equal(cell(citing('Condition/c'), stroke()), 'yes')
    t.equal(cell({ ...citing('#c'), contained: [stroke()] }), 'yes')
    t.equal(cell({ ...VISIT, reasonReference: [{ reference: 'Condition/c' }] }, stroke()), 'yes')
    t.equal(cell(VISIT, stroke({ encounter, category: [concept('x|encounter-diagnosis')] })), 'yes')
    t.equal(cell(VISIT, stroke()), 'no')
    t.equal(cell({ ...citing('#c'), contained: [stroke()], status: 'entered-in-error' }), 'no')
    t.equal(cell(citing('Condition/c'), stroke({ verificationStatus: concept('x|refuted') })), 'no')
    const problem = stroke({ encounter, category: [concept('x|problem-list-item')] })
    t.equal(cell(VISIT, problem), event === 'visit' ? 'no' : 'yes')
    const old = stroke({ onsetDateTime: '2001-01-01' })
    t.equal(cell(citing('Condition/c'), old), event === 'visit' ? 'yes' : 'no')
  }
})

t.test('an undated procedure was on some day of its visit', async (t) => {
  const codes = ['http://snomed.info/sct|302497006']
  const done = record('Procedure', { status: 'completed', code: concept(codes[0]), encounter })
  const march = { event: 'procedure', codes, since: '2024-03-01', until: '2024-03-31' }
  t.equal((await presence(march))(VISIT, done), 'yes')
  t.equal((await on('2024-03-01', march))(VISIT, done), 'no')
})

t.test('a visit that nobody closed does not last for ever', async (t) => {
  const cell = await presence({ event: 'visit', when: 'overlaps', since: '2026-05-30' })
  const open = (start) => ({ ...stay(start), status: 'in-progress' })
  const later = stay('2026-05-10', '2026-05-12')
  t.equal(cell(open('2026-05-01')), 'yes')
  t.equal(cell(open('2019-05-01')), 'no')
  t.equal(cell({ ...open('2026-05-01'), class: { code: 'AMB' } }), 'no')
  t.equal(cell(open('2026-05-01'), later), 'no')
  t.equal(cell(open('2026-05-01'), { ...later, status: 'cancelled' }), 'yes')
  t.equal(cell({ ...open('2026-05-01'), id: 'v' }, { ...later, partOf: encounter }), 'yes')
})

t.test('a medicine lasts as long as its course or its supply', async (t) => {
  const drug = { event: 'medicine', codes: [METFORMIN] }
  const week = { value: 1, code: 'wk' }
  const step = { timing: { repeat: { boundsDuration: week } } }
  const dispenseRequest = { expectedSupplyDuration: week, numberOfRepeatsAllowed: 1 }
  const last = await on('2026-03-14', drug)
  const next = await on('2026-03-15', drug)
  const current = await presence({ ...drug, when: 'current' })
  for (const each of [
    order('2026-03-01', { dosageInstruction: [step, step] }),
    order('2026-03-08', { status: 'completed', dosageInstruction: [step] }),
    order('2026-03-01', { status: 'completed', dispenseRequest }),
    record('MedicationDispense', {
      status: 'completed',
      medicationCodeableConcept: concept(METFORMIN),
      whenHandedOver: '2026-03-01',
      daysSupply: { value: 14, unit: 'days' },
    }),
  ])
    t.strictSame([last(each), next(each), current(each)], ['yes', 'no', 'no'])
  t.equal(current(order('2026-05-26', { dosageInstruction: [step] })), 'yes')
  t.equal(current(order('2026-03-01', { dispenseRequest })), 'yes', 'it may have been renewed')
  t.equal(current(order('2026-05-20', { dosageInstruction: [step], dispenseRequest })), 'yes')
})

t.test('an onset given as an age or in words is not the day of recording', async (t) => {
  const strokes = { event: 'diagnosis', codes: [STROKE] }
  const recent = await presence({ ...strokes, since: '2024-01-01' })
  const earlier = await presence({ ...strokes, since: '2010-01-01', until: '2012-12-31' })
  const years = (value) => ({ value, code: 'a' })
  for (const [onset, isKnown] of [
    [{ onsetAge: years(40) }, 'yes'],
    [{ onsetRange: { low: years(40), high: years(41) } }, 'yes'],
    [{ onsetString: '2011' }, 'yes'],
    [{ onsetString: 'years ago' }, 'no'],
  ]) {
    const noted = stroke({ recordedDate: '2024-04-10', ...onset })
    t.strictSame([recent(noted), earlier(noted)], ['no', isKnown])
  }
})

t.test('a prescription ends when another replaces it', async (t) => {
  const drug = { event: 'medicine', codes: [METFORMIN] }
  const current = await presence({ ...drug, when: 'current' })
  const first = order('2024-01-01', { id: 'first' })
  const priorPrescription = { reference: 'MedicationRequest/first' }
  const next = (status) => order('2025-01-01', { status, priorPrescription })
  t.equal(current(first, next('stopped')), 'no')
  t.equal(current(first, next('cancelled')), 'yes')
  const inJune = await on('2024-06-01', drug)
  t.equal(inJune({ ...first, status: 'completed' }, next('stopped')), 'no', 'it is not lengthened')
  t.equal(inJune(first, { ...next('stopped'), authoredOn: '2024-02-01' }, next('stopped')), 'no')
  t.equal((await on('2024-12-01', drug))(first, next('stopped')), 'yes')
  t.equal((await on('2025-02-01', drug))(first, next('stopped')), 'no')
  t.equal(current(order('2024-01-01', { intent: 'plan', reportedBoolean: true })), 'yes')
})

t.test('a discharge as expired is a death', async (t) => {
  const cell = await on('2024-03-09', { event: 'death' })
  const discharged = (code) => ({
    ...VISIT,
    hospitalization: { dischargeDisposition: concept(code) },
  })
  t.equal(cell(discharged('x|exp'), stay('2025-01-01', '2025-01-02')), 'no', 'she came back')
  const codes = ['x|exp', 'http://terminology.hl7.org/CodeSystem/v2-0112|20', 'x|20', 'x|home']
  t.strictSame(
    codes.map((code) => cell(discharged(code))),
    ['yes', 'yes', 'no', 'no'],
  )
})

t.test('an impossible age leaves the diagnosis without a day', async (t) => {
  const strokes = { event: 'diagnosis', codes: [STROKE] }
  const ever = await presence(strokes)
  const indexed = await presence(strokes, { index: strokes })
  for (const value of [-1e20, 50, 57, 2015]) {
    const noted = stroke({ recordedDate: '2019-12-01', onsetAge: { value, code: 'a' } })
    t.strictSame([ever(noted), indexed(noted)], ['yes', 'cohort.index'])
  }
})

t.test('a ward counts by itself if its stay cannot', async (t) => {
  const cell = await on('2024-03-01', { event: 'visit' })
  const ward = { ...VISIT, id: 'w', partOf: encounter }
  t.equal(cell({ ...VISIT, period: undefined }, ward), 'yes')
  t.equal(cell({ ...VISIT, partOf: { reference: 'Encounter/w' } }, ward), 'yes')
  const third = { ...VISIT, id: 'x', partOf: { reference: 'Encounter/w' } }
  t.equal(cell({ ...VISIT, partOf: { reference: 'Encounter/x' } }, ward, third), 'yes')
})
