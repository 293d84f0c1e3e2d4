// The example claim and plan, and X12 files built from segments.
import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { readPlan } from '../../institution/claims/plan.ts'
import type { Claim, ClaimFile, Facts } from '../../interop/claims/model.ts'
import { readClaimFile } from '../../interop/claims/read.ts'

export const examplePath = (name: string): string =>
  fileURLToPath(new URL(`../../examples/claims/${name}`, import.meta.url))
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
  dependent: { ...VISIT, patient: { ...VISIT.patient, given: 'MIA', dependent: true } },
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
