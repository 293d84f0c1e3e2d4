// Which value of a chart the hospital attests.
import * as fc from 'fast-check'
import t from 'tap'
import { findFact } from '../../add-ons/record-proofs/custodian/find-fact.ts'
import { KNOWN_TESTS, parseStatement } from '../../client/portal/statement-words.ts'
import { testOfLoinc } from '../../clinical/terminology/tests.ts'
import { loadUnits } from '../../clinical/units/load.ts'
import { SYSTEM } from '../../interop/fhir/codings.ts'
import {
  coveredCodes,
  dayOf,
  fixedPoint,
  isLoinc,
  rangeOf,
  topicOf,
} from '../../privacy/record-proofs/statement.ts'

const today = dayOf(Date.parse('2026-04-01'))
const concept = (system, code) => ({ coding: [{ system, code }] })
const result = (effectiveDateTime, value, more = {}, quantity = {}) => ({
  status: 'final',
  code: concept(SYSTEM.loinc, '4548-4'),
  effectiveDateTime,
  valueQuantity: { value, code: '%', ...quantity },
  ...more,
})
const good = result('2026-03-01T09:00:00Z', 6)
const later = '2026-03-02'

t.test('only the newest result counts', async (t) => {
  const topic = { kind: 'result', value: { code: '4548-4', unit: '%', days: 90 } }
  const cases = [
    ['none', [], 'absent'],
    ['a newer, worse one', [good, result(later, 9)], 9],
    ['90 days old', [result('2026-01-01', 6)], 6],
    ['91 days old', [result('2025-12-31', 6)], 'old'],
    ['a newer one in error', [good, result(later, 9, { status: 'entered-in-error' })], 6],
    [
      'a newer one of another test',
      [good, result(later, 9, { code: concept(SYSTEM.loinc, '1-8') })],
      6,
    ],
    ['a newer preliminary one', [good, result(later, 9, { status: 'preliminary' })], 'unclear'],
    ['a newer one in another unit', [good, result(later, 75, {}, { code: 'mmol/mol' })], 'unit'],
    ['a newer "<5"', [good, result(later, 5, {}, { comparator: '<' })], 'unclear'],
    ['a newer one without a number', [good, result(later, undefined)], 'unclear'],
    ['one that may be later that day', [good, result('2026-03-01', 9)], 'unclear'],
    ['one that may be later that month', [good, result('2026-03', 9)], 'unclear'],
    ['one without a date', [good, result(undefined, 9)], 'unclear'],
    ['an earlier one in another zone', [good, result('2026-03-01T10:00:00+02:00', 9)], 6],
    ['a duplicate', [good, good], 6],
    ['one in the future', [result('2026-05-01', 6)], 'unclear'],
    ['a component', [{ ...good, code: {}, component: [result(undefined, 7)] }], 7],
  ]
  for (const [name, resources, expected] of cases) {
    const wanted = typeof expected === 'number' ? BigInt(fixedPoint(expected)) : expected
    const answers = [resources, resources.toReversed()].map(
      (each) => findFact(each, topic, today).value,
    )
    t.strictSame(answers, [wanted, wanted], name)
  }
})

const convert = await loadUnits()
const coded = (code, value, unit, date = later) =>
  result(
    date,
    value,
    { code: concept(isLoinc(code) ? SYSTEM.loinc : SYSTEM.snomed, code) },
    { code: unit },
  )

/** Says whether a chart proves a statement, or else why the hospital refuses to attest. */
function verdict(words, resources) {
  const statement = parseStatement(`${words} in the last 90 days`)
  const { kind, value } = findFact(resources, topicOf(statement), today, convert)
  const { min, max } = rangeOf(statement, today)
  if (kind === 'within') return min <= value.least && value.greatest < max
  return kind === 'found' ? min <= value && value < max : value
}

t.test('a named test counts under all its codes, in any of its units', async (t) => {
  const both = (percent, ifcc) => [
    coded('4548-4', percent, '%'),
    coded('59261-8', ifcc, 'mmol/mol'),
  ]
  const glucose = (mass, moles) => [
    coded('2345-7', mass, 'mg/dL'),
    coded('14749-6', moles, 'mmol/L'),
  ]
  const cases = [
    ['HbA1c under 7 %', [good, coded('17856-6', 11.2, '%')], false],
    ['4548-4 under 7 %', [good, coded('17856-6', 11.2, '%')], true],
    ['4548-4 under 7 %', [coded('4548-4', 42, 'mmol/mol')], 'unit'],
    ['HbA1c under 7 %', [good, coded('59261-8', 53, 'mmol/mol')], false],
    ['HbA1c under 7 %', [coded('59261-8', 52, 'mmol/mol')], true],
    ['HbA1c under 7 %', [good, coded('999791000000106', 99, 'mmol/mol')], false],
    ['HbA1c under 48 mmol/mol', [coded('4548-4', 6.5, '%')], false],
    ['HbA1c under 48 mmol/mol', [coded('4548-4', 6.4, '%')], true],
    ['HbA1c over 7 %', [coded('59261-8', 53, 'mmol/mol')], false],
    ['HbA1c under 7 %', [good, coded('59261-8', 6, '%')], 'unit'],
    ['HbA1c under 7 %', [good, coded('999791000000106', 6, '%')], 'unit'],
    ['HbA1c under 7 %', [good, coded('17856-6', 6, undefined)], 'unit'],
    ['HbA1c under 7 %', [good, coded('17856-6', 1.2, 'g/dL')], 'unit'],
    ['HbA1c under 7 %', [good, { ...coded('4549-2', 6, '%'), status: 'preliminary' }], 'unclear'],
    ['HbA1c between 6.5 and 6.5 %', both(6.5, 47), true],
    ['HbA1c between 47 and 48 mmol/mol', both(6.5, 47), true],
    ['HbA1c under 48 mmol/mol', both(6.5, 47), false],
    ['HbA1c under 7 %', both(6.9, 53), false],
    ['HbA1c over 7 %', both(7.1, 53), false],
    ['HbA1c under 7 %', both(6.5, 75), false],
    ['HbA1c under 7 %', [coded('4548-4', 6.9, '%'), coded('17856-6', 7, '%')], false],
    ['4548-4 under 8 %', [coded('4548-4', 6.9, '%'), coded('4548-4', 7, '%')], 'unclear'],
    ['glucose under 126 mg/dL', glucose(125, 7), false],
    ['glucose under 126 mg/dL', glucose(100, 5.6), true],
    ['glucose between 70 and 100 mg/dL', glucose(100, 5.6), false],
    ['glucose between 126 and 126.2 mg/dL', [coded('14749-6', 7, 'mmol/L')], true],
    ['glucose between 5.55 and 5.56 mmol/l', [coded('2340-8', 100, 'MG/DL')], true],
    ['glucose between 110 and 110 mg/dL', [coded('1558-6', 1.1, 'G/L')], true],
    ['cholesterol between 201 and 201.1 mg/dL', [coded('14647-2', 5.2, 'mmol/L')], true],
    ['cholesterol under 200 mg/dL', [coded('2085-9', 50, 'mg/dL')], 'absent'],
    ['haemoglobin between 13.5 and 13.5 g/dL', [coded('30350-3', 135, 'g/L')], true],
    ['hemoglobin between 12.8 and 12.9 g/dL', [coded('59260-0', 8, 'mmol/L')], true],
    ['weight between 90.7 and 90.8 kg', [coded('3141-9', 200, '[lb_av]')], true],
    ['weight between 3.4 and 3.4 kg', [coded('8351-9', 3400, 'g')], true],
    ['weight under 80 kg', [coded('3141-9', 70, 'cm')], 'unit'],
    ['weight over 80 ug', [coded('3141-9', 70, 'kg')], 'unclear'],
    ['BMI between 31 and 31 kg/m2', [coded('89270-3', 31, 'kg/m^2')], true],
  ]
  for (const [words, resources, expected] of cases) {
    const verdicts = [resources, resources.toReversed()].map((each) => verdict(words, each))
    t.strictSame(verdicts, [expected, expected], words)
  }
})

t.test("a named test has every code that a chart's summary shows in its row", async (t) => {
  for (const test of KNOWN_TESTS) {
    const codes = coveredCodes(test)
    const shown = codes.flatMap((code) => testOfLoinc(code)?.codes ?? [])
    t.ok(shown.includes(test.code), test.name)
    t.strictSame(
      shown.filter((code) => !codes.includes(code)),
      [],
      test.name,
    )
  }
})

t.test('under whichever codes and units results come, the newest decides', async (t) => {
  /** For each test, another unit, and how a number in the usual unit is written in it. */
  const OTHER_UNITS = {
    HbA1c: ['mmol/mol', (percent) => 10.929 * (percent - 2.15)],
    glucose: ['mmol/L', (mass) => mass / 18.016],
    cholesterol: ['mmol/L', (mass) => mass / 38.67],
    haemoglobin: ['g/L', (mass) => mass * 10],
    weight: ['[lb_av]', (kilograms) => kilograms * 2.2046],
    BMI: ['g/cm2', (index) => index / 10],
  }
  const results = fc.uniqueArray(
    fc.record({
      day: fc.integer({ min: 10, max: 28 }),
      place: fc.nat(),
      value: fc.integer({ min: 4, max: 15 }),
      isConverted: fc.boolean(),
    }),
    { minLength: 1, selector: ({ day }) => day },
  )
  const property = fc.property(fc.constantFrom(...KNOWN_TESTS), results, (test, chart) => {
    const codes = coveredCodes(test)
    const [otherUnit, written] = OTHER_UNITS[test.name]
    const resources = chart.map(({ day, place, value, isConverted }) => {
      const code = codes[place % codes.length]
      return isConverted || ['59261-8', '999791000000106'].includes(code)
        ? coded(code, written(value), otherUnit, `2026-03-${day}`)
        : coded(code, value, test.unit, `2026-03-${day}`)
    })
    const { value } = chart.toSorted((a, b) => b.day - a.day)[0]
    const range = `between ${value - 0.25} and ${value + 0.25}`
    return verdict(`${test.name} ${range} ${test.unit}`, resources) === true
  })
  await t.resolves(fc.assert(property, { seed: 31, numRuns: 300 }))
})

t.test('a vaccination must be completed, with a listed product', async (t) => {
  const shot = { status: 'completed', vaccineCode: concept(SYSTEM.cvx, '03') }
  const kindOf = (resource, ...products) =>
    findFact([resource], { kind: 'vaccination', value: { products } }, today).kind
  t.equal(kindOf(shot, '94', '3'), 'found')
  t.equal(kindOf(shot, '94', '30'), 'refused')
  for (const other of [
    { status: 'not-done' },
    { status: 'entered-in-error' },
    { isSubpotent: true },
  ])
    t.equal(kindOf({ ...shot, ...other }, '03'), 'refused')
  const foreign = { ...shot, vaccineCode: concept('urn:x', '03') }
  t.equal(kindOf(foreign, '03'), 'refused')
  t.equal(kindOf(foreign, 'urn:x|03'), 'found')
})

t.test('of two dates of birth, the later counts', async (t) => {
  const age = (...dates) =>
    findFact(
      dates.map((birthDate) => ({ birthDate })),
      { kind: 'age', value: {} },
      today,
    ).value
  t.equal(age('1984-06-02', '2010-01-05'), 20100105n)
  t.equal(age(undefined, 'soon'), 'absent')
})
