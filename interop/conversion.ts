/** What every converter from another clinical format to FHIR R4 returns. */

export interface Conversion {
  /** A FHIR collection Bundle of one patient, as JSON. */
  readonly bundle: Uint8Array
  /** Names of the segments, fields or sections that were not mapped, with counts; never values. */
  readonly unmapped: readonly string[]
  readonly warnings: readonly string[]
}
