/** Reads the claims of an 837P or 837I transaction set. */
import { invalid, type Warn } from './errors.ts'
import type {
  Cents,
  Claim,
  ClaimLine,
  Days,
  Diagnosis,
  OtherPayers,
  Party,
  Patient,
} from './model.ts'
import { adjustmentsOf } from './read-835.ts'
import { SYSTEMS } from './systems.ts'
import {
  balance,
  checked,
  dayOf,
  limited,
  parseCharge,
  parseUnits,
  revenueCodeOf,
  serviceDays,
  sum,
  unique,
} from './values.ts'
import { all, find, forbid, loopsOf, one, type Loop, type Segment } from './x12.ts'

/** What the hierarchical levels above a claim say about it. */
type Context = Partial<Pick<Claim, 'provider' | 'currency' | 'payer' | 'memberId' | 'patient'>>

/** The segment of a service line: SV1 in an 837P, and SV2 in an 837I. */
export type ServiceSegment = 'SV1' | 'SV2'

/** What the lines of a claim take from it. */
interface Header extends Pick<Claim, 'diagnoses' | 'records'> {
  /** Only in an 837I. */
  readonly statement: Days | undefined
}

/** By CLM05-3. */
const FREQUENCIES = new Map<string, Claim['use']>([
  ['0', 'information'],
  ['7', 'replacement'],
  ['8', 'void'],
])

export function read837(set: Loop, service: ServiceSegment, warn: Warn): Claim[] {
  const [header, levels] = loopsOf(set, 'HL')
  forbid(header, 'CLM')
  const isReport = find(header, 'BHT')?.text(6) === 'RP'
  const contexts = new Map<string, Context>()
  const claims = levels.flatMap((level) => {
    const [hl] = level
    const [head, loops] = loopsOf(level, 'CLM')
    forbid(head, 'LX', 'SV1', 'SV2')
    const context = contextOf(head, contexts.get(hl.text(2)), warn)
    contexts.set(hl.text(1), context)
    return loops.map((loop) => claimOf(loop, context, { service, isReport }, warn))
  })
  if (claims.length === 0) throw invalid(set[0].place(), 'has no CLM segment')
  return claims
}

function contextOf(head: readonly Segment[], parent: Context | undefined, warn: Warn): Context {
  const hl = head[0]!
  const level = hl.text(3)
  if (level === '20')
    return {
      provider: partyOf(one(head, 'NM1', '85')),
      currency: find(head, 'CUR')?.text(2) ?? 'USD',
    }
  if (level !== '22' && level !== '23') throw invalid(hl.place(3), 'must be 20, 22 or 23')
  if (parent?.[level === '22' ? 'provider' : 'payer'] === undefined)
    throw invalid(hl.place(2), `must name an earlier HL of level ${level === '22' ? 20 : 22}`)
  const name = one(head, 'NM1', level === '22' ? 'IL' : 'QC')
  const born = find(head, 'DMG')
  const birthDate = dayOf(born?.text(2) ?? '') ?? ''
  if (born !== undefined && birthDate === '') warn(born.place(2), 'is not a valid date')
  const family = name.text(3)
  const given = name.text(4)
  const patient: Patient = { family, given, birthDate, reference: '', dependent: level === '23' }
  if (level === '23') return { ...parent, patient }
  if (name.text(9) === '') warn(name.place(9), 'gives no member id')
  return { ...parent, patient, memberId: name.text(9), payer: partyOf(one(head, 'NM1', 'PR')) }
}

const partyOf = (name: Segment): Party => ({
  id: name.text(9),
  name: `${name.text(4)} ${name.required(3)}`.trim(),
})

function claimOf(
  loop: Loop,
  context: Context,
  { service, isReport }: { readonly service: ServiceSegment; readonly isReport: boolean },
  warn: Warn,
): Claim {
  const [clm] = loop
  const { provider, currency = '', payer, memberId = '', patient } = context
  if (!provider || !payer || !patient) throw invalid(clm.place(), 'is outside a subscriber loop')
  const [head, services] = loopsOf(loop, 'LX')
  forbid(head, 'SV1', 'SV2', 'SVD')
  // From the first SBR on, the names and amounts are those of other payers.
  const [own, otherPayers] = loopsOf(head, 'SBR')
  const diagnoses = limited(diagnosesOf(own, warn), 'diagnoses', clm.place())
  const statement = service === 'SV2' ? daysOf(one(own, 'DTP', '434')) : undefined
  const header = { diagnoses, records: citations(own), statement }
  const lines = limited(services, 'lines', clm.place()).map((line, index) =>
    lineOf(line, index + 1, header, warn),
  )
  const total = parseCharge(clm.text(2), clm.place(2))
  balance(
    total,
    lines.map(({ charge }) => charge),
    clm.place(2),
    `the sum of ${service === 'SV1' ? 'SV102' : 'SV203'}`,
  )
  const isInformation = isReport || clm.text(19) === '08'
  const [facility = '', , frequency = ''] = clm.components(5, warn)
  const billType = /^\d\d\w$/.test(facility + frequency) ? `0${facility}${frequency}` : ''
  const use = isInformation ? 'information' : (FREQUENCIES.get(frequency) ?? 'claim')
  const replaces = find(own, 'REF', 'F8')?.text(2) || clm.required(1)
  const claim: Claim = {
    number: clm.required(1),
    use,
    ...((use === 'replacement' || use === 'void') && { replaces }),
    currency,
    provider,
    payer,
    memberId,
    patient,
    diagnoses,
    lines,
    total,
    paidByOthers: paidByOthersOf(clm, otherPayers.flat(), lines, warn),
    records: citations(loop),
    ...(statement && { institutional: { ...statement, billType } }),
  }
  return checked(claim, clm.place())
}

/** AMT*D is the sum of a payer's SVD02, less its adjustments of the whole claim. */
function paidByOthersOf(
  clm: Segment,
  otherPayers: readonly Segment[],
  lines: readonly ClaimLine[],
  warn: Warn,
): Cents {
  const amounts = all(otherPayers, 'AMT', 'D')
  const stated = sum(
    amounts.map((amt) => parseCharge(amt.text(2), amt.place(2))),
    clm.place(),
  )
  const ofLines = lines.map((line) => line.otherPayers?.paid ?? 0)
  const adjusted = adjustmentsOf(otherPayers).map(({ amount }) => -amount)
  const byLine = sum([...ofLines, ...adjusted], clm.place())
  const place = amounts[0]?.place(2) ?? clm.place()
  if (byLine > stated)
    warn(place, "gives less than the other payers' SVD segments, so their amounts count")
  if (stated > sum(ofLines, clm.place()) && lines.length > 1)
    warn(place, 'gives a payment that no SVD segment assigns to a line, so it is divided by charge')
  return Math.max(stated, byLine)
}

/** Each SVD starts one payer's decision on the line. */
function otherPayersOf(line: Loop): OtherPayers | undefined {
  const [, decisions] = loopsOf(line, 'SVD')
  if (decisions.length === 0) return undefined
  const place = line[0].place()
  const payments = decisions.map(([svd]) => parseCharge(svd.text(2), svd.place(2)))
  const writeOffs = adjustmentsOf(decisions.flat())
    .filter(({ group }) => group === 'CO')
    .map(({ amount }) => amount)
  return { paid: sum(payments, place), writtenOff: Math.max(0, sum(writeOffs, place)) }
}

const citations = (segments: readonly Segment[]): string[] =>
  unique(all(segments, 'PWK').map((pwk) => pwk.text(6))).filter(Boolean)

/** Other HI segments hold condition and anesthesia codes. */
function diagnosesOf(segments: readonly Segment[], warn: Warn): Diagnosis[] {
  return all(segments, 'HI').flatMap((hi) =>
    hi.elements.flatMap((_, index) => {
      const [qualifier = '', text = ''] = hi.components(index, warn)
      if (!/^A?B[KF]$/.test(qualifier)) return []
      if (text === '') throw invalid(hi.place(index), 'has no diagnosis code')
      const isIcd10 = qualifier.startsWith('A')
      const category = isIcd10 ? /^(...)(?=.)/ : /^(E...|[^E]..)(?=.)/
      const code = text.toUpperCase().replace('.', '').replace(category, '$1.')
      return [{ system: isIcd10 ? SYSTEMS.icd10 : SYSTEMS.icd9, code }]
    }),
  )
}

function daysOf(dtp: Segment): Days {
  const [, first = dtp.text(3), last = first] = /^(\d{8})-(\d{8})$/.exec(dtp.text(3)) ?? []
  return serviceDays(first, last, dtp.place(3))
}

function lineOf(loop: Loop, number: number, header: Header, warn: Warn): ClaimLine {
  const { statement } = header
  const service = statement
    ? institutionalService(loop, statement, warn)
    : professionalService(loop, header.diagnoses.length, warn)
  const records = citations(loop)
  const drug = all(loop, 'LIN')
    .find((lin) => lin.text(2) === 'N4')
    ?.text(3)
  const otherPayers = otherPayersOf(loop)
  return {
    number,
    ...service,
    records: records.length > 0 ? records : header.records,
    controlNumber: find(loop, 'REF', '6R')?.text(2) ?? '',
    ...(drug && { drug }),
    ...(otherPayers && { otherPayers }),
  }
}

type Service = Omit<ClaimLine, 'number' | 'records' | 'controlNumber'>

function procedureOf(
  service: Segment,
  index: number,
  warn: Warn,
): Pick<ClaimLine, 'system' | 'code' | 'modifiers'> {
  const [qualifier, code = '', ...rest] = service.components(index, warn)
  if (code === '') throw invalid(service.place(index), 'has no procedure code')
  const hcpcs = /^\d/.test(code) ? SYSTEMS.cpt : SYSTEMS.hcpcs
  const system = qualifier === 'HC' ? hcpcs : qualifier === 'HP' ? SYSTEMS.hipps : ''
  return { system, code, modifiers: rest.slice(0, 4).filter(Boolean) }
}

/** The charge is at `index`, and is followed by the unit of measure and the quantity. */
function amountsOf(
  service: Segment,
  index: number,
): Pick<ClaimLine, 'units' | 'charge' | 'inMinutes'> {
  return {
    units: parseUnits(service.text(index + 2) || '1', service.place(index + 2)),
    charge: parseCharge(service.text(index), service.place(index)),
    ...(service.text(index + 1).toUpperCase() === 'MJ' && { inMinutes: true }),
  }
}

function professionalService(loop: Loop, diagnosisCount: number, warn: Warn): Service {
  const service = one(loop, 'SV1')
  const pointers = unique(
    service
      .components(7, warn)
      .filter(Boolean)
      .map((text) => Number(text) - 1),
  )
  const diagnoses = pointers.filter((at) => Number.isInteger(at) && at >= 0 && at < diagnosisCount)
  if (diagnoses.length < pointers.length) warn(service.place(7), 'points to a missing diagnosis')
  return {
    ...procedureOf(service, 1, warn),
    ...daysOf(one(loop, 'DTP', '472')),
    ...amountsOf(service, 2),
    diagnoses,
  }
}

/** The lines of a stay often have neither a procedure code nor a date. */
function institutionalService(loop: Loop, statement: Days, warn: Warn): Service {
  const service = one(loop, 'SV2')
  const revenueCode = revenueCodeOf(service.text(1), service.place(1))
  const procedure =
    service.text(2) === ''
      ? { system: SYSTEMS.revenue, code: revenueCode, modifiers: [] }
      : procedureOf(service, 2, warn)
  const days = find(loop, 'DTP', '472') ? daysOf(one(loop, 'DTP', '472')) : statement
  if (days.date < statement.date || days.endDate > statement.endDate)
    warn(service.place(), 'is dated outside the statement period')
  if (Number(service.text(7)) > 0)
    warn(service.place(7), 'marks a charge as not covered, but the plan decides that')
  return { ...procedure, revenueCode, ...days, ...amountsOf(service, 3), diagnoses: [] }
}
