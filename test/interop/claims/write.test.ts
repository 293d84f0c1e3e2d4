// Goal: what the writers produce is valid, and reads back as the same claim or payment.
import t from 'tap'
import { adjudicate } from '../../../add-ons/claims/interop/adjudicate.ts'
import { write835 } from '../../../add-ons/claims/interop/write-835.ts'
import { toFhirClaim, writeClaimResponse } from '../../../add-ons/claims/interop/write-fhir.ts'
import { loadValidator } from '../../../interop/validation/validate.ts'
import {
  CORRECTED_PAYMENTS,
  FACTS,
  PAYMENT,
  PLAN,
  read,
  VISIT,
  WRITER_CASES,
} from '../../helpers/inputs/claim-files.ts'

const validator = await loadValidator()
const errorsOf = (resource: unknown): unknown[] =>
  validator.validate(resource).filter(({ severity }) => severity === 'error')

for (const [name, claim] of Object.entries(WRITER_CASES)) {
  t.test(name, async (t) => {
    const stored = toFhirClaim(claim, { created: PAYMENT.time })
    t.strictSame(errorsOf(stored), [])
    if (name !== 'hostile')
      t.strictSame(read(stored).claims, [
        { ...claim, patient: { ...claim.patient, birthDate: '' } },
      ])

    const result = adjudicate(claim, PLAN, FACTS)
    const response = writeClaimResponse(claim, result, PLAN.payer, PAYMENT)
    t.strictSame(errorsOf(response), [])
    for (const written of [response, write835(claim, result, PLAN.payer, PAYMENT)]) {
      const { remittances, warnings } = read(written)
      t.strictSame(warnings, [])
      const { charge, paid, patientShare } = result
      t.match(remittances, [{ total: paid, claims: [{ charge, paid, patientShare }] }])
      const [{ lines, status }] = remittances[0]!.claims
      t.strictSame(
        lines.map((line) => line.adjustments),
        result.lines.map((line) => line.adjustments),
      )
      t.equal(status === 'denied', result.outcome === 'denied')
    }
  })
}

t.test("a hospital's 835 returns its revenue codes, type of bill and statement", async (t) => {
  const claim = WRITER_CASES['stay']!
  const text = write835(claim, adjudicate(claim, PLAN, FACTS), PLAN.payer, PAYMENT)
  for (const part of [
    '*A1B2C3*11*1~',
    'DTM*232*20260302~\nDTM*233*20260304~',
    'SVC*NU:0120*125*0**2~',
    'SVC*HC:99213:25*125*63*0510*1~',
  ])
    t.match(text, part)
})

t.test('a remittance reverses what a correction takes back, and balances', async (t) => {
  const adjudication = adjudicate(VISIT, PLAN, FACTS)
  const summaries = Object.values(CORRECTED_PAYMENTS).map((payment) => {
    const [remittance] = read(write835(VISIT, adjudication, PLAN.payer, payment)).remittances
    const { total, claims, providerAdjustments } = remittance!
    const withheld = providerAdjustments.map(({ code, amount }) => `${code} ${amount}`)
    return [total, ...claims.map(({ status, paid }) => `${status} ${paid}`), ...withheld].join(', ')
  })
  t.strictSame(summaries, [
    '1215, reversed -6300, processed 7515',
    '7000, processed 7515, WO 515',
    '0, reversed -7515, WO -7515',
  ])
  const response = writeClaimResponse(
    VISIT,
    adjudication,
    PLAN.payer,
    CORRECTED_PAYMENTS['offset']!,
  )
  t.strictSame(errorsOf(response), [])
  t.match(read(response), { warnings: { length: 0 }, remittances: [{ total: 7000 }] })
})

t.test('a stored claim keeps its use', async (t) => {
  for (const use of ['replacement', 'void', 'information'] as const)
    t.equal(read(toFhirClaim({ ...VISIT, use }, { created: PAYMENT.time })).claims[0]!.use, use)
})

t.test('a ClaimResponse whose amounts do not add up is refused', async (t) => {
  const text = JSON.stringify(
    writeClaimResponse(VISIT, adjudicate(VISIT, PLAN, FACTS), PLAN.payer, PAYMENT),
  )
  const code = 'CLAIM_FILE_UNBALANCED'
  t.throws(() => read(text.replace('75.15', '75.16')), { code, message: /^ClaimResponse.total/ })
  t.throws(() => read(text.replace('12.15', '12.16')), {
    code,
    message: /^ClaimResponse.item\[1\]/,
  })
})
