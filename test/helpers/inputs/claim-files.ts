// The example claim and plan, and X12 files built from segments.
import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { readPlan } from '../../../add-ons/claims/institution/plan.ts'
import { adjudicate } from '../../../add-ons/claims/interop/adjudicate.ts'
import type { Claim, ClaimFile, Facts, Payment } from '../../../add-ons/claims/interop/model.ts'
import { readClaimFile } from '../../../add-ons/claims/interop/read.ts'
import { SYSTEMS } from '../../../add-ons/claims/interop/systems.ts'

export const examplePath = (name: string): string =>
  fileURLToPath(new URL(`../../../examples/claims/${name}`, import.meta.url))
export const example = (name: string): string => readFileSync(examplePath(name), 'utf8')

export const read = (input: string | object): ClaimFile =>
  readClaimFile(Buffer.from(typeof input === 'string' ? input : JSON.stringify(input)))

export const PLAN = readPlan(example('plan.yaml'))
export const VISIT: Claim = read(example('visit.837')).claims[0]!
export const FACTS: Facts = {
  records: [{ reference: 'Encounter/visit-1', date: '2026-03-02' }],
  paidLines: [],
}
export const PAYMENT = { id: 'A1B2C3', time: '2026-03-10T09:30:00Z' }

/** The example claim with other lines, each based on its first. */
export function withLines(...changes: Partial<Claim['lines'][number]>[]): Claim {
  const lines = changes.map((change, index) => ({
    ...VISIT.lines[0]!,
    number: index + 1,
    ...change,
  }))
  return { ...VISIT, lines, total: lines.reduce((all, { charge }) => all + charge, 0) }
}

const original = withLines({})

/** Payments for `VISIT` that a correction or an overpayment has changed. */
export const CORRECTED_PAYMENTS: Record<string, Payment> = {
  difference: {
    ...PAYMENT,
    amount: 12_15,
    reverses: { id: 'D4E5', claim: original, adjudication: adjudicate(original, PLAN, FACTS) },
  },
  offset: { ...PAYMENT, amount: 70_00 },
  voided: { ...PAYMENT, amount: 0, isReversal: true },
}

const BREAKOUT = 'É*~:^\n"\u0000李~SE*1*0001~'.repeat(9)

/** Paid, partly paid and denied claims, and some that strain a writer. */
export const WRITER_CASES: Record<string, Claim> = {
  paid: withLines({}),
  partial: VISIT,
  denied: { ...VISIT, memberId: 'NOBODY' },
  free: withLines({ charge: 0 }),
  secondary: {
    ...withLines({ units: 2.5, endDate: '2026-03-04', controlNumber: 'L1' }),
    paidByOthers: 1000,
  },
  'secondary by line': {
    ...withLines(
      { otherPayers: { paid: 0, writtenOff: 3500 } },
      { code: '15780', otherPayers: { paid: 3000, writtenOff: 1000 } },
    ),
    paidByOthers: 3000,
  },
  replacement: { ...VISIT, use: 'replacement', replaces: 'A1B2' },
  dependent: { ...VISIT, patient: { ...VISIT.patient, given: 'MIA', dependent: true } },
  stay: {
    ...withLines(
      {
        code: '0120',
        system: SYSTEMS.revenue,
        revenueCode: '0120',
        modifiers: [],
        units: 2,
        endDate: '2026-03-04',
      },
      { revenueCode: '0510' },
    ),
    institutional: { date: '2026-03-02', endDate: '2026-03-04', billType: '0111' },
    timeZone: 'America/Chicago',
  },
  minutes: withLines({ units: 61, inMinutes: true }),
  pharmacy: { ...withLines({ drug: '00338004938' }), prescription: 'MedicationRequest/1' },
  hostile: {
    ...withLines({
      code: BREAKOUT,
      system: '',
      modifiers: [BREAKOUT, '~*'],
      controlNumber: BREAKOUT,
    }),
    number: BREAKOUT,
    memberId: BREAKOUT,
    provider: { id: BREAKOUT, name: BREAKOUT },
    patient: { ...VISIT.patient, family: '李', given: BREAKOUT },
  },
}

/** One interchange. Each set is its segments between ST and SE. */
export function interchange(type: '837' | '835', ...groups: string[][][]): string {
  const version = type === '837' ? '005010X222A1' : '005010X221A1'
  const segments = groups.flatMap((sets, group) => [
    `GS*HC*AA*BB*20260303*0900*${group + 1}*X*${version}`,
    ...sets.flatMap((set, at) => [`ST*${type}*000${at}`, ...set, `SE*${set.length + 2}*000${at}`]),
    `GE*${sets.length}*${group + 1}`,
  ])
  const isa = example('visit.837').split('~')[0]
  return [isa, ...segments, `IEA*${groups.length}*000000001`, ''].join('~')
}

/**
 * An 837P or 837I for Nia Okafor that cites no record. Each service is its segments after the LX,
 * and has a charge in whole dollars.
 */
export function uncited837(kind: 'P' | 'I', services: string[], statement = ''): string {
  const chargeOf = (service: string): number => Number(service.split('*')[kind === 'P' ? 2 : 3])
  const total = services.reduce((all, service) => all + chargeOf(service), 0)
  const set = [
    'HL*1**20*1',
    'NM1*85*2*CLINIC*****XX*1234567893',
    'HL*2*1*22*0',
    'NM1*IL*1*OKAFOR*NIA****MI*EX1000001',
    'DMG*D8*19710412*F',
    'NM1*PR*2*PLAN*****PI*P1',
    `CLM*N-1*${total}***11:${kind === 'P' ? 'B' : 'A'}:1`,
    ...(kind === 'I' ? [`DTP*434*RD8*${statement}`] : []),
    'HI*ABK:J189',
    ...services.flatMap((service, at) => [`LX*${at + 1}`, ...service.split('~')]),
  ]
  const text = interchange('837', [set])
  return kind === 'P' ? text : text.replace('X222A1', 'X223A2')
}

export const encounter = (id: string, start: string, end?: string, more: object = {}) => ({
  resourceType: 'Encounter',
  id,
  status: 'finished',
  class: { code: 'AMB' },
  period: { start, end },
  ...more,
})
