import type { Confidentiality } from '../labels/verdict.ts'
import { emptyCounts } from './inventory.ts'
import type { KindCounts } from './inventory.ts'

export type SkipReason = 'enteredInError' | 'refuted' | 'superseded' | 'deleted' | 'notDone'

/** What a de-identification did, by counts alone: no value of a record stands in it. */
export interface DeidentifyReport {
  /** FHIR files or flat tables. */
  readonly sources: number
  readonly resources: number
  readonly persons: number
  /** Appearances left out with their rows, because the person had appeared before. */
  readonly passedOver: number
  readonly rows: number
  /** Resources of the row type whose patient is not in the sources: their rows lack what stands in the patient. */
  readonly orphans: number
  /** Resources of other types that the mapping reads, whose patient is not in the sources: they are in no row. */
  readonly withoutPatient: number
  /** Resources of the types that the mapping reads, left out because they do not hold. */
  readonly skipped: Record<SkipReason, number>
  /** The highest level in the table, and the persons and the resources or flat rows that the ceiling kept out. */
  readonly confidentiality: { highest: Confidentiality; readonly ceiling: Confidentiality | null; withheldPersons: number; withheldResources: number }
  /** Values found in the sources, by kind. Nothing of them leaves, but what `generalised` counts. */
  readonly found: KindCounts
  /** Values that left in a coarser form. */
  readonly generalised: { ages: number; agesPooled: number; years: number; yearsPooled: number; datesShifted: number; zip3: number; zip3Restricted: number }
  /** Cells emptied because their value looked like an identifier, named the person or told an age over 89, by kind. */
  readonly screened: KindCounts
  /** Per column, in order. `comparators`: bounds such as >14 that were left empty. `matched`: resources that passed its filter. `units`: distinct units among its numbers. `freeText`: rare texts. `phrases`: written cells of several words. `doubtful`: written cells that need review. */
  readonly columns: { readonly name: string; missing: number; screened: number; unreadable: number; comparators: number; matched: number; units: number; freeText: number; phrases: number; doubtful: number; outOfRange: number; doubtfulAges?: number }[]
}

export type ReportDraft = { -readonly [name in keyof DeidentifyReport]: DeidentifyReport[name] }

export function emptyReport(columns: readonly string[], ceiling: Confidentiality | undefined): ReportDraft {
  return {
    withoutPatient: 0, skipped: { enteredInError: 0, refuted: 0, superseded: 0, deleted: 0, notDone: 0 }, confidentiality: { highest: 'N', ceiling: ceiling ?? null, withheldPersons: 0, withheldResources: 0 },
    sources: 0, resources: 0, persons: 0, passedOver: 0, rows: 0, orphans: 0, found: emptyCounts(), screened: emptyCounts(),
    generalised: { ages: 0, agesPooled: 0, years: 0, yearsPooled: 0, datesShifted: 0, zip3: 0, zip3Restricted: 0 },
    columns: columns.map((name) => ({ name, missing: 0, screened: 0, unreadable: 0, comparators: 0, matched: 0, units: 0, freeText: 0, phrases: 0, doubtful: 0, outOfRange: 0 })),
  }
}
