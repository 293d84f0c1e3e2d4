// X12 for the fuzzer: our samples, how to mutate them, and what must hold for a claim that is read.
import assert from 'node:assert/strict'
import { adjudicate } from '../../../add-ons/claims/interop/adjudicate.ts'
import { readClaimFile } from '../../../add-ons/claims/interop/read.ts'
import { write835 } from '../../../add-ons/claims/interop/write-835.ts'
import { toFhirClaim } from '../../../add-ons/claims/interop/write-fhir.ts'
import {
  example,
  FACTS,
  PAYMENT,
  PLAN,
  read,
  uncited837,
  VISIT,
} from '../../helpers/inputs/claim-files.ts'

export const X12 = {
  samples: [
    example('visit.837'),
    uncited837('P', [
      'SV1*HC:99213:25*375*UN*3~DTP*472*RD8*20260302-20260304',
      'SV1*HC:83036*90*MJ*61~DTP*472*D8*20260302~LIN**N4*0338-0049-38',
    ]),
    uncited837(
      'I',
      ['SV2*0120**1500*DA*3', 'SV2*0510*HC:99213*125*UN*1~DTP*472*D8*20260303'],
      '20260302-20260305',
    ),
    write835(VISIT, adjudicate(VISIT, PLAN, FACTS), PLAN.payer, PAYMENT),
  ],
  corpus: ['x12', '**/*.83*'],
  unit: /~[^~]+/,
  value: /(?<=[*:])[^*:~]*/,
  tokens:
    '* : ~ ^ > MJ DA RD8 0120 .001 999999999999 00000101-99991231 ~HL*9*1*22 ~CLM*A*0 ~LX*1 ~SBR ~ISA*'.split(
      ' ',
    ),
  levels: [
    ['~ST*837*1', '~SE*2*1'],
    ['~GS*HC*A*B*1*1*1*X*005010X223A2', '~GE*0*1'],
  ],
}

/** Few mutations leave the count of segments right, so each input is also read with that corrected. */
function recounted(text: string): string {
  let count = 0
  const segments = text.split('~').map((segment) => {
    const tag = segment.trim().slice(0, 3)
    count = tag === 'ST*' ? 1 : count + (tag === '' ? 0 : 1)
    return tag === 'SE*' ? segment.replace(/\*[^*]*/, `*${count}`) : segment
  })
  return segments.join('~')
}

function check(bytes: Uint8Array): void {
  for (const claim of readClaimFile(bytes).claims) {
    const [stored] = read(toFhirClaim(claim, { created: PAYMENT.time })).claims
    assert.equal(stored.total, claim.total)
    const lines = claim.lines.map((line) => ({ ...line, records: ['any'] }))
    const facts = { records: [{ reference: 'any' }], paidLines: [] }
    const decision = adjudicate({ ...claim, lines }, PLAN, facts)
    // The reader of an 835 balances each line.
    const remittance = write835(claim, decision, PLAN.payer, PAYMENT)
    assert.doesNotThrow(() => assert.equal(read(remittance).remittances[0].total, decision.paid))
  }
}

export async function x12(bytes: Buffer): Promise<void> {
  try {
    check(bytes)
  } catch (error) {
    if (error.code !== 'CLAIM_FILE_ENVELOPE') throw error
    check(Buffer.from(recounted(bytes.toString('latin1')), 'latin1'))
  }
}
