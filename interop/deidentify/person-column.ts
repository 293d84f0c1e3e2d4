import { toHex } from '../../primitives/bytes.ts'
import type { Mapping } from './mapping.ts'

/** Name of the column that tells which rows are one person's. */
export const PERSON_COLUMN = 'person'

/**
 * Whether a person may have several rows, as with a row for each condition. Identifiers are gone, so without a column for it nobody could see that k rows are one person's.
 * Patients appear once; for a flat table, see `pseudonymColumn`.
 */
export function hasPersonColumn({ rows }: Pick<Mapping, 'rows'>): boolean {
  return rows !== 'Patient' && rows !== 'Row'
}

/** A random word for a person in one table: not made from anything known of them (45 CFR §164.514(c)), kept nowhere, and another in the next table. */
export function personWord(): string {
  return toHex(crypto.getRandomValues(new Uint8Array(8)))
}
