/** Reads what a mapping declares about a column's content. The claim of Safe Harbor rests on it. */
import { SteleError } from '../../primitives/error.ts'
import type { JsonObject } from '../fhir/json.ts'
import { CLINICAL_SYSTEMS } from './clinical-codes.ts'

export interface Range {
  readonly min: number
  readonly max: number
}

export interface Declaration {
  /** The values that a steward has read and allows. */
  readonly values?: readonly string[]
  /** The values to remove, however many people share them. */
  readonly omit?: readonly string[]
  /** The clinical code system of the values. */
  readonly system?: string
  readonly unit?: string
  readonly range?: Range
}

export const DECLARATION_KEYS = ['values', 'omit', 'system', 'unit', 'range'] as const
/** The unit of a score, or of numbers whose unit varies. It matches every unit of the source. */
export const ANY_UNIT = 'as recorded'

/** `member` is the column's place in the mapping. Throws `DEIDENTIFY_MAPPING`. */
export function readDeclaration(column: JsonObject, member: string): Declaration {
  const refuse = (key: string, rule: string): SteleError =>
    new SteleError({
      code: 'DEIDENTIFY_MAPPING',
      message: `the key ${key} of a column cannot be used`,
      details: { member: `${member}.${key}`, column: column['name'], rule },
    })
  const readList = (key: string): string[] => {
    const list = column[key] ?? []
    if (!Array.isArray(list) || list.some((item) => typeof item === 'object'))
      throw refuse(key, 'a list of texts, such as [mild, severe]')
    return list.map(String)
  }

  const { take = 'text', system, unit, range } = column
  const firstKey = DECLARATION_KEYS.find((key) => column[key] !== undefined)
  if (firstKey !== undefined && take !== 'text' && take !== 'number')
    throw refuse(firstKey, 'only with take: text or take: number')
  const knownSystem = CLINICAL_SYSTEMS.find((name) => name === system)
  if (knownSystem !== system) throw refuse('system', `one of ${CLINICAL_SYSTEMS.join(', ')}`)
  const declaration = {
    values: readList('values'),
    omit: readList('omit'),
    ...(knownSystem !== undefined && { system: knownSystem }),
  }
  if (unit === undefined && range === undefined) return declaration

  if (typeof unit !== 'string' || unit.trim() === '')
    throw refuse('unit', `a range needs a unit, such as kg, or "${ANY_UNIT}" for a score`)
  const isPair = Array.isArray(range) && range.length === 2 && range.every(Number.isFinite)
  if (!isPair || range[0] > range[1])
    throw refuse('range', 'the lowest and the highest number, such as [0, 300]')
  return { ...declaration, unit, range: { min: range[0], max: range[1] } }
}
