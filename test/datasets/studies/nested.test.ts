// Nested criteria, the qualifying index, thresholds and facts about the patient.
import * as fc from 'fast-check'
import t from 'tap'
import { ageWarnings } from '../../../add-ons/studies/datasets/age-warning.ts'
import { leavesOf, stepsOf } from '../../../add-ons/studies/datasets/criteria.ts'
import { dayNumber, dayText } from '../../../add-ons/studies/datasets/days.ts'
import { withDoubts } from '../../../add-ons/studies/datasets/doubts.ts'
import { dataWarnings } from '../../../add-ons/studies/datasets/findings.ts'
import { loadEngine } from '../../../add-ons/studies/datasets/row.ts'
import { stepText } from '../../../add-ons/studies/datasets/words.ts'
import { cells, concept, DIABETES, diagnosis, HBA1C, ONSET, outcomes } from './one-patient.ts'
import { bundleOf, presence, result, stay, STROKE, studyOf } from './one-patient.ts'
import { factsOfBundle, TODAY } from './sources.ts'

const SEX = { kind: 'sex' }
const DIAGNOSED = ONSET.index
const TESTED = { event: 'result', codes: [HBA1C] }
const POSITIVE = 'http://snomed.info/sct|10828004'
const at = (id) => ({ encounter: { reference: `Encounter/${id}` } })
const entryOf = ({ indexDay, removedBy, isUndecided }) =>
  indexDay ?? (isUndecided ? 'open' : removedBy)

async function entries(cohort) {
  const outcomeOf = await outcomes(SEX, cohort)
  return (...records) => entryOf(outcomeOf(...records))
}

t.test('a qualifying index is chosen among the events at which the rules hold', async (t) => {
  const has = [{ ...TESTED, window: { from: -30, to: 0 } }]
  const picking = (pick) => entries({ index: { any: [DIAGNOSED, { event: 'visit' }], pick }, has })
  const events = [diagnosis('2020-01-01'), stay('2021-01-10'), diagnosis('2021-01-20')]
  const chart = [...events, result('2021-01-01', 7)]
  const first = await picking('first-qualifying')
  t.equal((await picking('first'))(...chart), 'cohort.has.0')
  t.equal((await picking('last-qualifying'))(...chart), '2021-01-20')
  t.equal(first(...chart), '2021-01-10')
  t.equal(first(...events), 'cohort.has.0')
  t.equal(first(...chart, result('2019', 7)), 'open', 'an earlier event may qualify')
  t.equal(first(...chart, diagnosis('2022')), '2021-01-10')
})

t.test('a threshold converts units, and a limit counts only if it is certain', async (t) => {
  const outcomeOf = await outcomes(SEX, { has: [{ ...TESTED, value: { min: 6.5, unit: 'g/L' } }] })
  for (const [valueQuantity, expected] of [
    [{ value: 650, code: 'mg/dL' }, true],
    [{ value: 649, code: 'mg/dL' }, false],
    [{ value: 14, comparator: '>', code: 'g/L' }, true],
    [{ value: 6.5, comparator: '<', code: 'g/L' }, false],
    [{ value: 6.5, comparator: '<=', code: 'g/L' }, 'incomparable'],
    [{ value: 6, comparator: '>', code: 'g/L' }, 'incomparable'],
    [{ value: 7, code: 's' }, 'incomparable'],
  ]) {
    const { row, doubts } = outcomeOf(result('2020-01-01', 0, '', { valueQuantity }))
    t.equal(doubts?.[0].reason ?? row !== undefined, expected, JSON.stringify(valueQuantity))
  }
  const written = await presence({ ...TESTED, value: { above: 6.5, writtenIn: ['%'] } })
  const values = [result('2020', 6.6), result('2020', 6.5), result('2020', 80, 'mmol/mol')]
  t.strictSame(
    values.map((each) => written(each)),
    ['yes', 'no', 'no'],
  )
  const positive = await presence({ ...TESTED, answers: [POSITIVE] })
  const coded = (code) =>
    result('2020', 0, '', { valueQuantity: undefined, valueCodeableConcept: concept(code) })
  t.strictSame([positive(coded(POSITIVE)), positive(coded(STROKE))], ['yes', 'no'])
})

t.test('a diagnosis that is made at two visits counts twice, despite one onset', async (t) => {
  const twice = await presence({ ...DIAGNOSED, atLeast: 2, until: '2020-12-31' })
  const visits = ['2020-02-01', '2020-03-01', '2021-03-01'].map((day) => stay(day, day))
  const made = (id) => diagnosis('2020-01-01', DIABETES, at(id))
  t.equal(twice(...visits, made('r0'), made('r1')), 'yes')
  t.equal(twice(...visits, made('r0'), made('r0')), 'no')
  t.equal(twice(...visits, made('r0'), made('r2')), 'no', 'the second visit is after the period')
  const citing = visits.map((each) => ({
    ...each,
    reasonReference: [{ reference: 'Condition/r0' }],
  }))
  t.equal(twice(diagnosis('2020-01-01'), ...citing), 'yes')
  const stored = await loadEngine(studyOf({ kind: 'presence', ...DIAGNOSED, atLeast: 2 }))
  const chart = factsOfBundle(bundleOf([...visits, made('r0'), made('r1')]))
  t.equal(stored(chart, { until: TODAY }).row[1], 'no', 'a stored study keeps its meaning')
})

t.test('an event is tied to a visit by its days or by its reference', async (t) => {
  const during = { event: 'visit', window: { to: 0 }, timing: [{ of: 'end', from: 0 }] }
  const byDays = await presence({ ...DIAGNOSED, where: [during] })
  const byReference = await presence({ ...DIAGNOSED, where: [{ event: 'visit', sameVisit: true }] })
  const answers = (made) =>
    [byDays, byReference].map((cell) => cell(stay('2020-01-01', '2020-01-05'), made))
  t.strictSame(answers(diagnosis('2020-01-05')), ['yes', 'no'])
  t.strictSame(answers(diagnosis('2020-01-06', DIABETES, at('r0'))), ['no', 'yes'])
})

t.test("ages are those of `ageOn`, and a past period with today's ages is warned of", async (t) => {
  const on = async (ageOn) => (await cells({ kind: 'age' }, { ageMin: 50, ageOn }))()
  t.strictSame([await on('2020-02-29'), await on('2020-03-01')], ['cohort.age', '50..54'])
  const aged = async (age) => (await presence({ age }, ONSET))(diagnosis('2020-01-01'))
  t.strictSame([await aged({ min: 50 }), await aged({ min: 50, by: 'year' })], ['no', 'yes'])
  const has = [{ ...TESTED, until: '2019-12-31' }]
  const warnings = (cohort) => ageWarnings(studyOf(SEX, cohort), '2026-01-01')
  t.match(warnings({ has })[0], /ends on 2019-12-31.*cohort.ageOn/)
  t.strictSame([{ has, ageOn: '2019-01-01' }, { has, ...ONSET }, {}].flatMap(warnings), [])
})

t.test('every rule has words of its own, and nested exclusions are known', async (t) => {
  const changes = [
    {},
    { firstEver: true },
    { sameVisit: true },
    { answers: [POSITIVE] },
    ...['days', 'records'].map((count) => ({ atLeast: 2, count })),
    ...['min', 'max', 'above', 'below'].map((bound) => ({ value: { [bound]: 0 } })),
    ...[{ unit: '%' }, { writtenIn: ['%'] }].map((unit) => ({ value: { min: 0, ...unit } })),
    ...[{}, { of: 'end' }, { anchor: 'end' }].map((side) => ({ timing: [{ to: 0, ...side }] })),
    ...[
      { sex: 'male' },
      { age: { min: 1 } },
      { age: { min: 1, by: 'year' } },
      { observed: { before: 1 } },
      { observed: { after: 1 } },
      { day: { since: '2020-01-01' } },
      { any: [TESTED] },
      { any: [TESTED], atMost: 0 },
    ].map((rule) => ({ where: [rule] })),
  ]
  const study = studyOf(SEX, { ...ONSET, has: changes.map((each) => ({ ...TESTED, ...each })) })
  t.equal(new Set(stepsOf(study).map((step) => stepText(study, step))).size, changes.length + 2)
  const lacks = [{ ...DIAGNOSED, where: [TESTED, { ...TESTED, atMost: 0 }] }]
  t.strictSame(
    leavesOf(studyOf(SEX, { lacks })).map(({ isExclusion }) => isExclusion),
    [true, true, false],
  )
})

t.test('a rule that cannot be answered is refused by its place', async (t) => {
  const deep = (depth) => (depth === 0 ? TESTED : { ...TESTED, where: [deep(depth - 1)] })
  for (const [rule, message] of [
    [{ ...DIAGNOSED, value: { min: 1 } }, /0.value needs event: result/],
    [{ ...TESTED, value: { min: 1, below: 1 } }, /0.value has bounds that no number meets/],
    [{ ...TESTED, sex: 'male' }, /0.event cannot stand beside sex/],
    [{ observed: { before: 1 } }, /0.observed needs cohort.index/],
    [{ any: [TESTED], atLeast: 2 }, /0.atLeast is above the 1 members/],
    [{ ...TESTED, where: [{ day: { since: '2020' } }] }, /where.0.day.since is not a day/],
    [deep(7), /where is not a known field/],
  ])
    t.throws(() => studyOf(SEX, { has: [rule] }), { code: 'STUDY_INVALID', message })
})

t.test("a report counts a nested criterion's window from the enclosing event", async (t) => {
  const study = studyOf(SEX, { has: [{ ...DIAGNOSED, where: [{ ...TESTED, window: { to: 0 } }] }] })
  t.match(dataWarnings(study, []).join(), /up to day 0 of that event/)
})

t.test('the runs that test doubts do not grow with the number of criteria', async (t) => {
  const study = studyOf(SEX, { lacks: Array.from({ length: 100 }, () => DIAGNOSED) })
  const engine = t.captureFn(() => ({ row: [] }))
  const chart = factsOfBundle(bundleOf([diagnosis('2020', 'urn:local|1')]))
  withDoubts(study, engine, undefined)(chart, { until: TODAY })
  t.equal(engine.calls.length, 33)
})

const START = dayNumber('2000-01-01')

/** An event and its visit lie on `day`, and its record leaves `blur` days open on either side. */
async function run(cohort, events) {
  const facts = events.map(({ code, day, blur = 0 }) => {
    const start = { first: START + day - blur, last: START + day + blur }
    return { event: 'diagnosis', terms: [code], namedTerms: [code], start, recorded: start }
  })
  facts.push(...facts.map((fact) => ({ ...fact, event: 'visit' })))
  const engine = await loadEngine(studyOf(SEX, cohort))
  return engine({ patient: { birthDate: '1970' }, facts, denials: [] }, { until: '2026-01-01' })
}

/** The rules by brute force, for exact days. */
function holds(rule, day, events) {
  if (rule.observed) return events.some((each) => each.day <= day - rule.observed.before)
  const isWithinBounds = (count) =>
    count >= (rule.atLeast ?? 0) && count <= (rule.atMost ?? Infinity)
  if (rule.any) return isWithinBounds(rule.any.filter((each) => holds(each, day, events)).length)
  const days = events
    .filter(({ code }) => code === rule.codes[0])
    .map((each) => each.day)
    .toSorted((a, b) => a - b)
    .slice(0, rule.firstEver ? 1 : undefined)
    .filter((own) => own >= day + rule.window.from && own <= day + rule.window.to)
    .filter((own) => (rule.where ?? []).every((each) => holds(each, own, events)))
  return isWithinBounds(rule.count === 'records' ? days.length : new Set(days).size)
}

const code = fc.constantFrom(DIABETES, STROKE)
const BOUNDS = [{ atLeast: 1 }, { atLeast: 2 }, { atMost: 0 }, { atLeast: 1, atMost: 1 }]
const merged = (...parts) => fc.tuple(...parts).map((each) => Object.assign({}, ...each))

function rules(depth) {
  const leaf = merged(
    fc.record({
      event: fc.constant('diagnosis'),
      codes: fc.tuple(code),
      count: fc.constantFrom('days', 'records'),
      window: fc.integer({ min: -8, max: 2 }).map((from) => ({ from, to: from + 6 })),
    }),
    fc.constantFrom(...BOUNDS, { atLeast: 1, firstEver: true }),
  )
  if (depth === 0)
    return fc.oneof(
      leaf,
      fc.nat(6).map((before) => ({ observed: { before } })),
    )
  const inner = rules(depth - 1)
  const group = merged(fc.record({ any: fc.tuple(inner, inner) }), fc.constantFrom(...BOUNDS))
  return fc.oneof(leaf, merged(leaf, fc.record({ where: fc.tuple(inner) })), group)
}

t.test('the engine equals brute force, and a vague date never gives a wrong entry', async (t) => {
  const event = fc.record({ code, day: fc.nat(20), blur: fc.constantFrom(0, 0, 0, 0, 2) })
  const charts = fc.array(event, { minLength: 4, maxLength: 12 })
  const sides = fc.constantFrom('first', 'last')
  const property = fc.property(rules(2), charts, sides, async (rule, events, side) => {
    const cohort = { index: { ...DIAGNOSED, pick: `${side}-qualifying` }, has: [rule] }
    const expected = events
      .filter((each) => each.code === DIABETES && holds(rule, each.day, events))
      .map(({ day }) => dayText(START + day))
      .toSorted()
      .at(side === 'first' ? 0 : -1)
    const exact = await run(
      cohort,
      events.map((each) => ({ ...each, blur: 0 })),
    )
    const vague = await run(cohort, events)
    const isSound = vague.isUndecided || vague.indexDay === expected
    return exact.indexDay === expected && !exact.isUndecided && isSound
  })
  await t.resolves(fc.assert(property, { seed: 64, numRuns: 200 }))
})

t.test(
  'a long chart is answered for narrow windows, and left open beyond the budget',
  async (t) => {
    const events = Array.from({ length: 2_000 }, (_, day) => ({ code: DIABETES, day }))
    const many = { ...DIAGNOSED, atLeast: 5_000, count: 'records' }
    const within = (window) =>
      run({ lacks: [{ ...DIAGNOSED, where: [{ ...many, window }] }] }, events)
    t.ok((await within({ from: -7, to: 0 })).row)
    const { row, doubts } = await within({ to: 0 })
    t.strictSame([row, doubts[0].reason], [undefined, 'unfinished'])
  },
)
