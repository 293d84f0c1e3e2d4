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
  OtherPayers,
  Question,
  Review,
} from './model.ts'
import { isUnderstood } from './modifiers.ts'
import { otherPayersByLine } from './other-payers.ts'
import { comparable, type Fee, type Plan } from './plan.ts'
import { rateOf, type Rate } from './rates.ts'
import {
  amountOn,
  areOtherItems,
  billedUnits,
  dayCount,
  dayNumbers,
  daysBilled,
  daysWithin,
  includesDay,
  isAssistance,
  isPart,
  isRoomRange,
  isSameService,
  isTeamwork,
  keyOf,
  relatedTo,
  type Related,
} from './services.ts'
import { formatCents, share, thousandthsOf, unique } from './values.ts'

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
  usedUp: ['fee-used-up', 'CO', '97', 'Another component of this service got its whole price.'],
  held: ['needs-review', 'OA', '133', 'A person at the plan must check this service.'],
  refused: ['denied-in-review', 'CO', '4', 'The plan does not pay for the service in this form.'],
  reversed: ['reversed', 'OA', '129', 'The provider has corrected or cancelled this bill.'],
} as const satisfies Record<string, readonly [Denial, string, string, string]>
type Verdict = keyof typeof DENIALS

/** The days of all lines together. Each is priced by itself. */
const DAYS_MAX = 100_000

/** The CARC for a fee that is lowered because a bundled service was paid before. */
const COMPONENT_PAID = 'B10'

function decidedKey(key: LineKey, { allowed, adjustments, serviceFee = 0 }: LineDecision): LineKey {
  const paidForParts = adjustments.find(({ code }) => code === COMPONENT_PAID)?.amount ?? 0
  return { ...key, allowed: allowed + paidForParts, serviceFee }
}

/** A key for the service of each line or, with `adjudication`, of each accepted line. */
export function lineKeys(claim: Claim, adjudication?: Adjudication): LineKey[] {
  return claim.lines.flatMap((line, index) => {
    const decision = adjudication?.lines[index]
    if (decision?.denial !== undefined) return []
    const key = keyOf(claim, line)
    return decision ? decidedKey(key, decision) : key
  })
}

/**
 * The same for the same services, whatever the claim's number, format, order or prices. These are
 * personal data, not a hash: only a keyed hash of them may be published.
 */
export function claimFingerprint(claim: Claim): Uint8Array {
  const services = lineKeys(claim).map((key) => {
    const { person, date, endDate, code, modifiers, item } = key
    const days = unique([date, endDate]).join('/')
    const drug = item === '' ? [] : [`=${item}`]
    // Only the numbers tell the claims of two co-surgeons apart.
    const number = isTeamwork(key) ? [`#${claim.number}`] : []
    return [person, days, code, ...modifiers, ...drug, ...number].join('|')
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

/** A line with what can be said of it before any line is priced. */
interface Billed {
  readonly line: ClaimLine
  readonly key: LineKey
  readonly rate: Rate | undefined
  readonly others: OtherPayers
  readonly review: Review | undefined
  readonly isOriginalUnknown: boolean
}

/** The first rule that a line breaks by itself. */
function faultOf(
  claim: Claim,
  { line, rate }: Billed,
  plan: Plan,
  facts: Facts,
): Verdict | undefined {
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
  const fee = rate?.fee
  if (fee?.covered !== true) return 'uncovered'
  const codes = claim.diagnoses
    .filter((_, index) => line.diagnoses.length === 0 || line.diagnoses.includes(index))
    .map(({ code }) => comparable(code))
  const isIndicated = fee.diagnoses.some((prefix) => codes.some((code) => code.startsWith(prefix)))
  return fee.diagnoses.length === 0 || isIndicated ? undefined : 'diagnosis'
}

/** A line that is paid for at least one day. Both lists of flags have one for each day of `key`. */
interface Payable extends Billed {
  readonly rate: Rate
  /** The accepted lines that share the service's fee with it. */
  readonly related: readonly Related[]
  readonly repeated: readonly boolean[]
  readonly bundled: readonly boolean[]
}

/** What the earlier lines of a claim have used up. Days are given by their numbers. */
interface Used {
  /** Thousandths, by the part of a fee, and by day. */
  readonly units: Map<string, Map<number, bigint>>
  /** By day. */
  readonly copays: Map<number, Cents>
  /** The accepted lines of earlier claims, and with `line` those of this one. */
  readonly accepted: { readonly key: LineKey; readonly line?: ClaimLine }[]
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
function unitsOf({ line, key, rate: { fee }, repeated, bundled }: Payable, used: Used): Units {
  const billed = billedUnits(line, fee)
  const units = { billed, repeated: 0n, bundled: 0n, payable: 0n, days: [] as number[] }
  const counted = [fee.code, key.parts, isAssistance(key)].join()
  const usedByDay = used.units.get(counted) ?? new Map<number, bigint>()
  used.units.set(counted, usedByDay)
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

const total = (amounts: readonly Cents[]): Cents => amounts.reduce((all, each) => all + each, 0)

/** What earlier claims were allowed for services that are bundled into this one. It counts once. */
function allowedForBundled(key: LineKey, days: readonly number[], plan: Plan, used: Used): Cents {
  const own = used.accepted.filter((each) => each.key.person === key.person)
  return total(
    own.map(({ key: part, line }) => {
      const wholes = plan.fees.get(part.code)?.bundledInto ?? []
      if (line !== undefined || !wholes.includes(key.code)) return 0
      const deducted = own.map((each) => each.key).filter(({ code }) => wholes.includes(code))
      const open = days.filter((day) => !deducted.some((each) => includesDay(each, day)))
      return amountOn(open, part, part.allowed)
    }),
  )
}

function price(service: Payable, plan: Plan, used: Used): LineDecision {
  const { line, key, rate, related, review } = service
  const { fee } = rate
  const { number, charge } = line
  const units = unitsOf(service, used)
  const { billed, repeated, bundled, payable, days } = units
  const chargeFor = (part: bigint): Cents => Number(share(charge, part, billed))
  const unrepeated = chargeFor(billed - repeated)
  const unbundled = chargeFor(billed - repeated - bundled)
  const eligible = chargeFor(payable)
  const feeUnits = payable + thousandthsOf(fee.baseUnits)
  const priceOf = (ofUnit: Cents): Cents =>
    Number(least(share(ofUnit, feeUnits, 1000n), BigInt(Number.MAX_SAFE_INTEGER)))
  const alone = Math.min(eligible, review?.allowed ?? priceOf(rate.allowed))

  // A line gets what its parts have not got yet, and all parts together at most the service's fee.
  const allowedFor = (lines: readonly LineKey[]): Cents =>
    total(lines.map((each) => amountOn(days, each, each.allowed)))
  const forOwnParts = Math.min(alone, allowedFor(related.filter(({ parts }) => parts & key.parts)))
  if (forOwnParts > 0 && forOwnParts === alone) return deny(service, 'duplicate')
  const serviceFee = isPart(key) && rate.whole !== undefined ? priceOf(rate.whole) : undefined
  const limit = related.reduce(
    (most, each) => Math.max(most, amountOn(days, each, each.serviceFee)),
    serviceFee ?? Infinity,
  )
  const ofFee = Math.min(alone - forOwnParts, Math.max(0, limit - allowedFor(related)))
  if (ofFee === 0 && alone > 0 && related.length > 0) return deny(service, 'usedUp')
  const forBundled = Math.min(ofFee, allowedForBundled(key, days, plan, used))
  const allowed = ofFee - forBundled
  const copay = copayOf(units, fee, allowed, used)
  const coinsurance = Number(share(allowed - copay, BigInt(fee.coinsurance), 100_00n))

  // Other payers' money counts against the plan's part first, and then against the patient's.
  const open = Math.max(0, allowed - service.others.paid)
  const paid = Math.max(0, open - copay - coinsurance)
  const billable = Math.max(0, charge - service.others.paid - service.others.writtenOff - paid)
  const patientShare = Math.min(open - paid, billable)
  const others = allowed - paid - patientShare
  const adjustments = [
    { group: 'OA', code: '18', amount: charge - unrepeated + forOwnParts },
    { group: 'CO', code: '97', amount: unrepeated - unbundled },
    { group: 'CO', code: '151', amount: unbundled - eligible },
    { group: 'CO', code: '45', amount: eligible - forOwnParts - ofFee },
    { group: 'CO', code: COMPONENT_PAID, amount: forBundled },
    { group: 'OA', code: '23', amount: others },
    { group: 'PR', code: '3', amount: Math.min(copay, patientShare) },
    { group: 'PR', code: '2', amount: Math.max(0, patientShare - copay) },
  ].filter(({ amount }) => amount > 0)
  const reason = [
    allowed < eligible ? "Covered up to the plan's price." : 'Covered.',
    review !== undefined && 'A person at the plan set the price.',
    forOwnParts + forBundled > 0 && 'A part of this service was already billed.',
    ofFee < alone - forOwnParts && 'The parts of this service share one price.',
    repeated > 0n && 'Some of these days were already billed.',
    bundled > 0n && 'On some days it is part of another service.',
    payable < billed - repeated - bundled && 'More units were billed than the plan allows.',
    service.others.paid > 0 && 'Another plan has paid toward it.',
    patientShare > 0 && 'The patient pays a share.',
  ]
    .filter(Boolean)
    .join(' ')
  const decision = { number, charge, allowed, paid, patientShare, adjustments, reason }
  return serviceFee === undefined ? decision : { ...decision, serviceFee }
}

/** The patient owes nothing that another payer has paid, or that the provider has written off. */
function deny({ line, others }: Pick<Billed, 'line' | 'others'>, verdict: Verdict): LineDecision {
  const { number, charge } = line
  const [denial, group, code, reason] = DENIALS[verdict]
  const settled = group === 'PR' ? others.paid + others.writtenOff : 0
  const patientShare = group === 'PR' ? charge - settled : 0
  const adjustments = [
    ...(settled > 0 ? [{ group: 'OA', code: '23', amount: settled }] : []),
    ...(settled === 0 || settled < charge ? [{ group, code, amount: charge - settled }] : []),
  ]
  return { number, charge, allowed: 0, paid: 0, patientShare, adjustments, denial, reason }
}

/** Undefined if the line needs no review, or has had it. */
function questionOf(
  { key, review, isOriginalUnknown }: Billed,
  { unpriced, fee }: Rate,
  mayRepeat: boolean,
): Question | undefined {
  const doubts = [
    unpriced.length > 0 &&
      `The plan has no price for ${key.code} with the modifier ${unpriced.join(' or ')}.`,
    mayRepeat && 'An accepted line may bill the same service: the modifiers do not tell.',
    isOriginalUnknown && 'The original of this replacement is unknown, and is not reversed.',
  ].filter(Boolean)
  if (doubts.length === 0 || (review && (review.mayRepeat || !mayRepeat))) return undefined
  return { text: `${doubts.join(' ')} The code's fee is ${formatCents(fee.allowed)}.`, mayRepeat }
}

/** `wholes` are the services into which the line may be bundled. */
function decide(
  billed: Billed & { readonly fault: Verdict | undefined },
  wholes: readonly LineKey[],
  plan: Plan,
  used: Used,
): LineDecision {
  const { line, key, rate, fault, review } = billed
  const sameService = used.accepted
    .filter(
      (each) => isSameService(key, each.key) && !(each.line && areOtherItems(line, each.line)),
    )
    .map((each) => each.key)
  const found = relatedTo(key, sameService)
  const overlapping = found.filter(({ parts }) => parts & key.parts)
  // Only a person can tell a second surgeon, a second operation or an unknown role from a duplicate.
  const isUnclear = isTeamwork(key) || rate?.unpriced.some((each) => !isUnderstood(key.code, each))
  const isClearRepeat = (each: Related): boolean => !each.isOfOtherDay && !isTeamwork(each)
  const isDuplicate = !isUnclear && daysBilled(key, found.filter(isClearRepeat)).every(Boolean)
  if (isDuplicate) return deny(billed, 'duplicate')
  if (fault !== undefined || rate === undefined) return deny(billed, fault ?? 'uncovered')
  if (review?.allowed === null) return deny(billed, 'refused')

  const mayRepeat = isUnclear
    ? overlapping.length > 0
    : overlapping.some(isTeamwork) || daysBilled(key, found).every(Boolean)
  const related = mayRepeat ? [] : found
  const repeated = daysBilled(key, related)
  const bundled = daysWithin(
    key,
    wholes.filter(
      ({ person, code }) => rate.fee.bundledInto.includes(code) && person === key.person,
    ),
  )
  if (bundled.every((isBundled, at) => isBundled || repeated[at])) return deny(billed, 'bundled')
  const question = questionOf(billed, rate, mayRepeat)
  if (question !== undefined) return { ...deny(billed, 'held'), question }
  const decision = price({ ...billed, rate, related, repeated, bundled }, plan, used)
  if (decision.denial === undefined) used.accepted.push({ key: decidedKey(key, decision), line })
  return decision
}

function summed(outcome: Adjudication['outcome'], lines: readonly LineDecision[]): Adjudication {
  const totalOf = (key: 'charge' | 'allowed' | 'paid' | 'patientShare'): Cents =>
    total(lines.map((line) => line[key]))
  return {
    outcome,
    charge: totalOf('charge'),
    allowed: totalOf('allowed'),
    paid: totalOf('paid'),
    patientShare: totalOf('patientShare'),
    lines,
  }
}

/** What remains of a claim that is replaced or voided: nobody pays for it. */
export const reversed = ({ lines }: Claim): Adjudication =>
  summed(
    'reversed',
    lines.map((line) => deny({ line, others: { paid: 0, writtenOff: 0 } }, 'reversed')),
  )

export const asksForPayment = ({ use }: Claim): boolean => use !== 'void' && use !== 'information'

/** Throws `CLAIM_NOT_PAYABLE`. For a replacement, `facts` must leave out the lines of its original. */
export function adjudicate(claim: Claim, plan: Plan, facts: Facts): Adjudication {
  const refuse = (rule: string): Error => refusal('CLAIM_NOT_PAYABLE', { field: 'the claim' }, rule)
  if (!asksForPayment(claim)) throw refuse('asks for no payment')
  if (claim.currency !== plan.currency)
    throw refuse(`is not in ${plan.currency}, the plan's currency`)
  if (claim.lines.reduce((all, line) => all + dayCount(line), 0) > DAYS_MAX)
    throw refuse(`has lines that together span more than ${DAYS_MAX} days`)
  const keys = lineKeys(claim)
  const others = otherPayersByLine(claim)
  const billed = claim.lines.map((line, at) => {
    const key = keys[at]!
    const hasCounterpart = keys.some(
      (each) => isSameService(key, each) && each.date === key.date && !(each.parts & key.parts),
    )
    const rate = rateOf(claim, line, plan, hasCounterpart)
    const review = facts.reviews?.[line.number]
    const isOriginalUnknown = facts.isOriginalUnknown === true
    const each = { line, key, rate, others: others[at]!, review, isOriginalUnknown }
    return { ...each, fault: faultOf(claim, each, plan, facts) }
  })
  const sound = billed.filter(({ fault, review }) => !fault && review?.allowed !== null)
  const wholes = [...facts.paidLines, ...sound.map(({ key }) => key)]
  const accepted = facts.paidLines.map((key) => ({ key }))
  const used: Used = { units: new Map(), copays: new Map(), accepted }
  const lines = billed.map((each) => decide(each, wholes, plan, used))
  if (lines.some(({ question }) => question)) return summed('review', lines)
  const denied = lines.filter(({ denial }) => denial !== undefined).length
  return summed(denied === 0 ? 'paid' : denied < lines.length ? 'partial' : 'denied', lines)
}
