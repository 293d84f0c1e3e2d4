import { MISSING_DEFAULT } from './kernel/index.ts'
import type { DatasetDefinition } from './kernel/index.ts'
import { maybePlaces } from './kernel/arithmetic/numbers.ts'
import { refuse } from './kernel/refuse.ts'

/**
 * The rows with which an institution can answer whatever is asked of a data set: it commits to them before the first question, and a cell that a sum cannot take would leave a paid question
 * unanswered for good. Rows with a missing cell are refused or left out, as the definition says. Throws `ANONYMIZATION_CELL_MISSING`, `ANONYMIZATION_CELL_TYPE` naming row and column.
 */
export function answerableRows<R extends { readonly row: readonly string[] }>(columns: readonly string[], rows: readonly R[], { attributes, missing = MISSING_DEFAULT }: DatasetDefinition): R[] {
  // Identifiers only link persons; nobody asks about their values.
  const types = columns.map((column) => attributes.find(({ name, role }) => name === column && role !== 'identifier')?.type ?? 'categorical')
  return rows.filter(({ row }, at) => {
    const absent = row.findIndex((cell) => missing.markers.includes(cell))
    if (absent !== -1 && missing.treatment === 'drop-row') return false
    if (absent !== -1) return refuse('ANONYMIZATION_CELL_MISSING', { row: at + 1, column: columns[absent]!, rule: 'every cell is known' })
    const wrong = row.findIndex((cell, i) => types[i] !== 'categorical' && maybePlaces(types[i]!, cell) === undefined)
    return wrong === -1 || refuse('ANONYMIZATION_CELL_TYPE', { row: at + 1, column: columns[wrong]!, rule: `type ${types[wrong]!}` })
  })
}
