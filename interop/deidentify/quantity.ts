/** Reads a value together with the comparator and the unit of the Quantity that holds it. */
import { asObject, asText } from '../fhir/json.ts'
import type { ColumnMapping, Mapping } from './mapping.ts'
import { valuesAlong, type PathStep } from './path.ts'

export interface QuantityValue {
  readonly value: unknown
  /** `<`, `<=`, `>=` or `>`: the true value lies beyond this one. */
  readonly comparator?: string | undefined
  readonly unit?: string | undefined
}

/** A laboratory's `>14` or `< 0.5`, where a number was expected. */
export const isBound = (value: unknown): boolean =>
  typeof value === 'string' && /^\s*(?:[<>]=?|[≤≥])\s*-?[.,]?\d/.test(value)

export function readingsAlong(root: unknown, path: readonly PathStep[]): QuantityValue[] {
  if (path.length < 2 || path.at(-1)!.name !== 'value')
    return valuesAlong(root, path).map((value) => ({ value }))
  return valuesAlong(root, path.slice(0, -1)).flatMap((parent) => {
    const { comparator, code, unit } = asObject(parent) ?? {}
    return valuesAlong(parent, path.slice(-1)).map((value) => ({
      value,
      comparator: asText(comparator),
      unit: asText(code) ?? asText(unit),
    }))
  })
}

/** Whether another column of the same row exports the comparator of this column's Quantity. */
export function hasComparatorColumn(column: ColumnMapping, { rows, columns }: Mapping): boolean {
  const quantityOf = ({ from, path, where }: ColumnMapping): string =>
    JSON.stringify([from, path.slice(0, -1), where])
  return (
    column.from === rows &&
    columns.some(
      (other) =>
        other.take === 'text' &&
        other.path.at(-1)?.name === 'comparator' &&
        quantityOf(other) === quantityOf(column),
    )
  )
}
