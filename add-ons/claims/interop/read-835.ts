/** Reads an 835 transaction set, and balances its lines, its claims and its payment. */
import type { Warn } from './errors.ts'
import type { Adjustment, Party, Remittance, RemittedClaim, RemittedLine } from './model.ts'
import { balance, dayOf, sum } from './values.ts'
import { all, find, forbid, loopsOf, one, type Loop, type Segment } from './x12.ts'

/** By CLP02. */
const STATUSES = new Map<string, RemittedClaim['status']>([
  ['4', 'denied'],
  ['5', 'pending'],
  ['22', 'reversed'],
])

export function read835(set: Loop, warn: Warn): Remittance {
  const [header, loops] = loopsOf(set, 'CLP')
  forbid(header, 'SVC', 'CAS')
  const bpr = one(header, 'BPR')
  const claims = loops.map((loop) => claimOf(loop, warn))
  const providerAdjustments = all(set, 'PLB').flatMap((plb) =>
    repeats(plb, 3, 2).map((at) => ({
      code: plb.components(at, warn)[0]!,
      amount: plb.cents(at + 1),
    })),
  )
  const total = bpr.cents(2)
  const parts = [
    ...claims.map(({ paid }) => paid),
    ...providerAdjustments.map(({ amount }) => -amount),
  ]
  balance(total, parts, bpr.place(2), 'the sum of CLP04 less PLB')
  const date = dayOf(bpr.text(16)) ?? ''
  if (date === '') warn(bpr.place(16), 'is not a valid date')
  const payer = partyOf(one(header, 'N1', 'PR'))
  const trace = find(header, 'TRN')
  return {
    payer: {
      ...payer,
      id: payer.id || (find(header, 'REF', '2U')?.text(2) ?? trace?.text(3) ?? ''),
    },
    payee: partyOf(one(header, 'N1', 'PE')),
    traceNumber: trace?.text(2) ?? '',
    date,
    total,
    claims,
    providerAdjustments,
  }
}

const partyOf = (name: Segment): Party => ({ id: name.text(4), name: name.text(2) })

/** Where each filled group of a code and an amount starts. */
const repeats = (segment: Segment, first: number, size: number): number[] =>
  [...segment.elements.keys()].filter(
    (at) =>
      at >= first && (at - first) % size === 0 && segment.text(at) + segment.text(at + 1) !== '',
  )

export const adjustmentsOf = (segments: readonly Segment[]): Adjustment[] =>
  all(segments, 'CAS').flatMap((cas) =>
    repeats(cas, 2, 3).map((at) => ({
      group: cas.required(1),
      code: cas.required(at),
      amount: cas.cents(at + 1),
    })),
  )

const less = (charge: number, adjustments: readonly Adjustment[]): number[] => [
  charge,
  ...adjustments.map(({ amount }) => -amount),
]

function claimOf(loop: Loop, warn: Warn): RemittedClaim {
  const [clp] = loop
  const [head, services] = loopsOf(loop, 'SVC')
  const lines = services.map((service) => lineOf(service, warn))
  const charge = clp.cents(3)
  const paid = clp.cents(4)
  const adjustments = adjustmentsOf(loop)
  balance(paid, less(charge, adjustments), clp.place(4), 'CLP03 less the CAS amounts')
  if (
    lines.length > 0 &&
    sum(
      lines.map((line) => line.charge),
      clp.place(3),
    ) !== charge
  )
    warn(clp.place(3), 'differs from the sum of SVC02')
  const owed = adjustments.filter(({ group }) => group === 'PR').map(({ amount }) => amount)
  return {
    number: clp.required(1),
    status: STATUSES.get(clp.required(2)) ?? 'processed',
    charge,
    paid,
    patientShare: clp.text(5) === '' ? sum(owed, clp.place(5)) : clp.cents(5),
    adjustments: adjustmentsOf(head),
    lines,
  }
}

function lineOf(loop: Loop, warn: Warn): Required<RemittedLine> {
  const [svc] = loop
  // Some writers end the qualifier with the element separator, which moves the amounts by one.
  const shift = /^[A-Z][A-Z0-9]$/.test(svc.text(1)) ? 1 : 0
  if (shift === 1) warn(svc.place(1), 'is split in two, so the amounts are read one element later')
  const code = shift === 1 ? svc.text(2) : svc.components(1, warn).slice(0, 2).at(-1)!
  const charge = svc.cents(2 + shift)
  const paid = svc.cents(3 + shift)
  const adjustments = adjustmentsOf(loop)
  balance(paid, less(charge, adjustments), svc.place(3 + shift), 'the charge less the CAS amounts')
  return { code, charge, paid, adjustments }
}
