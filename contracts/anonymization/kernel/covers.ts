import type { AttributeDefinition, DatasetDefinition } from './definition.ts'
import type { ReleasedQuasi } from './release.ts'
import { yardstick } from './yardstick.ts'

/**
 * Tells for each generalised value of a column whether it holds what an original cell says (1): the cell's number lies in the range, its leaf below the node, its text in the set. The values are measured
 * once, when it is made, and not for every cell.
 */
export function cellCover(attribute: AttributeDefinition, definition: DatasetDefinition, column: ReleasedQuasi): (cell: string) => Uint8Array {
  const measure = yardstick(attribute, definition, column)
  const leaves = attribute.hierarchy?.leafOf
  const outer = column.values.map((value) => (value.kind === 'any' ? 'any' : measure(value)))
  return (cell) => {
    const inner = measure({ kind: 'exact', text: cell })
    if (inner?.hasGap) return Uint8Array.from(outer, (value) => Number(value !== 'any' && value?.hasGap === true))
    const isKnown = leaves === undefined || leaves.has(cell)
    return Uint8Array.from(outer, (value) => Number(value === 'any' ? isKnown : value !== undefined && inner !== undefined && value.low <= inner.low && inner.high <= value.high && (value.members?.includes(inner.low) ?? true)))
  }
}
