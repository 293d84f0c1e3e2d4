/** Decides each line of a claim by a plan. The same input always gives the same decision. */
import { utf8Bytes } from '../../../primitives/bytes.ts'
import { refusal } from './errors.ts'
import type {
  Adjudication,
  Cents,
  Claim,
  ClaimLine,
  Denial,
  Facts,
  LineDecision,
  LineKey,
} from './model.ts'
import { comparable, type Fee, type Plan } from './plan.ts'
import {
  allowedForOtherComponent,
  areOtherItems,
  billedUnits,
  dayCount,
  dayNumbers,
  daysWithin,
  isRoomRange,
  isSameService,
  keyOf,
  soleComponent,
} from './services.ts'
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

/** The days of all lines together. Each is priced by itself. */
const DAYS_MAX = 100_000

/** A key for the service of each line or, with `adjudication`, of each accepted line. */
export function lineKeys(claim: Claim, adjudication?: Adjudication): LineKey[] {
  return claim.lines.flatMap((line, index) => {
    const decision = adjudication?.lines[index]
    if (decision?.denial !== undefined) return []
    const key = keyOf(claim, line)
    return decision && soleComponent(key) ? { ...key, allowed: decision.allowed } : key
  })
}

/**
 * The same for the same services, whatever the claim's number, format, order or prices. These are
 * personal data, not a hash: only a keyed hash of them may be published.
 */
export function claimFingerprint(claim: Claim): Uint8Array {
  const services = lineKeys(claim).map(({ person, date, endDate, code, modifiers, item }) => {
    const days = unique([date, endDate]).join('/')
    return [person, days, code, ...modifiers, ...(item === '' ? [] : [`=${item}`])].join('|')
  })
  return utf8Bytes(unique(services).sort().join('\n'))
}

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

/** A procedure that the plan does not list is priced by its revenue code. */
const wholeFeeOf = ({ code, revenueCode = '' }: ClaimLine, { fees }: Plan): Fee | undefined =>
  fees.get(comparable(code)) ?? fees.get(revenueCode)

/** A plan may list a component by itself, as `71046-26`. */
function feeOf(claim: Claim, line: ClaimLine, plan: Plan): Fee | undefined {
  const key = keyOf(claim, line)
  return plan.fees.get(key.code + (soleComponent(key) ?? '')) ?? wholeFeeOf(line, plan)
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
  const fee = feeOf(claim, line, plan)
  if (fee?.covered !== true) return 'uncovered'
  const codes = claim.diagnoses
    .filter((_, index) => line.diagnoses.length === 0 || line.diagnoses.includes(index))
    .map(({ code }) => comparable(code))
  const isIndicated = fee.diagnoses.some((prefix) => codes.some((code) => code.startsWith(prefix)))
  return fee.diagnoses.length === 0 || isIndicated ? undefined : 'diagnosis'
}

/** A line that is paid for at least one day. Both lists have an entry for each day of `key`. */
interface Payable {
  readonly line: ClaimLine
  readonly key: LineKey
  readonly fee: Fee
  /** The fee for both components, which together they never exceed. */
  readonly wholeFee: Fee | undefined
  readonly repeated: readonly boolean[]
  readonly bundled: readonly boolean[]
}

function verdictsOf(claim: Claim, plan: Plan, facts: Facts): (Verdict | Payable)[] {
  const accepted: { readonly key: LineKey; readonly line?: ClaimLine }[] = facts.paidLines.map(
    (key) => ({ key }),
  )
  const verdicts = claim.lines.map((line) => {
    const key = keyOf(claim, line)
    const earlier = accepted.filter(
      (each) => isSameService(key, each.key) && !(each.line && areOtherItems(line, each.line)),
    )
    const repeated = daysWithin(
      key,
      earlier.map((each) => each.key),
    )
    const fault = repeated.every(Boolean) ? 'duplicate' : faultOf(claim, line, plan, facts)
    if (fault !== undefined) return fault
    accepted.push({ key, line })
    return { line, key, fee: feeOf(claim, line, plan)!, wholeFee: wholeFeeOf(line, plan), repeated }
  })
  const keys = accepted.map(({ key }) => key)
  return verdicts.map((verdict) => {
    if (typeof verdict === 'string') return verdict
    const { key, fee, repeated } = verdict
    const wholes = keys.filter(
      ({ person, code }) => fee.bundledInto.includes(code) && person === key.person,
    )
    const bundled = daysWithin(key, wholes)
    return bundled.every((isPart, at) => isPart || repeated[at])
      ? 'bundled'
      : { ...verdict, bundled }
  })
}

/** What the earlier lines of a claim have used up. Days are given by their numbers. */
interface Used {
  /** Thousandths, by fee and day. */
  readonly units: Map<Fee, Map<number, bigint>>
  /** By day. */
  readonly copays: Map<number, Cents>
  /** The accepted lines of this claim and of earlier ones. */
  readonly decided: LineKey[]
  paidByOthers: Cents
}

/** What becomes of a line's units, in thousandths. */
interface Units {
  readonly billed: bigint
  readonly repeated: bigint
  readonly bundled: bigint
  readonly payable: bigint
  /** The days with payable units. */
  readonly days: readonly number[]
}

const least = (a: bigint, b: bigint): bigint => (a < b ? a : b)

/** Spreads the units evenly over the line's days, and limits each day by itself. */
function unitsOf({ line, key, fee, repeated, bundled }: Payable, used: Used): Units {
  const billed = billedUnits(line, fee)
  const units = { billed, repeated: 0n, bundled: 0n, payable: 0n, days: [] as number[] }
  const usedByDay = used.units.get(fee) ?? new Map<number, bigint>()
  used.units.set(fee, usedByDay)
  const days = dayNumbers(key)
  const billedBefore = (at: number): bigint => (billed * BigInt(at)) / BigInt(days.length)
  for (const [at, day] of days.entries()) {
    const ofDay = billedBefore(at + 1) - billedBefore(at)
    if (repeated[at] || bundled[at]) {
      units[repeated[at] ? 'repeated' : 'bundled'] += ofDay
      continue
    }
    const before = usedByDay.get(day) ?? 0n
    const possible = isRoomRange(line) ? least(ofDay, 1000n) : ofDay
    const payable =
      fee.maxUnits === undefined ? possible : least(possible, thousandthsOf(fee.maxUnits) - before)
    usedByDay.set(day, before + payable)
    units.payable += payable
    if (payable > 0n) units.days.push(day)
  }
  return units
}

/** One copay for each day, but no more copays than units: a month's rental has one. */
function copayOf({ payable, days }: Units, fee: Fee, allowed: Cents, used: Used): Cents {
  let copay = 0
  for (const day of days.slice(0, Number((payable + 999n) / 1000n))) {
    const copaid = used.copays.get(day) ?? 0
    const due = Math.min(allowed - copay, Math.max(0, fee.copay - copaid))
    used.copays.set(day, copaid + due)
    copay += due
  }
  return copay
}

function price(claim: Claim, service: Payable, used: Used): LineDecision {
  const { line, key, fee, wholeFee } = service
  const { number, charge } = line
  const units = unitsOf(service, used)
  const { billed, repeated, bundled, payable } = units
  const chargeFor = (part: bigint): Cents => Number(share(charge, part, billed))
  const unrepeated = chargeFor(billed - repeated)
  const unbundled = chargeFor(billed - repeated - bundled)
  const eligible = chargeFor(payable)
  const feeUnits = payable + thousandthsOf(fee.baseUnits)
  const alone = Number(least(BigInt(eligible), share(fee.allowed, feeUnits, 1000n)))
  const taken = allowedForOtherComponent(key, used.decided)
  const whole = wholeFee && taken > 0 ? Number(share(wholeFee.allowed, feeUnits, 1000n)) : Infinity
  const allowed = Math.min(alone, Math.max(0, whole - taken))
  if (soleComponent(key)) used.decided.push({ ...key, allowed })
  const copay = copayOf(units, fee, allowed, used)
  const coinsurance = Number(share(allowed - copay, BigInt(fee.coinsurance), 100_00n))

  // Other payers' money counts against the plan's part first, and then against the patient's.
  const others = Math.min(allowed, claim.paidByOthers - used.paidByOthers)
  used.paidByOthers += others
  const patientShare = Math.min(copay + coinsurance, allowed - others)
  const adjustments = [
    { group: 'OA', code: '18', amount: charge - unrepeated },
    { group: 'CO', code: '97', amount: unrepeated - unbundled },
    { group: 'CO', code: '151', amount: unbundled - eligible },
    { group: 'CO', code: '45', amount: eligible - allowed },
    { group: 'OA', code: '23', amount: others },
    { group: 'PR', code: '3', amount: Math.min(copay, patientShare) },
    { group: 'PR', code: '2', amount: Math.max(0, patientShare - copay) },
  ].filter(({ amount }) => amount > 0)
  const reason = [
    allowed < eligible ? "Covered up to the plan's price." : 'Covered.',
    allowed < alone && 'The professional and the technical part share one price.',
    repeated > 0n && 'Some of these days were already billed.',
    bundled > 0n && 'On some days it is part of another service.',
    payable < billed - repeated - bundled && 'More units were billed than the plan allows.',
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

export const asksForPayment = ({ use }: Claim): boolean => use !== 'void' && use !== 'information'

/** Throws `CLAIM_NOT_PAYABLE`. A replacement is paid only for services that were not paid before. */
export function adjudicate(claim: Claim, plan: Plan, facts: Facts): Adjudication {
  const refuse = (rule: string): Error => refusal('CLAIM_NOT_PAYABLE', { field: 'the claim' }, rule)
  if (!asksForPayment(claim)) throw refuse('asks for no payment')
  if (claim.currency !== plan.currency)
    throw refuse(`is not in ${plan.currency}, the plan's currency`)
  if (claim.lines.reduce((all, line) => all + dayCount(line), 0) > DAYS_MAX)
    throw refuse(`has lines that together span more than ${DAYS_MAX} days`)
  const used: Used = {
    units: new Map(),
    copays: new Map(),
    decided: [...facts.paidLines],
    paidByOthers: 0,
  }
  const lines = verdictsOf(claim, plan, facts).map((verdict, index) =>
    typeof verdict === 'string' ? deny(claim.lines[index]!, verdict) : price(claim, verdict, used),
  )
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
