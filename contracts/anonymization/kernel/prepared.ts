/** A table in the form on which the anonymization works. */
import type { CodedColumn, NumericColumn, PayloadColumn } from './coding.ts'
import type { DatasetDefinition } from './definition.ts'

/** A table ready for the algorithms: ranks instead of text. All columns have `rowCount` codes, in the order of the original rows that were kept. */
export interface Prepared {
  readonly rowCount: number
  readonly droppedCount: number
  /** Original row (0-based) of each kept row; undefined when none was dropped. */
  readonly kept: Int32Array | undefined
  /** The person of each kept row; undefined when each row is another person. */
  readonly persons: Int32Array | undefined
  /** Quasi-identifiers in the order of the definition. */
  readonly quasi: readonly CodedColumn[]
  /** Sensitive and insensitive columns in the order of the definition. */
  readonly payload: readonly PayloadColumn[]
  /** The columns that statistics are asked of, in that order. */
  readonly numeric: readonly NumericColumn[]
  readonly definition: DatasetDefinition
}
