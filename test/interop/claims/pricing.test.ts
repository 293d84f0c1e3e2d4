// Goal: minutes, date ranges and repeated lines are paid for what was done, however they are billed.
import * as fc from 'fast-check'
import t from 'tap'
import { readPlan } from '../../../add-ons/claims/institution/plan.ts'
import {
  adjudicate,
  claimFingerprint,
  lineKeys,
} from '../../../add-ons/claims/interop/adjudicate.ts'
import type { Claim, LineKey } from '../../../add-ons/claims/interop/model.ts'
import { toFhirClaim } from '../../../add-ons/claims/interop/write-fhir.ts'
import { PAYMENT, PLAN, read, uncited837 } from '../../helpers/inputs/claim-files.ts'

const fees = [
  { code: '00840', allowed: 20 },
  { code: '01400', allowed: 20, baseUnits: 4 },
  { code: '97110', allowed: 30, minutesPerUnit: 15, maxUnits: 4 },
  { code: '99291', allowed: 200 },
  { code: '99231', allowed: 40 },
  { code: '99232', allowed: 70, maxUnits: 1, copay: 10 },
  { code: '36415', allowed: 3, bundledInto: ['99231'] },
  { code: '73560', allowed: 30 },
  { code: '71046', allowed: 35 },
  { code: '71046-26', allowed: 11 },
  { code: '71046-TC', allowed: 24 },
  { code: 'J3490', allowed: 5 },
  { code: 'A0428', allowed: 100 },
  { code: '0120', allowed: 400, maxUnits: 1 },
  { code: '0200', allowed: 800 },
  { code: '0250', allowed: 10 },
]
const members = [{ id: 'EX1000001', start: '2025-01-01' }]
const modifiers = [
  { code: '26', percent: 40 },
  { code: '50', percent: 150 },
]
const plan = readPlan(JSON.stringify({ payer: PLAN.payer, fees, modifiers, members }))

const claimOf = (...file: Parameters<typeof uncited837>): Claim =>
  read(uncited837(...file)).claims[0]!
/** Days are of March 2026. */
const line = (service: string, first = 2, last = first): string =>
  `SV1*HC:${service}~DTP*472*RD8*${20260300 + first}-${20260300 + last}`
const bill = (...services: string[]): Claim => claimOf('P', services)

/** Decides the claims in turn. */
function decisionsOf(claims: Claim[]) {
  const paidLines: LineKey[] = []
  return claims.flatMap((claim) => {
    const lines = claim.lines.map((each) => ({ ...each, records: ['any'] }))
    const result = adjudicate({ ...claim, lines }, plan, {
      records: [{ reference: 'any' }],
      paidLines,
    })
    paidLines.push(...lineKeys(claim, result))
    return result.lines
  })
}

/** For each line: the dollars paid, and the adjustments other than the fee's. */
const decide = (...claims: Claim[]): string =>
  decisionsOf(claims)
    .map(({ paid, adjustments }) => {
      const shown = adjustments.filter(({ code }) => code !== '45')
      return [
        paid / 100,
        ...shown.map(({ group, code, amount }) => `${group}-${code}:${amount / 100}`),
      ].join(' ')
    })
    .join(', ')

t.test('minutes become units', async (t) => {
  for (const [service, decision] of [
    ['00840*2000*MJ*90', '120'],
    ['00840*2000*MJ*68', '90'],
    ['00840*2000*MJ*.1', '2'],
    ['00840*2000*UN*6', '120'],
    ['01400*2000*MJ*90', '200'],
    ['97110*600*MJ*90', '120 CO-151:200'],
    ['99291*900*MJ*60', '200'],
  ])
    t.equal(decide(bill(line(service))), decision, service)
  const night = bill(line('00840*2000*MJ*90', 2, 3))
  t.equal(decide(night, bill(line('00840*2000*MJ*30', 3))), '120, 40', 'past midnight')
})

t.test('hours of anaesthesia in FHIR are minutes too', async (t) => {
  const inHours = (code: string): Claim => {
    const claim = toFhirClaim(bill(line(`${code}*2000*UN*1`)), { created: PAYMENT.time })
    claim.item[0].quantity = { value: 1.5, code: 'h' }
    return read(claim).claims[0]!
  }
  t.equal(decide(inHours('00840')), '120')
  t.equal(decide(inHours('99231')), '60', 'another fee is for each hour')
})

t.test('a range of days is priced day by day', async (t) => {
  const range = line('99231*300*UN*3', 2, 4)
  const inside = line('99231*100*UN*1', 3)
  t.equal(decide(bill(range), bill(inside)), '120, 0 OA-18:100')
  t.equal(decide(bill(inside), bill(range)), '40, 80 OA-18:100')
  t.equal(decide(bill(range, line('99231*300*UN*3', 4, 6))), '120, 80 OA-18:100')
  t.equal(decide(bill(line('99232*600*UN*6', 2, 4))), '180 CO-151:300 PR-3:30')
  t.equal(decide(bill(line('99232*100*UN*1', 1, 30))), '60 PR-3:10', 'one unit has one copay')
  t.equal(decide(bill(line('36415*30*UN*3', 1, 3), range)), '3 CO-97:20, 120')
  t.notSame(claimFingerprint(bill(range)), claimFingerprint(bill(line('99231*100*UN*1'))))
  const endless = bill('SV1*HC:99231*1*UN*1~DTP*472*RD8*20260101-99991231')
  t.throws(() => decide(endless), { code: 'CLAIM_NOT_PAYABLE', message: /100000 days/ })
})

t.test('another charge or quantity does not make another service', async (t) => {
  const twice = (a: string, b: string, decision: string): void => {
    t.equal(decide(bill(a, b)), decision, b)
    t.equal(decide(bill(a), bill(b)), decision, `${b}, in a second claim`)
  }
  const drug = (ndc: string): string => `${line('J3490*9*UN*1')}~LIN**N4*${ndc}`
  twice(line('99231*100*UN*1'), line('99231*101*UN*2'), '40, 0 OA-18:101')
  twice(line('A0428:RH*100*UN*1'), line('A0428:HR*100*UN*1'), '100, 100')
  twice(drug('00338004938'), drug('08290033010'), '5, 5')
  twice(drug('00338004938'), drug('0338-0049-38'), '5, 0 OA-18:9')
  twice(drug('00338004938'), line('J3490*9*UN*1'), '5, 0 OA-18:9')
})

t.test('a whole service and its parts are not both paid', async (t) => {
  const xray = (modifiers: string): string => line(`73560${modifiers}*10*UN*1`)
  const denied = '0 OA-18:10'
  for (const [modifiers, decision] of [
    [[':26', ':TC', ''], `10, 10, ${denied}`],
    [['', ':26', ':TC'], `10, ${denied}, ${denied}`],
    [[':26', '', ':TC'], `10, ${denied}, 10`],
    [[':26:TC', '', ':TC'], `10, ${denied}, ${denied}`],
    [[':LT', ':RT', ':50'], `10, 10, ${denied}`],
    [[':50', ':RT:26', ''], `10, ${denied}, ${denied}`],
    [[':LT:RT', ':LT'], `10, ${denied}`],
    [[':26:LT', ':RT', ':LT'], `10, 10, ${denied}`],
    [['', ':26:77', ':76'], '10, 10, 10'],
  ]) {
    const lines = modifiers.map(xray)
    t.equal(decide(bill(...lines)), decision, modifiers.join())
    t.equal(decide(...lines.map((each) => bill(each))), decision, 'in separate claims')
  }
  const hospital = (revenueCode: string): Claim => {
    const claim = claimOf('I', [`SV2*${revenueCode}*HC:73560*10*UN*1`], '20260302-20260302')
    return read(toFhirClaim(claim, { created: PAYMENT.time })).claims[0]!
  }
  const others = ['', ':TC', ':26'].map((each) => bill(xray(each)))
  t.equal(decide(hospital('0320'), ...others), `10, ${denied}, ${denied}, 10`, 'a facility')
  t.equal(decide(hospital('0972'), ...others), `10, ${denied}, 10, ${denied}`, 'its radiologist')
})

t.test("a hospital's lines are priced by their revenue codes", async (t) => {
  const stay = (dates: string, ...services: string[]): Claim => claimOf('I', services, dates)
  const first = stay('20260302-20260305', 'SV2*0120**1500*DA*3')
  t.equal(
    decide(first, stay('20260305-20260307', 'SV2*0120**1000*DA*2')),
    '1200, 800',
    'a transfer',
  )
  t.equal(decide(first, stay('20260304-20260306', 'SV2*0120**1000*DA*2')), '1200, 400 OA-18:500')
  const pharmacy = ['SV2*0250**500*UN*1', 'SV2*0250**80*UN*1', 'SV2*0250**501*UN*1']
  const coded = ['SV2*0250*HC:J3490*9*UN*1', 'SV2*0250*HC:J1100*20*UN*1', 'SV2*0990**7*UN*1']
  t.equal(
    decide(stay('20260302-20260302', ...pharmacy, ...coded)),
    '10, 10, 0 OA-18:501, 5, 10, 0 PR-204:7',
  )
})

t.test('each day is paid once, however the ranges overlap and are split into claims', async (t) => {
  const range = fc.tuple(fc.integer({ min: 1, max: 20 }), fc.integer({ min: 1, max: 8 }))
  const claims = fc.array(fc.array(range, { minLength: 1, maxLength: 4 }), { maxLength: 4 })
  const property = fc.property(claims, (ranges) => {
    const bills = ranges.map((each) =>
      bill(
        ...each.map(([first, days]) =>
          line(`99232*${days * 97}*UN*${days}`, first, first + days - 1),
        ),
      ),
    )
    const days = ranges
      .flat()
      .flatMap(([first, length]) => Array.from({ length }, (_, at) => first + at))
    return (
      decisionsOf(bills).reduce((all, { paid }) => all + paid, 0) === new Set(days).size * 60_00
    )
  })
  await t.resolves(fc.assert(property, { seed: 1, numRuns: 200 }))
})

t.test('a room is paid for no more nights than its dates have', async (t) => {
  const stay = (units) => claimOf('I', [`SV2*0200**9000*DA*${units}`], '20260302-20260307')
  t.strictSame(
    [5, 9].map((units) => decisionsOf([stay(units)])[0].paid),
    [400_000, 400_000],
  )
})

t.test('the components of a service together get at most its fee', async (t) => {
  for (const [first, second, decision] of [
    ['73560:26*60*UN*1', '73560:TC*90*UN*1', '12, 18'],
    ['73560:TC*12*UN*1', '73560:26*90*UN*1', '12, 12'],
    ['73560:26*25*UN*2', '73560:TC*90*UN*2', '24, 36'],
    ['73560:26:LT*60*UN*1', '73560:RT:TC*90*UN*1', '12, 18'],
    ['73560:26*60*UN*1', '73560*90*UN*1', '12, 18 OA-18:12'],
    ['71046:26*60*UN*1', '71046:TC*90*UN*1', '11, 24'],
  ]) {
    t.equal(decide(bill(line(first), line(second))), decision, first)
    t.equal(decide(bill(line(first)), bill(line(second))), decision, 'in separate claims')
  }
  const reading = (day: number): Claim => bill(line('73560:26*60*UN*1', day))
  const facility = claimOf('I', ['SV2*0320*HC:73560*20*UN*1'], '20260302-20260302')
  t.equal(decide(facility, reading(2), reading(3)), '18, 12, 12')
})
