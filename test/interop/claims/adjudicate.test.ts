// Goal: a plan decides each line by its rules, and every cent of a charge is accounted for.
import * as fc from 'fast-check'
import t from 'tap'
import { readPlan } from '../../../add-ons/claims/institution/plan.ts'
import {
  adjudicate,
  claimFingerprint,
  lineKeys,
} from '../../../add-ons/claims/interop/adjudicate.ts'
import type { Claim, Facts } from '../../../add-ons/claims/interop/model.ts'
import { write835 } from '../../../add-ons/claims/interop/write-835.ts'
import {
  example,
  FACTS,
  PAYMENT,
  PLAN,
  read,
  VISIT,
  withLines,
} from '../../helpers/inputs/claim-files.ts'

/** For each line: the payment, then the adjustments. */
const decide = (claim: Claim, facts: Partial<Facts> = {}): string[] =>
  adjudicate(claim, PLAN, { ...FACTS, ...facts }).lines.map(({ paid, adjustments }) =>
    [paid, ...adjustments.map(({ group, code, amount }) => `${group}-${code}:${amount}`)].join(' '),
  )
const on = (date: string, endDate = date): Claim => withLines({ date, endDate })
const PAID = '6300 CO-45:3500 PR-3:2000 PR-2:700'

t.test('fees, cost sharing, units and other payers', async (t) => {
  t.strictSame(decide(VISIT), [PAID, '1215 CO-45:2200 PR-2:135', '0 CO-97:1200'])
  t.match(adjudicate(VISIT, PLAN, FACTS), { outcome: 'partial', paid: 7515, patientShare: 2835 })
  t.strictSame(decide(withLines({ units: 2, charge: 25000 })), [
    '6300 CO-151:12500 CO-45:3500 PR-3:2000 PR-2:700',
  ])
  t.strictSame(
    decide(withLines({}, { charge: 9000, modifiers: ['76'] })),
    [PAID, '0 CO-151:9000'],
    'split units',
  )
  t.strictSame(decide(withLines({ charge: 1500 })), ['0 PR-3:1500'])
  t.strictSame(decide({ ...withLines({}), paidByOthers: 8000 }), [
    '0 CO-45:3500 OA-23:8000 PR-3:1000',
  ])
})

t.test('each denial, and its boundary', async (t) => {
  const visit = withLines({})
  const undated = { records: [{ reference: 'Encounter/visit-1' }] }
  const former = (claim: Claim): Claim => ({ ...claim, memberId: 'ex-1000002' })
  const child = (given: string): Claim => ({
    ...visit,
    patient: { ...visit.patient, given, dependent: true },
  })
  const cases: [Claim, Partial<Facts>, string][] = [
    [visit, { paidLines: lineKeys(visit) }, 'OA-18'],
    [withLines({ modifiers: ['GA'] }), { paidLines: lineKeys(visit) }, 'OA-18'],
    [withLines({ modifiers: ['76'] }), { paidLines: lineKeys(visit) }, ''],
    [child('MIA'), { paidLines: lineKeys(visit) }, ''],
    [child('MAX'), {}, 'PR-31'],
    [{ ...visit, memberId: '' }, {}, 'PR-31'],
    [visit, { records: [] }, 'CO-B12'],
    [withLines({ records: [] }), {}, 'CO-B12'],
    [on('2026-03-01'), {}, 'CO-B12'],
    [on('2026-03-03'), {}, 'CO-B12'],
    [visit, { deathDate: '2026-03-01T23:00:00Z' }, 'CO-13'],
    [visit, { deathDate: '2026-02' }, 'CO-13'],
    [visit, { deathDate: '2026-03-02' }, ''],
    [visit, { deathDate: '2026' }, ''],
    [on('2024-12-31'), undated, 'PR-26'],
    [on('2025-01-01'), undated, ''],
    [former(on('2025-12-31')), undated, ''],
    [former(on('2025-12-31', '2026-01-01')), undated, 'PR-27'],
    [withLines({ code: '15780' }), {}, 'PR-204'],
    [withLines({ code: '00000' }), {}, 'PR-204'],
    [{ ...withLines({ code: '83036' }), diagnoses: [{ system: '', code: 'J20' }] }, {}, 'CO-11'],
    [withLines({ code: '36415' }), { paidLines: lineKeys(visit) }, 'CO-97'],
  ]
  for (const [index, [claim, facts, code]] of cases.entries())
    t.strictSame(decide(claim, facts), [code === '' ? PAID : `0 ${code}:12500`], `case ${index}`)
  t.strictSame(decide(withLines({}, {})), [PAID, '0 OA-18:12500'])
  t.notMatch(
    decide(withLines({ records: [] }, { code: '36415' }))[1],
    'CO-97',
    'the whole is denied',
  )
  for (const change of [{ use: 'void' }, { currency: 'EUR' }] as const)
    t.throws(() => decide({ ...visit, ...change }), { code: 'CLAIM_NOT_PAYABLE' })
})

t.test('the fingerprint follows the service, not the document', async (t) => {
  const fingerprint = claimFingerprint(VISIT)
  t.strictSame(claimFingerprint(read(example('visit.json')).claims[0]!), fingerprint)
  t.strictSame(claimFingerprint({ ...VISIT, lines: VISIT.lines.toReversed() }), fingerprint)
  t.notSame(claimFingerprint({ ...VISIT, memberId: 'EX1000002' }), fingerprint)
  t.notSame(claimFingerprint(on('2026-03-03')), claimFingerprint(on('2026-03-02')))
  const [visit, test] = lineKeys(VISIT)
  t.strictSame(lineKeys(VISIT, adjudicate(VISIT, PLAN, FACTS)), [
    { ...visit, allowed: 90_00, serviceFee: 0 },
    { ...test, allowed: 13_50, serviceFee: 0 },
  ])
  const prints = [[], ['80'], ['54'], ['55']].map((modifiers) =>
    claimFingerprint(withLines({ modifiers })).join(),
  )
  t.equal(new Set(prints).size, 4, 'one hospital can bill each part in a claim of its own')
})

t.test('charge = paid + adjustments, the 835 balances, and nothing is paid twice', async (t) => {
  const line = fc.record({
    code: fc.constantFrom('99213', '83036', '36415', '15780'),
    modifiers: fc.subarray(['25', 'LT']),
    charge: fc.oneof(fc.nat(20_000), fc.integer({ min: 0, max: 1e14 })),
    units: fc.integer({ min: 1, max: 5000 }).map((each) => each / 1000),
    otherPayers: fc.option(fc.record({ paid: fc.nat(9000), writtenOff: fc.nat(9000) }), {
      nil: undefined,
    }),
  })
  const property = fc.property(
    fc.array(line, { minLength: 1, maxLength: 8 }),
    fc.nat(9000),
    (lines, paidByOthers) => {
      const claim = { ...withLines(...lines), paidByOthers }
      const result = adjudicate(claim, PLAN, FACTS)
      const balanced = result.lines.every(
        ({ charge, allowed, paid, patientShare, adjustments }) => {
          const total = (group?: string): number =>
            adjustments.reduce(
              (all, each) => all + (each.group === (group ?? each.group) ? each.amount : 0),
              0,
            )
          const exact = [paid, ...adjustments.map(({ amount }) => amount)].every(
            (each) => Number.isSafeInteger(each) && each >= 0,
          )
          return (
            exact && charge === paid + total() && patientShare === total('PR') && paid <= allowed
          )
        },
      )
      const again = adjudicate(claim, PLAN, { ...FACTS, paidLines: lineKeys(claim, result) })
      const [remittance] = read(write835(claim, result, PLAN.payer, PAYMENT)).remittances
      return balanced && again.paid === 0 && remittance!.total === result.paid
    },
  )
  await t.resolves(fc.assert(property, { seed: 1, numRuns: 500 }))
})

t.test('plans', async (t) => {
  const text = example('plan.yaml')
  t.ok(readPlan(text.replace('15780', '00142')).fees.has('00142'), 'leading zeros stay')
  t.strictSame(readPlan(`\ufeff${text.replaceAll('\n', '\r\n')}`), PLAN)
  t.strictSame(readPlan(text.replace('false', 'False')), PLAN)
  const json = {
    payer: PLAN.payer,
    fees: [{ code: 99213, allowed: 0.29, covered: true }],
    members: [],
  }
  t.match(readPlan(JSON.stringify(json)).fees.get('99213'), { allowed: 29, covered: true })
  const cases: [string, string, object][] = [
    ['90.00', '90.001', { field: 'fees.0.allowed' }],
    ['Percent: 10', 'Percent: 101', { field: 'coinsurancePercent' }],
    ['15780', '99213', { field: 'fees.3.code' }],
    ['[99213]', '[99214]', { field: 'fees.2.bundledInto' }],
    ['2025-12-31', '2024-12-31', { field: 'members.1.end' }],
    ['2025-01-01', '01/02/2025', { field: 'members.0.start' }],
    ['maxUnits', 'maxUnit', { key: 'fees.0.maxUnit', didYouMean: 'maxUnits' }],
    ['percent: 150', 'percent: 301', { field: 'modifiers.5.percent' }],
    ['percent: 70', 'percent: 71', { field: 'modifiers' }],
    ['code: 80', 'code: 26', { field: 'modifiers.4.code' }],
    ['[Mia]', '[Mia', { line: Number }],
  ]
  for (const [from, to, details] of cases)
    t.throws(() => readPlan(text.replace(from, to)), { code: 'CLAIM_PLAN_INVALID', details }, to)
})
