/** Brings the results of one test into a statement's unit, and says on which value they agree. */
import { LOINC_PREFIX, testOfLoinc } from '../../../clinical/terminology/tests.ts'
import type { Convert } from '../../../clinical/units/quantities.ts'
import { ucumCode } from '../../../clinical/units/spellings.ts'
import {
  coveredCodes,
  fixedPoint,
  type ResultTopic,
} from '../../../privacy/record-proofs/statement.ts'

interface Result {
  readonly value: number
  readonly unit: string
  /** Those of its codes that the topic covers, each as `system|code`. */
  readonly codes: readonly string[]
}

/** A result in the statement's unit. */
export interface Reading {
  /** The number to attest. */
  readonly value: number
  readonly unrounded: number
  /** The unit that it was converted from. It is empty if the laboratory used the statement's. */
  readonly from: string
}

/** HbA1c by the IFCC's method. Its per cent is on another scale than the usual one of the NGSP. */
const IFCC_HBA1C = `${LOINC_PREFIX}59261-8`
/**
 * The decimals to which laboratories report HbA1c. Guidelines pair 6.5 % with 48 mmol/mol, so the
 * unrounded 47.5 must not prove "under 48".
 */
const HBA1C_DECIMALS: ReadonlyMap<string, number> = new Map([
  ['%', 1],
  ['mmol/mol', 0],
])
/** The share by which one result may differ in two units, because a laboratory rounds each. */
const ROUNDING_TOLERANCE = 0.02

/** Returns undefined if the result cannot surely be given in the topic's unit. */
export function readInUnit(
  { value, unit, codes }: Result,
  topic: ResultTopic,
  convert: Convert | undefined,
): Reading | undefined {
  const asReported = { value, unrounded: value, from: '' }
  if (topic.otherCodes === undefined) return unit === topic.unit ? asReported : undefined
  const covered = coveredCodes(topic)
  const test = covered.map(testOfLoinc).find(Boolean)
  const from = ucumCode(unit, test) ?? unit
  const to = ucumCode(topic.unit, test) ?? topic.unit
  const isIfccOnly = codes.every((code) => code === IFCC_HBA1C)
  if (from === '' || (isIfccOnly && from.startsWith('%'))) return undefined
  if (from === to) return asReported
  const unrounded = convert?.(value, from, to, [
    ...codes,
    ...covered.map((code) => LOINC_PREFIX + code),
  ])
  if (unrounded === undefined) return undefined
  const decimals = test?.scale === 'hba1c' ? HBA1C_DECIMALS.get(to) : undefined
  const isRounded = decimals !== undefined && unrounded !== value
  return { value: isRounded ? Number(unrounded.toFixed(decimals)) : unrounded, unrounded, from }
}

/**
 * Returns the value of results that may each be the newest, or undefined if they differ. A laboratory
 * often reports one sample in two units. The number that needed no conversion then counts.
 */
export function agreedValue(readings: readonly Reading[]): number | undefined {
  const chosen = readings.reduce((first, each) => (each.from < first.from ? each : first))
  const agrees = ({ unrounded, from }: Reading): boolean =>
    from === chosen.from
      ? fixedPoint(unrounded) === fixedPoint(chosen.unrounded)
      : Math.abs(unrounded - chosen.unrounded) <= ROUNDING_TOLERANCE * Math.abs(chosen.unrounded)
  return readings.every(agrees) ? chosen.value : undefined
}
