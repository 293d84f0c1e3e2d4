/** A payer's plan: its fee schedule, coverage rules and members. See docs/add-ons/claims.md#claim-formats. */
import { Type, type Static } from 'typebox'
import { CLOSED } from '../../../primitives/closed-object.ts'
import { SteleError } from '../../../primitives/error.ts'
import { refusal } from './errors.ts'
import type { Cents, Payer } from './model.ts'
import { dayOf, parseCharge, parseUnits } from './values.ts'

export interface Fee {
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

function percentAt(field: string, value: string): number {
  const hundredths = numberAt(field, value.replace(/ ?%$/, ''))
  if (hundredths > 100_00) throw invalidPlan(field, 'must be at most 100')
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
  return { payer: { ...payer, ...digits }, currency, fees: feesOf(file), members }
}
