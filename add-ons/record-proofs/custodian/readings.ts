/** Brings the results of one test into a statement's unit. */
import { LOINC_PREFIX, testOfLoinc } from '../../../clinical/terminology/tests.ts'
import type { Convert } from '../../../clinical/units/quantities.ts'
import { ucumCode } from '../../../clinical/units/spellings.ts'
import { SYSTEM } from '../../../interop/fhir/codings.ts'
import { coveredCodes, type ResultTopic } from '../../../privacy/record-proofs/statement.ts'

interface Result {
  readonly value: number
  readonly unit: string
  /** Those of its codes that the topic covers, each as `system|code`. */
  readonly codes: readonly string[]
}

/** HbA1c by the IFCC's method. Its per cent is on another scale than the usual one of the NGSP. */
const IFCC_HBA1C = [`${LOINC_PREFIX}59261-8`, `${SYSTEM.snomed}|999791000000106`]
/**
 * The decimals to which laboratories report HbA1c. Guidelines pair 6.5 % with 48 mmol/mol, so the
 * unrounded 47.5 must not prove "under 48".
 */
const HBA1C_DECIMALS: ReadonlyMap<string, number> = new Map([
  ['%', 1],
  ['mmol/mol', 0],
])

/** Returns undefined if the result cannot surely be given in the topic's unit. */
export function readInUnit(
  { value, unit, codes }: Result,
  topic: ResultTopic,
  convert: Convert | undefined,
): number | undefined {
  if (topic.otherCodes === undefined) return unit === topic.unit ? value : undefined
  const covered = coveredCodes(topic)
  const test = covered.map(testOfLoinc).find(Boolean)
  const from = ucumCode(unit, test) ?? unit
  const to = ucumCode(topic.unit, test) ?? topic.unit
  const isIfccOnly = codes.every((code) => IFCC_HBA1C.includes(code))
  if (from === '' || (isIfccOnly && from.startsWith('%'))) return undefined
  if (from === to) return value
  const unrounded = convert?.(value, from, to, [
    ...codes,
    ...covered.map((code) => LOINC_PREFIX + code),
  ])
  if (unrounded === undefined) return undefined
  const decimals = test?.scale === 'hba1c' ? HBA1C_DECIMALS.get(to) : undefined
  const isRounded = decimals !== undefined && unrounded !== value
  return isRounded ? Number(unrounded.toFixed(decimals)) : unrounded
}
