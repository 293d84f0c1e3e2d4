// Goal: claim files are read with exact totals, or refused with the place of the fault.
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import * as fc from 'fast-check'
import t from 'tap'
import { CLAIM_FILE_ERRORS } from '../../../add-ons/claims/interop/errors.ts'
import { CLAIM_FILE_BYTES_MAX, readClaimFile } from '../../../add-ons/claims/interop/read.ts'
import { formatCents, parseCents } from '../../../add-ons/claims/interop/values.ts'
import { example, interchange, read, uncited837, VISIT } from '../../helpers/inputs/claim-files.ts'
import { CORPUS_ABSENT, corpusPath } from '../../helpers/corpus.ts'

const X12 = example('visit.837')
const FHIR = JSON.stringify(JSON.parse(example('visit.json')))
const line = (charge: string): string[] => [
  'LX*1',
  `SV1*HC:99213*${charge}*UN*1`,
  'DTP*472*D8*20260302',
]
const STAY = uncited837(
  'I',
  ['SV2*120**1500*DA*3', 'SV2*0636*HC:J3490*40*UN*2~DTP*472*D8*20260306~LIN**N4*00338004938'],
  '20260302-20260305',
)
const REMITTANCE = interchange('835', [
  [
    'BPR*I*14.5*C*CHK************20260310',
    'TRN*1*T1*1000000001',
    'N1*PR*PLAN',
    'N1*PE*CLINIC*XX*1234567893',
    'LX*1',
    'CLP*A*1*100*77*21*12*X',
    'CAS*CO*A2*2',
    'SVC*HC:99213*100*79',
    'CAS*PR*1*1**2*2**3*3**66*4*1*96*5**204*6',
    'CLP*B*22*-80*-60**12*Y',
    'SVC*HC:99214*-80*-60',
    'CAS*CO*45*-20',
    'PLB*1234567893*20261231*WO:B*3*L6*-.5',
  ],
])

t.test('an 837P gives its parties, lines and citations', async (t) => {
  t.strictSame(
    { ...VISIT, lines: VISIT.lines.slice(0, 1) },
    {
      number: 'VISIT-1001',
      use: 'claim',
      currency: 'USD',
      provider: { id: '1234567893', name: 'EXAMPLE CLINIC' },
      payer: { id: 'EXAMPLE01', name: 'EXAMPLE HEALTH PLAN' },
      memberId: 'EX1000001',
      patient: {
        family: 'SAMPLE',
        given: 'ALEX',
        birthDate: '1980-04-12',
        reference: '',
        dependent: false,
      },
      diagnoses: [{ system: 'http://hl7.org/fhir/sid/icd-10-cm', code: 'E11.9' }],
      lines: [
        {
          number: 1,
          system: 'http://www.ama-assn.org/go/cpt',
          code: '99213',
          modifiers: ['25'],
          date: '2026-03-02',
          endDate: '2026-03-02',
          units: 1,
          charge: 12500,
          diagnoses: [0],
          records: ['Encounter/visit-1'],
          controlNumber: '',
        },
      ],
      total: 17250,
      paidByOthers: 0,
      records: ['Encounter/visit-1'],
    },
  )
})

t.test('an 837I gives its statement, revenue codes and lines without a procedure', async (t) => {
  const { claims, warnings } = read(STAY)
  const statement = { date: '2026-03-02', endDate: '2026-03-05' }
  t.match(claims, [
    {
      total: 1540_00,
      institutional: { ...statement, billType: '0111' },
      lines: [
        { ...statement, code: '0120', revenueCode: '0120', units: 3, charge: 1500_00 },
        { date: '2026-03-06', code: 'J3490', revenueCode: '0636', drug: '00338004938' },
      ],
    },
  ])
  t.match(warnings, [/^SV2 .* outside the statement period/])
})

t.test('delimiters, line breaks and encodings do not matter', async (t) => {
  const flat = X12.replaceAll('\n', '')
  const forms = {
    flat,
    windows: `\ufeff${X12.replaceAll('\n', '\r\n')}\x1a`,
    'line feeds end segments': X12.replaceAll('~', ''),
    'CRLF ends segments': X12.replaceAll('~\n', '\r\n'),
    wrapped: flat.replaceAll(/.{80}/g, '$&\r\n'),
    'wrapped inside the delimiters': flat.replaceAll(/.{105}/g, '$&\n'),
    pipes: flat.replaceAll('*', '|').replaceAll(':', '}').replaceAll('~', ']'),
    controls: flat.replaceAll('*', '\x1d').replaceAll(':', '\x1f').replaceAll('~', '\x1c'),
    'trimmed ISA': X12.replaceAll(/ +\*/g, '*'),
    'no last terminator': flat.slice(0, -1),
  }
  for (const [name, text] of Object.entries(forms)) t.strictSame(read(text), read(X12), name)
  t.strictSame(readClaimFile(Buffer.from(`\ufeff${X12}`, 'utf16le')).claims, [VISIT])
  t.equal(
    readClaimFile(Buffer.from(X12.replace('ALEX', 'RENÉ'), 'latin1')).claims[0]!.patient.given,
    'RENÉ',
  )
  t.strictSame(read(`${X12}\ufeff${forms.pipes}`).claims, [VISIT, VISIT], 'joined files')
})

t.test('other payers and dependents do not leak into the next claim', async (t) => {
  const set = [
    'HL*1**20*1',
    'NM1*85*2*CLINIC*****XX*1',
    'HL*2*1*22*1',
    'SBR*S',
    'NM1*IL*1*DOE*JO****MI*M1',
    'NM1*PR*2*PLAN*****PI*P1',
    'CLM*A*10',
    'SBR*P',
    'CAS*PR*1*6',
    'AMT*D*4',
    'NM1*IL*1*OTHER*AL****MI*M2',
    'NM1*PR*2*OTHER*****PI*P2',
    'NM1*85*2',
    ...line('10'),
    'SVD*P2*4*HC:99212**1',
    'CAS*CO*45*6',
    'DTP*573*D8*20260401',
    'CLM*B*20***11:B:7',
    ...line('20'),
    'PWK*OZ*EL***AC*R2',
    'HL*3*2*23*0',
    'NM1*QC*1*DOE*KID',
    'CLM*C*30',
    ...line('30'),
    'HL*4*1*22*0',
    'NM1*IL*1*ROE*BO****MI*M3',
    'NM1*PR*2*PLAN*****PI*P1',
    'CLM*D*40',
    ...line('40'),
  ]
  const rows = [
    'A claim M1 P1 JO false 1000 400 ',
    'B replacement M1 P1 JO false 2000 0 R2',
    'C claim M1 P1 KID true 3000 0 ',
    'D claim M3 P1 BO false 4000 0 ',
  ]
  t.strictSame(
    read(interchange('837', [set, set], [set])).claims.map((c) =>
      [
        c.number,
        c.use,
        c.memberId,
        c.payer.id,
        c.patient.given,
        c.patient.dependent,
        c.total,
        c.paidByOthers,
        c.records,
      ].join(' '),
    ),
    [...rows, ...rows, ...rows],
  )
})

t.test('an 835 with six adjustments in a CAS, a reversal and a PLB', async (t) => {
  const { remittances, warnings } = read(REMITTANCE)
  t.strictSame(warnings, [])
  t.match(remittances[0], {
    total: 1450,
    date: '2026-03-10',
    providerAdjustments: [
      { code: 'WO', amount: 300 },
      { code: 'L6', amount: -50 },
    ],
    claims: [
      { paid: 7700, patientShare: 2100, adjustments: [{ amount: 200 }] },
      { status: 'reversed', paid: -6000 },
    ],
  })
  t.strictSame(
    remittances[0]!.claims[0]!.lines[0]!.adjustments.map(({ code }) => code),
    ['1', '2', '3', '66', '96', '204'],
  )
})

t.test('a FHIR Claim takes its member, patient and diagnosis from its Bundle', async (t) => {
  const claim = JSON.parse(FHIR)
  claim.insurance = [
    { focal: false, coverage: { identifier: { value: 'OTHER' } } },
    { focal: true, coverage: { reference: 'urn:uuid:c' } },
  ]
  claim.diagnosis = [{ sequence: 1, diagnosisReference: { reference: 'Condition/d' } }]
  claim.item[0] = {
    ...claim.item[0],
    net: undefined,
    quantity: { value: 2 },
    unitPrice: { value: 62.5 },
  }
  const entry = [
    { resource: claim },
    { fullUrl: 'urn:uuid:c', resource: { resourceType: 'Coverage', subscriberId: 'M1' } },
    { resource: { resourceType: 'Condition', id: 'd', code: { coding: [{ code: 'J20' }] } } },
    {
      resource: {
        resourceType: 'Patient',
        id: 'alex',
        name: [{ family: 'Roe', given: ['Bo', 'C'] }],
      },
    },
  ]
  t.match(read({ resourceType: 'Bundle', entry }).claims, [
    {
      memberId: 'M1',
      total: 17250,
      patient: { given: 'Bo' },
      diagnoses: [{ code: 'J20' }],
      lines: [{ charge: 12500, units: 2 }],
    },
  ])
  t.equal(read(`${FHIR}\n${FHIR}\n`).claims.length, 2, 'NDJSON')
})

t.test('a refusal names its place, and no personal data', async (t) => {
  const cases: [string, string, string, string, RegExp][] = [
    [X12, '*172.5*', '*172.51*', 'UNBALANCED', /^CLM02 \(segment 20\) is 172.51, .* 172.50/],
    [X12, '*35.5*', '*35.501*', 'AMOUNT', /^SV102 \(segment 27\) has more than 2/],
    [X12, '*35.5*', '*-35.5*', 'AMOUNT', /negative/],
    [X12, '*35.5*', '*35,5*', 'AMOUNT', /not a number/],
    [X12, '*35.5*', '*99999999999999999*', 'AMOUNT', /too large/],
    [X12, '*35.5*', '*9999999999999.99*', 'AMOUNT', /^CLM02.*too large/],
    [X12, '*UN*1*', '*UN*0*', 'AMOUNT', /^SV104/],
    [X12, 'D8*20260302', 'D8*20260230', 'INVALID', /^DTP03 \(segment 25\)/],
    [X12, 'LX*2', 'NTE*2', 'INVALID', /^SV1 \(segment 27\) appears twice/],
    [X12, 'HL*2*1*', 'HL*2*9*', 'INVALID', /^HL02/],
    [X12, 'SAMPLE*', '~SAMPLE*', 'INVALID', /segment 16/],
    [X12, 'SE*30', 'SE*29', 'ENVELOPE', /^SE01 \(segment 32\) must be 30/],
    [X12, 'SE*30*0001', 'SE*30*0002', 'ENVELOPE', /^SE02/],
    [X12, 'GE*1*1', 'GE*2*1', 'ENVELOPE', /^GE01/],
    [X12, 'GE*1*1~', '', 'ENVELOPE', /^IEA .* ST or GE/],
    [X12, 'IEA*1*000000001', 'IEA*1*2', 'ENVELOPE', /^IEA02/],
    [X12, 'IEA*1*000000001~', '', 'ENVELOPE', /cut off/],
    [X12, '0001*005010X222A1', '0001*005010X224A2', 'UNSUPPORTED', /837D, which is not supported/],
    [X12, '0001*005010X222A1', '0001*005010X223A2', 'INVALID', /lacks its DTP\*434/],
    [STAY, 'SV2*120', 'SV2*ROOM', 'INVALID', /^SV201 .* revenue code/],
    [STAY, '*1500*DA', '*1501*DA', 'UNBALANCED', /the sum of SV203/],
    [STAY, '-20260305', '-20260301', 'INVALID', /ends before it starts/],
    [X12, 'ST*837', 'ST*270', 'UNSUPPORTED', /270, which is not supported/],
    [REMITTANCE, '*14.5*', '*17*', 'UNBALANCED', /^BPR02/],
    [REMITTANCE, 'A2*2', 'A2*3', 'UNBALANCED', /^CLP04/],
    [REMITTANCE, '*100*79', '*100*78', 'UNBALANCED', /^SVC03/],
    [FHIR, '172.5', '172', 'UNBALANCED', /^Claim.total/],
    [FHIR, '35.5', '35.500000000000000001', 'AMOUNT', /^Claim.item\[1\].net.value/],
    [FHIR, '"USD"', '"EUR"', 'INVALID', /currency codes differ/],
    [FHIR, '2026-03-02', '03/02/2026', 'INVALID', /^Claim.item\[0\].servicedDate/],
    [FHIR, '"Sample', 'Sample', 'INVALID', /JSON/],
    [FHIR, '"Claim"', '"Patient"', 'INVALID', /no claim/],
  ]
  for (const [file, from, to, code, message] of cases) {
    const error = t.throws(
      () => read(file.replace(from, to)),
      { code: `CLAIM_FILE_${code}`, message },
      to,
    )
    t.notMatch(`${error} ${JSON.stringify(error)}`, /sample|alex|EX1000001/i)
  }
  t.throws(() => readClaimFile(new Uint8Array(CLAIM_FILE_BYTES_MAX + 1)), {
    code: 'CLAIM_FILE_TOO_LARGE',
  })
})

t.test('amounts survive text, and damaged files fail only with a typed error', async () => {
  const cents = fc.integer({ min: 1 - 1e15, max: 1e15 - 1 })
  await fc.assert(
    fc.property(cents, (each) => parseCents(formatCents(each), { field: '' }) === each),
    { seed: 1 },
  )
  const noise = fc.constantFrom('', '*', '~', ':', '-', '9', '"', 'null', '[]', '~HL*', '~CLM*')
  const damage = fc.property(
    fc.constantFrom(X12, FHIR, REMITTANCE),
    fc.nat(),
    fc.nat(12),
    noise,
    (file, at, length, text) => {
      const start = at % file.length
      try {
        const { claims } = read(file.slice(0, start) + text + file.slice(start + length))
        return claims.every(
          ({ lines, total }) => lines.reduce((all, { charge }) => all + charge, 0) === total,
        )
      } catch (error) {
        return (error as { code: string }).code in CLAIM_FILE_ERRORS
      }
    },
  )
  await fc.assert(damage, { seed: 1, numRuns: 2000 })
})

const corpus = corpusPath('x12')
t.test('the X12 corpus', { skip: corpus === undefined && CORPUS_ABSENT }, async (t) => {
  const names = readdirSync(corpus!, { recursive: true, encoding: 'utf8' }).filter((name) =>
    /\.\d{3}i?$/.test(name),
  )
  t.ok(names.length >= 22)
  for (const name of names) {
    const text = readFileSync(join(corpus!, name), 'utf8')
    if (!/\.83[57]i?$/.test(name)) {
      t.throws(() => read(text), { code: 'CLAIM_FILE_UNSUPPORTED' }, name)
      continue
    }
    const { claims, remittances, warnings } = read(text)
    const stated = [...text.matchAll(/(?:CLM|BPR)\*[^*]*\*([\d.]+)/g)].map(([, total]) =>
      Math.round(Number(total) * 100),
    )
    t.strictSame(
      [...claims, ...remittances].map(({ total }) => total),
      stated,
      name,
    )
    if (name.endsWith('managed-care.835'))
      t.strictSame(warnings, ['BPR16 (segment 4) is not a valid date'])
  }
})
