// Which value of a chart the hospital attests.
import t from 'tap'
import { findFact } from '../../add-ons/record-proofs/custodian/find-fact.ts'
import { SYSTEM } from '../../interop/fhir/codings.ts'
import { dayOf, fixedPoint } from '../../privacy/record-proofs/statement.ts'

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
