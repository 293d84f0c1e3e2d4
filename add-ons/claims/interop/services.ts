/** Says which service a line bills, on which days, and how many of the plan's units that is. */
import { DAY_MS } from '../../../primitives/time.ts'
import type { Cents, Claim, ClaimLine, Days, LineKey } from './model.ts'
import {
  ASSISTANTS,
  BILATERAL,
  COMPONENTS,
  isDistinct,
  namedParts,
  SIDES,
  splitOf,
  SPLITS,
  SURGICAL_CARE,
  TEAMS,
} from './modifiers.ts'
import { comparable, type Fee } from './plan.ts'
import { SYSTEMS } from './systems.ts'
import { share, thousandthsOf, unique } from './values.ts'

/** The revenue codes under which a hospital bills for its physicians. */
const PROFESSIONAL_FEE = /^09[6-8]\d$/
export const ANAESTHESIA = /^0[01]\d{3}$/
const ANAESTHESIA_MINUTES_PER_UNIT = 15
/** The revenue codes for room and board, and for intensive and coronary care. */
const ROOM = /^0(?:1\d|2[01])\d$/

/** How long the care before and after an operation lasts at most: Medicare's global period. */
const SURGICAL_CARE_DAYS = 90
/** The smallest parts of a service. Each is one part of every split. */
const SMALLEST_PARTS = SPLITS.reduce<(readonly string[])[][]>(
  (found, split) => found.flatMap((parts) => split.map((part) => [...parts, part])),
  [[]],
)

const dayNumber = (date: string): number => Date.parse(date) / DAY_MS

export const dayCount = ({ date, endDate }: Days): number =>
  dayNumber(endDate) - dayNumber(date) + 1

/** The number of each day, counted from 1970. */
export function dayNumbers(days: Days): number[] {
  const first = dayNumber(days.date)
  return Array.from({ length: dayCount(days) }, (_, at) => first + at)
}

export const includesDay = ({ date, endDate }: Days, day: number): boolean =>
  dayNumber(date) <= day && day <= dayNumber(endDate)

/** A room with a single date may bill a whole stay. One with a range says which days it bills. */
export const isRoomRange = (line: ClaimLine): boolean =>
  ROOM.test(line.revenueCode ?? '') && dayCount(line) > 1

export const modifiersOf = (line: ClaimLine): string[] =>
  unique(line.modifiers.map(comparable)).filter(Boolean)

/** Whether the modifiers bill care before or after an operation, but not the operation. */
function isCareOnly(modifiers: readonly string[]): boolean {
  return namedParts(SURGICAL_CARE, modifiers).length > 0 && !modifiers.includes('54')
}

/** An operation past midnight is one service. A room is not billed for the day of discharge. */
function lastDayOf(line: ClaimLine): string {
  if (line.inMinutes || isCareOnly(modifiersOf(line))) return line.date
  if (!isRoomRange(line) || line.units === dayCount(line)) return line.endDate
  return new Date(Date.parse(line.endDate) - DAY_MS).toISOString().slice(0, 10)
}

/** An NDC with dashes may lack the zeros that pad its parts to 5, 4 and 2 digits. */
function itemOf({ prescription = '' }: Claim, { drug }: ClaimLine): string {
  if (drug === undefined) return comparable(prescription.split(/[/:]/).at(-1)!)
  return comparable(
    drug
      .split('-')
      .map((part, at) => part.padStart([5, 4, 2][at] ?? 0, '0'))
      .join(''),
  )
}

/** The component that a hospital bills without a modifier. Other such lines bill both. */
export function impliedComponent(claim: Claim, line: ClaimLine): string | undefined {
  if (claim.institutional === undefined) return undefined
  if (modifiersOf(line).some((each) => splitOf(each) === COMPONENTS)) return undefined
  return PROFESSIONAL_FEE.test(line.revenueCode ?? '') ? '26' : 'TC'
}

/** A line for both sides also covers one that names no side. */
function sidesOf(modifiers: readonly string[]): number {
  const named = SIDES.filter((each) => modifiers.includes(each))
  if (named.length === 1) return 0b010 << SIDES.indexOf(named[0]!)
  return named.length > 1 || modifiers.includes(BILATERAL) ? 0b111 : 0b001
}

function partsOf(modifiers: readonly string[]): number {
  const named = SPLITS.map((split) => namedParts(split, modifiers))
  return SMALLEST_PARTS.reduce((bits, parts, at) => {
    const isBilled = named.every((each, split) => each.length === 0 || each.includes(parts[split]!))
    return isBilled ? bits | (1 << at) : bits
  }, 0)
}

export const isPart = ({ parts }: LineKey): boolean => parts !== (1 << SMALLEST_PARTS.length) - 1

export const isTeamwork = ({ modifiers }: LineKey): boolean =>
  modifiers.some((each) => TEAMS.includes(each))

export const isAssistance = ({ modifiers }: LineKey): boolean =>
  modifiers.some((each) => ASSISTANTS.includes(each))

/** It leaves out the provider, whose id is spelled differently in each format. */
export function keyOf(claim: Claim, line: ClaimLine): LineKey {
  const { memberId, patient } = claim
  const code = comparable(line.code)
  const written = modifiersOf(line).sort()
  const roles = [...ASSISTANTS, ...TEAMS]
  const modifiers = written.filter(
    (each) => isDistinct(code, each) || splitOf(each) || roles.includes(each),
  )
  const variant = written
    .filter((each) => isDistinct(code, each) && !SIDES.includes(each))
    .concat(written.some((each) => ASSISTANTS.includes(each)) ? 'assistant' : [])
  const dependent = patient.dependent ? comparable(patient.given) : ''
  return {
    person: `${comparable(memberId || patient.reference)}|${dependent}`,
    code,
    modifiers,
    variant: variant.join(),
    parts: partsOf(written.concat(impliedComponent(claim, line) ?? [])),
    sides: sidesOf(written),
    item: itemOf(claim, line),
    date: line.date,
    endDate: lastDayOf(line),
  }
}

/** Whichever parts they bill, and apart from the days. A line that names no drug may be for any drug. */
export const isSameService = (a: LineKey, b: LineKey): boolean =>
  a.code === b.code &&
  a.person === b.person &&
  (a.item === b.item || a.item === '' || b.item === '') &&
  a.variant === b.variant &&
  (a.sides & b.sides) !== 0

/** Whether `care` is dated within the care before or after the operation that `other` belongs to. */
function isCareFor(care: LineKey, other: LineKey): boolean {
  if (!isCareOnly(care.modifiers)) return false
  const daysAfter = dayNumber(care.date) - dayNumber(other.date)
  if (Math.abs(daysAfter) > SURGICAL_CARE_DAYS) return false
  return isCareOnly(other.modifiers) || care.modifiers.includes(daysAfter > 0 ? '55' : '56')
}

/** An accepted line that bills the same service as another line. */
export interface Related extends LineKey {
  /** Whether it has other days, and counts as part of the same operation. */
  readonly isOfOtherDay: boolean
}

/**
 * Those of the lines for the same service that share its fee with `key`. The care before and after an
 * operation may have its own date. It then belongs to the nearest operation, and gets the days of `key`.
 */
export function relatedTo(key: LineKey, sameService: readonly LineKey[]): Related[] {
  const distanceOf = ({ date }: Days): number => Math.abs(dayNumber(date) - dayNumber(key.date))
  const sharesDay = ({ date, endDate }: Days): boolean => date <= key.endDate && key.date <= endDate
  const near = sameService.filter(
    (each) => sharesDay(each) || isCareFor(key, each) || isCareFor(each, key),
  )
  const nearest = near
    .filter(({ modifiers }) => !isCareOnly(modifiers))
    .reduce((least, each) => Math.min(least, distanceOf(each)), Infinity)
  return near.flatMap((each): Related | [] => {
    if (sharesDay(each)) return { ...each, isOfOtherDay: false }
    if (!isCareOnly(each.modifiers) && distanceOf(each) > nearest) return []
    return { ...each, date: key.date, endDate: key.endDate, isOfOtherDay: true }
  })
}

/** For each day of `key`, whether the related lines together bill all that it bills. */
export function daysBilled(key: LineKey, related: readonly LineKey[]): boolean[] {
  const first = dayNumber(key.date)
  const bitsOf = ({ sides, parts }: LineKey): bigint =>
    [0, 1, 2]
      .filter((side) => sides & (1 << side))
      .reduce((bits, side) => bits | (BigInt(parts) << BigInt(side * SMALLEST_PARTS.length)), 0n)
  const missing = Array<bigint>(dayCount(key)).fill(bitsOf(key))
  for (const each of related) {
    const bits = bitsOf(each)
    const last = Math.min(missing.length - 1, dayNumber(each.endDate) - first)
    for (let at = Math.max(0, dayNumber(each.date) - first); at <= last; at++) missing[at]! &= ~bits
  }
  return missing.map((bits) => bits === 0n)
}

/** The share of an amount for all days of `line` that falls on the given days, by their numbers. */
export function amountOn(days: readonly number[], line: Days, amount: Cents = 0): Cents {
  const first = dayNumber(line.date)
  const last = dayNumber(line.endDate)
  const shared = days.filter((day) => first <= day && day <= last).length
  return Number(share(amount, BigInt(shared), BigInt(last - first + 1)))
}

/**
 * A revenue code alone names a department, which can bill several items in one claim. Two such
 * lines are taken for one item if they have the same units, and charges within 1%.
 */
export const areOtherItems = (a: ClaimLine, b: ClaimLine): boolean =>
  a.system === SYSTEMS.revenue &&
  (a.units !== b.units || Math.abs(a.charge - b.charge) * 100 > Math.max(a.charge, b.charge))

/** For each of the days, whether one of `others` includes it. */
export function daysWithin(days: Days, others: readonly Days[]): boolean[] {
  const first = dayNumber(days.date)
  const within = Array<boolean>(dayCount(days)).fill(false)
  for (const { date, endDate } of others) {
    if (endDate < days.date || date > days.endDate) continue
    within.fill(true, Math.max(0, dayNumber(date) - first), dayNumber(endDate) - first + 1)
  }
  return within
}

/**
 * In thousandths. Minutes become units to one decimal, as Medicare counts anaesthesia time.
 * They are one unit if the length of a unit is unknown. So is the care before or after an
 * operation, whose units count its days.
 */
export function billedUnits(line: ClaimLine, fee: Fee): bigint {
  if (isCareOnly(modifiersOf(line))) return 1000n
  if (!line.inMinutes) return thousandthsOf(line.units)
  const usual = ANAESTHESIA.test(line.code) ? ANAESTHESIA_MINUTES_PER_UNIT : line.units
  const tenths = share(10, thousandthsOf(line.units), thousandthsOf(fee.minutesPerUnit ?? usual))
  return (tenths > 0n ? tenths : 1n) * 100n
}
