/** Says which service a line bills, on which days, and how many of the plan's units that is. */
import { DAY_MS } from '../../../primitives/time.ts'
import type { Cents, Claim, ClaimLine, Days, LineKey } from './model.ts'
import { comparable, type Fee } from './plan.ts'
import { SYSTEMS } from './systems.ts'
import { share, thousandthsOf, unique } from './values.ts'

/** Modifiers for a side, a body part, a component, a repeat or the discarded rest of a drug. */
const DISTINCT = /^(?:LT|RT|E[1-4]|[FT][1-9A]|L[CDM]|R[CI]|26|TC|59|X[EPSU]|76|77|91|JW)$/
/** The professional and the technical component. */
const COMPONENTS = ['26', 'TC']
const SIDES = ['LT', 'RT']
const BILATERAL = '50'
/** The revenue codes under which a hospital bills for its physicians. */
const PROFESSIONAL_FEE = /^09[6-8]\d$/
const AMBULANCE = /^A0\d{3}$/
/** The origin and the destination of an ambulance. */
const ROUTE = /^[DEGHIJNPRS][DEGHIJNPRSX]$/
export const ANAESTHESIA = /^0[01]\d{3}$/
const ANAESTHESIA_MINUTES_PER_UNIT = 15
/** The revenue codes for room and board, and for intensive and coronary care. */
const ROOM = /^0(?:1\d|2[01])\d$/

const dayNumber = (date: string): number => Date.parse(date) / DAY_MS

export const dayCount = ({ date, endDate }: Days): number =>
  dayNumber(endDate) - dayNumber(date) + 1

/** The number of each day, counted from 1970. */
export function dayNumbers(days: Days): number[] {
  const first = dayNumber(days.date)
  return Array.from({ length: dayCount(days) }, (_, at) => first + at)
}

/** A room with a single date may bill a whole stay. One with a range says which days it bills. */
export const isRoomRange = (line: ClaimLine): boolean =>
  ROOM.test(line.revenueCode ?? '') && dayCount(line) > 1

/** An operation past midnight is one service. A room is not billed for the day of discharge. */
function lastDayOf(line: ClaimLine): string {
  if (line.inMinutes) return line.date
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

/** A line that names no component bills both, but a hospital bills its own without a modifier. */
function componentsOf(claim: Claim, line: ClaimLine, modifiers: readonly string[]): string[] {
  const named = COMPONENTS.filter((each) => modifiers.includes(each))
  if (named.length > 0) return named
  if (claim.institutional === undefined) return COMPONENTS
  return [PROFESSIONAL_FEE.test(line.revenueCode ?? '') ? '26' : 'TC']
}

/** A line for both sides also covers one that names no side. */
function sidesOf(line: ClaimLine): string[] {
  const modifiers = line.modifiers.map(comparable)
  const named = SIDES.filter((each) => modifiers.includes(each))
  if (named.length === 1) return named
  return named.length > 1 || modifiers.includes(BILATERAL) ? ['', ...SIDES] : ['']
}

function partsOf(claim: Claim, line: ClaimLine, modifiers: readonly string[]): string[] {
  const others = modifiers.filter((each) => !COMPONENTS.includes(each) && !SIDES.includes(each))
  return componentsOf(claim, line, modifiers).flatMap((component) =>
    sidesOf(line).map((side) => [component, side, ...others].join()),
  )
}

/** It leaves out the provider, whose id is spelled differently in each format. */
export function keyOf(claim: Claim, line: ClaimLine): LineKey {
  const { memberId, patient } = claim
  const code = comparable(line.code)
  const modifiers = unique(line.modifiers.map(comparable))
    .filter((each) => DISTINCT.test(each) || (AMBULANCE.test(code) && ROUTE.test(each)))
    .sort()
  const dependent = patient.dependent ? comparable(patient.given) : ''
  return {
    person: `${comparable(memberId || patient.reference)}|${dependent}`,
    code,
    modifiers,
    parts: partsOf(claim, line, modifiers),
    item: itemOf(claim, line),
    date: line.date,
    endDate: lastDayOf(line),
  }
}

/** In whole or in part, and apart from the days. A line that names no drug may be for any drug. */
export const isSameService = (a: LineKey, b: LineKey): boolean =>
  a.code === b.code &&
  a.person === b.person &&
  (a.item === b.item || a.item === '' || b.item === '') &&
  a.parts.some((part) => b.parts.includes(part))

/** `26` or `TC`, if the line bills only that component. */
export const soleComponent = ({ parts }: LineKey): string | undefined =>
  COMPONENTS.find((component) => parts.every((part) => part.startsWith(component)))

/** What was allowed for the other component of the same service, on the days of this line. */
export function allowedForOtherComponent(key: LineKey, decided: readonly LineKey[]): Cents {
  const own = soleComponent(key)
  if (own === undefined) return 0
  const other = COMPONENTS.find((each) => each !== own)!
  const counterpart = { ...key, parts: key.parts.map((part) => part.replace(own, other)) }
  return decided
    .filter((each) => isSameService(counterpart, each))
    .reduce((sum, each) => {
      const sharedDays = daysWithin(each, [key]).filter(Boolean).length
      return sum + Number(share(each.allowed ?? 0, BigInt(sharedDays), BigInt(dayCount(each))))
    }, 0)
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
 * They are one unit if the length of a unit is unknown.
 */
export function billedUnits(line: ClaimLine, fee: Fee): bigint {
  if (!line.inMinutes) return thousandthsOf(line.units)
  const usual = ANAESTHESIA.test(line.code) ? ANAESTHESIA_MINUTES_PER_UNIT : line.units
  const tenths = share(10, thousandthsOf(line.units), thousandthsOf(fee.minutesPerUnit ?? usual))
  return (tenths > 0n ? tenths : 1n) * 100n
}
