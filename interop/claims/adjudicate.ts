/** Decides each line of a claim by a plan. The same input always gives the same decision. */
import { utf8Bytes } from '../../primitives/bytes.ts'
import { refusal } from './errors.ts'
import type { Adjudication, Cents, Claim, ClaimLine, Denial, Facts, LineDecision } from './model.ts'
import { comparable, type Fee, type Plan } from './plan.ts'
import { share, thousandthsOf, unique } from './values.ts'

/** Each verdict that pays nothing: its denial, adjustment group, CARC and reason. */
const DENIALS = {
  duplicate: ['duplicate', 'OA', '18', 'This service was already billed.'],
  stranger: ['not-a-member', 'PR', '31', 'The plan does not list this person.'],
  dead: ['after-death', 'CO', '13', 'The service is dated after the patient died.'],
  early: ['outside-coverage', 'PR', '26', 'The service was before the coverage began.'],
  late: ['outside-coverage', 'PR', '27', 'The service was after the coverage ended.'],
  unrecorded: ['no-service-record', 'CO', 'B12', 'No record shows a service on this day.'],
  uncovered: ['not-covered', 'PR', '204', 'The plan does not cover this service.'],
  diagnosis: ['diagnosis', 'CO', '11', 'The plan covers this service only for other conditions.'],
  bundled: ['bundled', 'CO', '97', 'This is part of another service on the same day.'],
} as const satisfies Record<string, readonly [Denial, string, string, string]>
type Verdict = keyof typeof DENIALS

/** Modifiers that make a service another one: a side, a body part, a component or a repeat. */
const DISTINCT = /^(?:LT|RT|E[1-4]|[FT][1-9A]|26|TC|59|X[EPSU]|76|77|91)$/

function keyOf(
  { memberId, patient }: Claim,
  line: Pick<ClaimLine, 'code' | 'date' | 'modifiers'>,
): string {
  const modifiers = unique(line.modifiers.map(comparable)).filter((each) => DISTINCT.test(each))
  return [
    comparable(memberId || patient.reference),
    patient.dependent ? comparable(patient.given) : '',
    line.date,
    comparable(line.code),
    ...modifiers.sort(),
  ].join('|')
}

const withoutModifiers = (key: string): string => key.split('|', 4).join('|')

/**
 * A key for the service of each line or, with `adjudication`, of each accepted line. Keys hold
 * personal data. They leave out the provider, whose id is spelled differently in each format.
 */
export function lineKeys(claim: Claim, adjudication?: Adjudication): string[] {
  const lines = claim.lines.filter((_, index) => adjudication?.lines[index]?.denial === undefined)
  return lines.map((line) => keyOf(claim, line))
}

/**
 * The same for the same services, whatever the claim's number, format, order or prices. These are
 * personal data, not a hash: only a keyed hash of them may be published.
 */
export const claimFingerprint = (claim: Claim): Uint8Array =>
  utf8Bytes(unique(lineKeys(claim)).sort().join('\n'))

/** A FHIR date may lack its day or month. It then stands for the whole month or year. */
const isAfter = (day: string, limit: string | undefined): boolean =>
  !!limit && day.slice(0, limit.length) > limit.slice(0, 10)
const isBefore = (day: string, limit: string | undefined): boolean =>
  !!limit && day < limit.slice(0, 10)

function coverageFault(
  claim: Claim,
  { date, endDate }: ClaimLine,
  plan: Plan,
): Verdict | undefined {
  const { dependent, given } = claim.patient
  const periods = (plan.members.get(comparable(claim.memberId)) ?? []).filter(
    ({ dependents }) => !dependent || dependents.includes(comparable(given)),
  )
  if (periods.length === 0) return 'stranger'
  if (periods.some(({ start, end }) => date >= start && !isAfter(endDate, end))) return undefined
  return periods.every(({ start }) => date < start) ? 'early' : 'late'
}

/** The first rule that a line breaks by itself. */
function faultOf(claim: Claim, line: ClaimLine, plan: Plan, facts: Facts): Verdict | undefined {
  if (isAfter(line.endDate, facts.deathDate)) return 'dead'
  const fault = coverageFault(claim, line, plan)
  if (fault !== undefined) return fault
  const isRecorded = facts.records.some(
    ({ reference, date, endDate = date }) =>
      line.records.includes(reference) &&
      !isBefore(line.date, date) &&
      !isAfter(line.date, endDate),
  )
  if (!isRecorded) return 'unrecorded'
  const fee = plan.fees.get(comparable(line.code))
  if (fee?.covered !== true) return 'uncovered'
  const codes = claim.diagnoses
    .filter((_, index) => line.diagnoses.length === 0 || line.diagnoses.includes(index))
    .map(({ code }) => comparable(code))
  const isIndicated = fee.diagnoses.some((prefix) => codes.some((code) => code.startsWith(prefix)))
  return fee.diagnoses.length === 0 || isIndicated ? undefined : 'diagnosis'
}

function verdictsOf(claim: Claim, plan: Plan, facts: Facts): (Verdict | undefined)[] {
  const earlier = new Set(facts.paidLines)
  const accepted = new Set(facts.paidLines.map(withoutModifiers))
  const seen = new Set<string>()
  const faults = claim.lines.map((line) => {
    const key = keyOf(claim, line)
    // Within a claim, lines of one code with other amounts are other items, such as two drugs.
    const item = `${key} ${line.units} ${line.charge}`
    const fault =
      earlier.has(key) || seen.has(item) ? 'duplicate' : faultOf(claim, line, plan, facts)
    if (fault === undefined) {
      seen.add(item)
      accepted.add(withoutModifiers(key))
    }
    return fault
  })
  return claim.lines.map(({ code, date }, index) => {
    const wholes = plan.fees.get(comparable(code))?.bundledInto ?? []
    const isPart = wholes.some((whole) =>
      accepted.has(keyOf(claim, { code: whole, date, modifiers: [] })),
    )
    return faults[index] ?? (isPart ? 'bundled' : undefined)
  })
}

/** What the earlier lines of a claim have used up. */
interface Used {
  /** Thousandths, by day and code. */
  readonly units: Map<string, bigint>
  /** By day. */
  readonly copays: Map<string, Cents>
  paidByOthers: Cents
}

const least = (a: bigint, b: bigint): bigint => (a < b ? a : b)

function price(claim: Claim, line: ClaimLine, fee: Fee, used: Used): LineDecision {
  const { number, charge, date } = line
  const service = `${date} ${comparable(line.code)}`
  const [billed, before] = [thousandthsOf(line.units), used.units.get(service) ?? 0n]
  const units =
    fee.maxUnits === undefined ? billed : least(billed, thousandthsOf(fee.maxUnits) - before)
  used.units.set(service, before + units)
  const eligible = Number(share(charge, units, billed))
  const allowed = Number(least(BigInt(eligible), share(fee.allowed, units, 1000n)))

  const copaid = used.copays.get(date) ?? 0
  const copay = Math.min(allowed, Math.max(0, fee.copay - copaid))
  used.copays.set(date, copaid + copay)
  const coinsurance = Number(share(allowed - copay, BigInt(fee.coinsurance), 100_00n))

  // Other payers' money counts against the plan's part first, and then against the patient's.
  const others = Math.min(allowed, claim.paidByOthers - used.paidByOthers)
  used.paidByOthers += others
  const patientShare = Math.min(copay + coinsurance, allowed - others)
  const adjustments = [
    { group: 'CO', code: '151', amount: charge - eligible },
    { group: 'CO', code: '45', amount: eligible - allowed },
    { group: 'OA', code: '23', amount: others },
    { group: 'PR', code: '3', amount: Math.min(copay, patientShare) },
    { group: 'PR', code: '2', amount: Math.max(0, patientShare - copay) },
  ].filter(({ amount }) => amount > 0)
  const reason = [
    allowed < eligible ? "Covered up to the plan's price." : 'Covered.',
    units < billed && 'More units were billed than the plan allows.',
    others > 0 && 'Another plan has paid toward it.',
    patientShare > 0 && 'The patient pays a share.',
  ]
    .filter(Boolean)
    .join(' ')
  const paid = allowed - others - patientShare
  return { number, charge, allowed, paid, patientShare, adjustments, reason }
}

function deny({ number, charge }: ClaimLine, verdict: Verdict): LineDecision {
  const [denial, group, code, reason] = DENIALS[verdict]
  const patientShare = group === 'PR' ? charge : 0
  const adjustments = [{ group, code, amount: charge }]
  return { number, charge, allowed: 0, paid: 0, patientShare, adjustments, denial, reason }
}

/** Throws `CLAIM_NOT_PAYABLE`. A replacement is paid only for services that were not paid before. */
export function adjudicate(claim: Claim, plan: Plan, facts: Facts): Adjudication {
  const refuse = (rule: string): Error => refusal('CLAIM_NOT_PAYABLE', { field: 'the claim' }, rule)
  if (claim.use === 'void' || claim.use === 'information') throw refuse('asks for no payment')
  if (claim.currency !== plan.currency)
    throw refuse(`is not in ${plan.currency}, the plan's currency`)
  const used: Used = { units: new Map(), copays: new Map(), paidByOthers: 0 }
  const lines = verdictsOf(claim, plan, facts).map((verdict, index) => {
    const line = claim.lines[index]!
    return verdict
      ? deny(line, verdict)
      : price(claim, line, plan.fees.get(comparable(line.code))!, used)
  })
  const total = (key: 'charge' | 'allowed' | 'paid' | 'patientShare'): Cents =>
    lines.reduce((all, line) => all + line[key], 0)
  const denied = lines.filter(({ denial }) => denial !== undefined).length
  return {
    outcome: denied === 0 ? 'paid' : denied < lines.length ? 'partial' : 'denied',
    charge: total('charge'),
    allowed: total('allowed'),
    paid: total('paid'),
    patientShare: total('patientShare'),
    lines,
  }
}
