/** A payer's plan: its fee schedule, coverage rules and members. See docs/add-ons/claims.md#claim-formats. */
import { Type, type Static } from 'typebox'
import { CLOSED } from '../../../primitives/closed-object.ts'
import { SteleError } from '../../../primitives/error.ts'
import { refusal } from './errors.ts'
import type { Cents, Payer } from './model.ts'
import { SPLITS } from './modifiers.ts'
import { dayOf, parseCharge, parseUnits } from './values.ts'

export interface Fee {
  readonly code: string
  /** For each unit. */
  readonly allowed: Cents
  /** For each day of service in a claim. */
  readonly maxUnits: number | undefined
  /** What one unit is, if a line is billed in minutes. */
  readonly minutesPerUnit: number | undefined
  /** Paid once for each line, besides the billed units. */
  readonly baseUnits: number
  readonly covered: boolean
  readonly copay: Cents
  /** In hundredths of a percent. */
  readonly coinsurance: number
  readonly bundledInto: readonly string[]
  /** Prefixes of diagnosis codes, of which the line needs one. Empty if any diagnosis will do. */
  readonly diagnoses: readonly string[]
}

export interface Coverage {
  readonly start: string
  readonly end: string | undefined
  /** Given names. */
  readonly dependents: readonly string[]
}

/** Codes, ids and names in a plan have passed through `comparable`. */
export interface Plan {
  readonly payer: Payer
  readonly currency: string
  readonly fees: ReadonlyMap<string, Fee>
  /** The share of a fee that a line with the modifier gets, in hundredths of a percent. */
  readonly modifiers: ReadonlyMap<string, number>
  readonly members: ReadonlyMap<string, readonly Coverage[]>
}

/** A code, id or name without the case, accents and punctuation in which the formats differ. */
export const comparable = (text: string): string =>
  text
    .normalize('NFKD')
    .replaceAll(/[^\p{L}\p{N}]/gu, '')
    .toUpperCase()

const text = Type.String({ maxLength: 80, pattern: '[\\p{L}\\p{N}]' })
const optional = Type.Optional(text)
const texts = Type.Optional(Type.Array(text))
const costSharing = { copay: optional, coinsurancePercent: optional }

/** Every scalar is text, so that a code keeps its leading zeros and an amount is never a float. */
export const planFileSchema = Type.Object(
  {
    payer: Type.Object(
      {
        name: text,
        id: text,
        taxId: Type.String({ pattern: '^\\d\\d-?\\d{7}$' }),
        address: text,
        city: text,
        state: Type.String({ pattern: '^[A-Z]{2}$' }),
        zip: Type.String({ pattern: '^\\d{5}(-?\\d{4})?$' }),
      },
      CLOSED,
    ),
    currency: Type.Optional(Type.String({ pattern: '^[A-Z]{3}$' })),
    ...costSharing,
    fees: Type.Array(
      Type.Object(
        {
          code: text,
          allowed: text,
          maxUnits: optional,
          minutesPerUnit: optional,
          baseUnits: optional,
          covered: Type.Optional(Type.Enum(['true', 'True', 'TRUE', 'false', 'False', 'FALSE'])),
          ...costSharing,
          bundledInto: texts,
          diagnoses: texts,
        },
        CLOSED,
      ),
    ),
    modifiers: Type.Optional(Type.Array(Type.Object({ code: text, percent: text }, CLOSED))),
    members: Type.Array(
      Type.Object({ id: text, start: text, end: optional, dependents: texts }, CLOSED),
    ),
  },
  CLOSED,
)
export type PlanFile = Static<typeof planFileSchema>

export const invalidPlan = (field: string, rule: string): SteleError =>
  refusal('CLAIM_PLAN_INVALID', { field }, rule)

function numberAt(field: string, value: string, parse = parseCharge): number {
  try {
    return parse(value, { field })
  } catch (error) {
    if (!(error instanceof SteleError)) throw error
    throw new SteleError({ code: 'CLAIM_PLAN_INVALID', message: error.message, details: { field } })
  }
}

const unitsAt = (field: string, value: string | undefined): number | undefined =>
  value === undefined ? undefined : numberAt(field, value, parseUnits)

function percentAt(field: string, value: string, percentMax = 100): number {
  const hundredths = numberAt(field, value.replace(/ ?%$/, ''))
  if (hundredths > percentMax * 100) throw invalidPlan(field, `must be at most ${percentMax}`)
  return hundredths
}

function dayAt(field: string, value: string): string {
  const day = dayOf(value)
  if (day === undefined) throw invalidPlan(field, 'must be a date like 2026-01-31')
  return day
}

function feesOf(file: PlanFile): Map<string, Fee> {
  const copay = numberAt('copay', file.copay ?? '0')
  const coinsurance = percentAt('coinsurancePercent', file.coinsurancePercent ?? '0')
  const fees = new Map<string, Fee>()
  for (const [index, fee] of file.fees.entries()) {
    const at = `fees.${index}`
    if (fees.has(comparable(fee.code))) throw invalidPlan(`${at}.code`, 'is listed twice')
    fees.set(comparable(fee.code), {
      code: comparable(fee.code),
      allowed: numberAt(`${at}.allowed`, fee.allowed),
      maxUnits: unitsAt(`${at}.maxUnits`, fee.maxUnits),
      minutesPerUnit: unitsAt(`${at}.minutesPerUnit`, fee.minutesPerUnit),
      baseUnits: fee.baseUnits === '0' ? 0 : (unitsAt(`${at}.baseUnits`, fee.baseUnits) ?? 0),
      covered: fee.covered?.toLowerCase() !== 'false',
      copay: fee.copay ? numberAt(`${at}.copay`, fee.copay) : copay,
      coinsurance: fee.coinsurancePercent
        ? percentAt(`${at}.coinsurancePercent`, fee.coinsurancePercent)
        : coinsurance,
      bundledInto: (fee.bundledInto ?? []).map(comparable),
      diagnoses: (fee.diagnoses ?? []).map(comparable),
    })
  }
  for (const [index, [code, { bundledInto }]] of [...fees].entries()) {
    if (bundledInto.some((other) => fees.get(other)?.bundledInto.includes(code) !== false))
      throw invalidPlan(
        `fees.${index}.bundledInto`,
        'must name other listed codes that are not bundled into this one',
      )
  }
  return fees
}

/** A modifier may raise a fee, as 50 does for both sides. */
const MODIFIER_PERCENT_MAX = 300

function modifiersOf(file: PlanFile): Map<string, number> {
  const shares = new Map<string, number>()
  for (const [index, modifier] of (file.modifiers ?? []).entries()) {
    const at = `modifiers.${index}`
    const code = comparable(modifier.code)
    if (shares.has(code)) throw invalidPlan(`${at}.code`, 'is listed twice')
    shares.set(code, percentAt(`${at}.percent`, modifier.percent, MODIFIER_PERCENT_MAX))
  }
  for (const split of SPLITS) {
    const largest = split.map((part) => Math.max(...part.map((each) => shares.get(each) ?? 0)))
    if (largest.reduce((all, each) => all + each) <= 100_00) continue
    const listed = split.flat().filter((each) => shares.has(each))
    throw invalidPlan('modifiers', `must give the parts ${listed.join(', ')} at most 100% in all`)
  }
  return shares
}

export function planOf(file: PlanFile): Plan {
  const members = new Map<string, Coverage[]>()
  for (const [index, member] of file.members.entries()) {
    const start = dayAt(`members.${index}.start`, member.start)
    const end = member.end && dayAt(`members.${index}.end`, member.end)
    if (end && end < start) throw invalidPlan(`members.${index}.end`, 'is before the start')
    const id = comparable(member.id)
    const dependents = (member.dependents ?? []).map(comparable)
    members.set(id, [...(members.get(id) ?? []), { start, end, dependents }])
  }
  const { payer, currency = 'USD' } = file
  const digits = { taxId: comparable(payer.taxId), zip: comparable(payer.zip) }
  const prices = { fees: feesOf(file), modifiers: modifiersOf(file) }
  return { payer: { ...payer, ...digits }, currency, ...prices, members }
}
