// Goal: parts of a service, other payers' payments and corrections are priced rightly, in any order.
import * as fc from 'fast-check'
import t from 'tap'
import { readPlan } from '../../../add-ons/claims/institution/plan.ts'
import { adjudicate, lineKeys } from '../../../add-ons/claims/interop/adjudicate.ts'
import type { Claim, Review } from '../../../add-ons/claims/interop/model.ts'
import { preview } from '../../../add-ons/claims/interop/preview.ts'
import { toFhirClaim } from '../../../add-ons/claims/interop/write-fhir.ts'
import { PAYMENT, PLAN, read, uncited837 } from '../../helpers/inputs/claim-files.ts'

const fees = [
  { code: '66984', allowed: 600, maxUnits: 1 },
  { code: '71046', allowed: 35.01 },
  { code: '88305', allowed: 70 },
  { code: '88305-26', allowed: 30 },
  { code: '93306', allowed: 200 },
  { code: '00840', allowed: 100 },
  { code: '99213', allowed: 90 },
  { code: '99214', allowed: 130 },
  { code: '36415', allowed: 3, bundledInto: ['99213', '99214'] },
  { code: 'E0431-RR', allowed: 25 },
]
const SHARES = {
  26: 50,
  54: 70,
  55: 20,
  56: 10,
  80: 16,
  62: 62.5,
  50: 150,
  22: 120,
  QK: 50,
  QX: 50,
}
const planWith = (shares: object) => {
  const modifiers = Object.entries(shares).map(([code, percent]) => ({ code, percent }))
  const members = [{ id: 'EX1000001', start: '2025-01-01' }]
  return readPlan(JSON.stringify({ payer: PLAN.payer, fees, modifiers, members }))
}
const plan = planWith(SHARES)
const barePlan = planWith({})

const line = (service: string, charge = 2000, day = '0302'): string =>
  `SV1*HC:${service}*${charge}*UN*1~DTP*472*D8*2026${day}`
const bill = (...services: string[]): Claim => read(uncited837('P', services)).claims[0]!
const each = (...services: string[]): Claim[] => services.map((service) => bill(line(service)))

/** For each line: the dollars paid, or why it gets none. */
const decide = (claims: Claim[], by = plan): string =>
  preview(claims, by)
    .adjudications.flatMap((decision) => decision?.lines ?? [])
    .map(({ paid, denial }) => denial ?? paid / 100)
    .join(', ')

t.test("a modifier has the plan's price", async (t) => {
  for (const [services, decision] of [
    [['66984:54', '66984:55', '66984:56', '66984'], '420, 120, 60, duplicate'],
    [['66984:54:56', '66984:55'], '480, 120'],
    [['66984:80', '66984', '66984:80'], '96, 600, duplicate'],
    [['66984:50', '66984:LT'], '900, duplicate'],
    [['66984:55', '66984'], '120, 480'],
    [['71046:26', '71046:TC'], '17.51, 17.5'],
    [['88305:TC', '88305:26'], '40, 30'],
    [['00840:QX:P2', '00840:QK', '00840:AA'], '50, 50, duplicate'],
    [['E0431', 'E0431:RR'], 'not-covered, 25'],
    [['36415', '99213', '99214'], '3, 87, 130'],
  ] as const)
    t.equal(decide(each(...services)), decision, services.join())
  t.equal(decide([bill(line('66984:54'), line('66984:55'))]), '420, 120', 'each has its own units')
})

t.test('the care after an operation may have its own date', async (t) => {
  const on = (service: string, day: string): Claim => bill(line(service, 2000, day))
  const care = on('66984:55', '0310')
  t.equal(decide([on('66984', '0302'), care]), '600, needs-review')
  t.equal(decide([care, on('66984', '0302')]), '120, 480')
  t.equal(decide([care, on('66984', '0320')]), '120, 600', 'a later operation')
  t.equal(decide([on('66984', '0302'), on('66984:54', '0309'), care]), '600, 420, 120')
  t.equal(decide([on('66984', '0302'), on('66984:55', '0701')]), '600, 120', 'after 90 days')
})

t.test("a hospital's line is a component only where the service has them", async (t) => {
  const hospital = (...lines: string[]): Claim[] =>
    read(
      uncited837(
        'I',
        lines.map((each) => `SV2*${each}*900*UN*1`),
        '20260302-20260302',
      ),
    ).claims.slice()
  t.equal(decide(hospital('0320*HC:71046', '0510*HC:99213', '0310*HC:88305')), '17.51, 90, 40')
  t.equal(
    decide(hospital('0320*HC:71046', '0972*HC:71046'), barePlan),
    'needs-review, needs-review',
  )
  t.equal(decide([...hospital('0480*HC:93306'), ...each('93306:26')]), '200, fee-used-up')
})

t.test('a modifier without a price waits for a person, whose answer counts', async (t) => {
  for (const modifier of ['26', 'TC', '54', '55', '80', 'AS', '62', '50', '52', 'QX', 'ZZ'])
    t.equal(decide(each(`66984:${modifier}`), barePlan), 'needs-review', modifier)
  t.equal(decide(each('66984:80', '66984'), barePlan), 'needs-review, 600')
  t.equal(decide(each('99213:25:95', '15780:ZZ'), barePlan), '90, not-covered')
  t.match(preview(each('66984:ZZ'), plan), {
    adjudications: [{ outcome: 'review', paid: 0, patientShare: 0 }],
    warnings: [
      /^claim 1 .* line 1: The plan has no price for 66984 with the modifier ZZ\. The code's fee is 600\.00\.$/,
    ],
  })

  const reviewed = (service: string, review: Review, earlier: string[] = []): unknown => {
    const paidLines = each(...earlier).flatMap((claim) =>
      lineKeys(claim, preview([claim], plan).adjudications[0]),
    )
    const claim = bill(line(service))
    const lines = claim.lines.map((each) => ({ ...each, records: ['any'] }))
    const facts = { records: [{ reference: 'any' }], paidLines, reviews: { 1: review } }
    const [{ paid, denial }] = adjudicate({ ...claim, lines }, barePlan, facts).lines
    return denial ?? paid / 100
  }
  const answer = { allowed: 375_00, mayRepeat: false }
  t.equal(reviewed('66984:ZZ', answer), 375)
  t.equal(reviewed('66984:ZZ', { ...answer, allowed: 9000_00 }), 2000, 'at most the charge')
  t.equal(reviewed('66984:ZZ', { ...answer, allowed: null }), 'denied-in-review')
  t.equal(reviewed('66984:55', answer, ['66984:54']), 180, 'at most the rest of the fee')
  t.equal(reviewed('66984:62', answer, ['66984:62']), 'needs-review', 'nobody has seen the repeat')
  t.equal(reviewed('66984:62', { ...answer, mayRepeat: true }, ['66984:62']), 375)
  const unlinked = { records: [{ reference: 'any' }], paidLines: [], isOriginalUnknown: true }
  const [visit] = each('99213')
  const replacement = { ...visit, lines: [{ ...visit.lines[0], records: ['any'] }] }
  t.equal(adjudicate(replacement, plan, unlinked).outcome, 'review')
  t.equal(adjudicate(replacement, plan, { ...unlinked, reviews: { 1: answer } }).paid, 375_00)
  t.equal(decide(each('66984:62', '66984:62', '66984')), '375, needs-review, needs-review')
})

/** The claims' sums in cents, without the assistant, who is paid beside the fee. */
function totals(claims: Claim[], by = plan): { parts: number; all: number } {
  const { adjudications } = preview(claims, by)
  const sumOf = (isCounted: (claim: Claim) => boolean): number =>
    claims.reduce((all, claim, at) => all + (isCounted(claim) ? adjudications[at]!.paid : 0), 0)
  return {
    parts: sumOf(({ lines }) => !lines[0]!.modifiers.includes('80')),
    all: sumOf(() => true),
  }
}

const twoOrders = <T>(items: fc.Arbitrary<T[]>): fc.Arbitrary<[T[], T[]]> =>
  items.chain((all) => {
    const order = fc.shuffledSubarray(all, { minLength: all.length })
    return fc.tuple(order, order)
  })

t.test('in any order, the parts get at most the fee, and the totals are the same', async (t) => {
  const services = [
    [600_00, ['66984', '66984:54', '66984:55', '66984:56', '66984:80']],
    [35_01, ['71046', '71046:26', '71046:TC']],
    [70_00, ['88305', '88305:26', '88305:TC']],
    [100_00, ['00840:AA', '00840:QK', '00840:QX']],
    [90_00, ['99213', '36415']],
  ] as const
  const cases = fc.constantFrom(...services).chain(([fee, forms]) => {
    const claims = fc.array(fc.constantFrom(...each(...forms)), { minLength: 2, maxLength: 6 })
    return fc.tuple(fc.constant(fee), twoOrders(claims), fc.constantFrom(plan, barePlan))
  })
  const property = fc.property(cases, (all) => {
    const [fee, [one, other], by] = all
    const found = totals(one, by)
    return found.parts <= fee && found.all === totals(other, by).all
  })
  await t.resolves(fc.assert(property, { seed: 1, numRuns: 400 }))
})

t.test('in any order and at any charge, each part gets the same', async (t) => {
  const part = (service: string, days: string[]): fc.Arbitrary<Claim> =>
    fc
      .tuple(fc.integer({ min: 1, max: 700 }), fc.constantFrom(...days))
      .map(([charge, day]) => bill(line(service, charge, day)))
  const parts = fc.tuple(
    part('66984:56', ['0301', '0302']),
    fc.oneof(part('66984:54', ['0302']), part('66984:54:22', ['0302'])),
    part('66984:55', ['0302', '0303', '0420']),
    part('66984:80', ['0302']),
  )
  const property = fc.property(twoOrders(parts), ([one, other]) => {
    const paid = (claims: Claim[], claim: Claim): number =>
      preview(claims, plan).adjudications[claims.indexOf(claim)]!.paid
    return one.every((claim) => paid(one, claim) > 0 && paid(one, claim) === paid(other, claim))
  })
  await t.resolves(fc.assert(property, { seed: 1, numRuns: 60 }))
})

t.test("another payer's payment counts for the line that it names", async (t) => {
  const secondary = (header: string, visit: string, other: string) => {
    const text = uncited837('P', [line('99213', 125) + visit, line('15780', 400) + other])
    const added = `SBR*P~${header}NM1*PR*2*OTHER*****PI*O1~`
    const count = added.split('~').length - 1
    const file = read(
      text
        .replace('LX*1', `${added}LX*1`)
        .replace(/SE\*(\d+)/, (_, n) => `SE*${Number(n) + count}`),
    )
    const stored = read(toFhirClaim(file.claims[0]!, { created: PAYMENT.time })).claims
    const [{ lines }] = preview(stored, plan).adjudications
    return [
      ...lines.flatMap(({ paid, patientShare }) => [paid / 100, patientShare / 100]),
      file.warnings.length,
    ]
  }
  const paid = (dollars: number): string => `~SVD*O1*${dollars}*HC:99213**1`
  t.same(secondary('AMT*D*300~', paid(0), paid(300)), [90, 0, 0, 100, 0])
  t.same(secondary('AMT*D*300~', paid(0), `${paid(300)}~CAS*CO*45*100`), [90, 0, 0, 0, 0])
  t.same(secondary('AMT*D*60~', paid(25) + paid(35), ''), [30, 0, 0, 400, 0], 'two payers')
  t.same(secondary('CAS*PR*1*50~AMT*D*50~', paid(20), paid(80)), [80, 0, 0, 360, 0], 'a deductible')
  t.same(secondary('AMT*D*105~', '', ''), [65, 0, 0, 320, 1], 'divided by charge, with a warning')
  t.same(secondary('', paid(60), ''), [30, 0, 0, 400, 1], 'no total')
})

t.test('a correction never takes the claim of another visit with the same number', async (t) => {
  const claim = (use: Claim['use'], service: string, day: string): Claim => ({
    ...bill(line(service, 2000, day)),
    number: 'ACCOUNT',
    use,
    ...(use !== 'claim' && { replaces: 'ACCOUNT' }),
  })
  const visit = claim('claim', '99213', '0302')
  const scan = claim('claim', '93306', '0302')
  const linked = (...claims: Claim[]): unknown =>
    preview(claims, plan).adjudications.at(-1)?.replaces
  t.equal(linked(visit, claim('void', '99213', '0309')), undefined, 'another day')
  t.equal(linked(visit, claim('replacement', '99214', '0309')), undefined, 'another day')
  t.equal(linked(scan, claim('void', '99213', '0302')), undefined, 'another service')
  const voided = [visit, claim('void', '99213', '0302'), scan]
  t.equal(linked(...voided, claim('void', '99213', '0302')), undefined, 'voided before')
  t.equal(linked(...voided, claim('replacement', '99214', '0302')), undefined, 'either of two')
  t.equal(linked(visit, scan, claim('void', '93306', '0302')), 2)
  t.equal(linked(visit, scan, claim('replacement', '99213:25', '0302')), 1)
})

t.test('a correction takes the place of its original', async (t) => {
  const first = { ...bill(line('99213')), number: 'A' }
  const fix = (use: Claim['use'], replaces: string, number = 'A', day = '0302'): Claim => {
    return { ...bill(line('99214', 2000, day)), use, replaces, number }
  }
  const second = fix('replacement', 'A', 'B')
  t.equal(decide([first, second]), 'reversed, 130')
  t.equal(decide([second, first]), '130, reversed', 'the original arrives late')
  t.equal(decide([first, second, fix('replacement', 'A', 'C')]), 'reversed, reversed, 130')
  t.equal(decide([first, second, fix('void', 'B'), first]), 'reversed, reversed, reversed, 90')
  t.equal(decide([first, fix('replacement', 'PAYER-7')]), 'reversed, 130', 'by its own number')
  const later = { ...bill(line('99213', 2000, '0309')), number: 'A' }
  t.equal(decide([first, later, second]), 'reversed, 90, 130', 'one number for an account')
  const stranger = { ...first, memberId: 'X', patient: { ...first.patient, given: 'BO' } }
  for (const claims of [
    [first, fix('replacement', 'PAYER-7', 'A', '0401')],
    [first, later, fix('replacement', 'A', 'A', '0401')],
    [stranger, second],
  ])
    t.match(preview(claims, plan).warnings, [/replaces no single claim/])

  const text = uncited837('P', [line('99214')]).replace(':B:1', ':B:7')
  t.equal(read(text).claims[0]!.replaces, 'N-1')
  t.equal(read(text.replace('HI*ABK:J189', 'REF*F8*P7')).claims[0]!.replaces, 'P7')
  const stored = toFhirClaim(second, { created: PAYMENT.time })
  stored.related[0].claim = { reference: 'Claim/c1' }
  t.equal(read(stored).claims[0]!.replaces, 'c1')
})
