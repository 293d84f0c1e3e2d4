/** What the search for each write's charts takes and returns. */
import type { BundleReferences } from '../shared/bundle-references.ts'
import type { Lookups } from '../shared/lookups.ts'
import type { RefusalsByWrite } from '../shared/outcome.ts'
import type { UnfiledPlaces, PlacedWrite } from '../shared/targets.ts'
import type { Write } from '../shared/write.ts'

export interface ChartFinderParts {
  readonly bundle: BundleReferences
  readonly lookups: Pick<Lookups, 'patient' | 'match' | 'chartOf' | 'checkIdentifier'>
  /** The account of each Patient resource. */
  readonly accounts: ReadonlyMap<Write, string>
  /** The institution's own account. */
  readonly institutionChart: string
  /** Whether a practitioner or the like is at level U. A labelled one stays with its patient. */
  readonly isUnlabelled: (write: Write) => boolean
  /** Whether a write without a chart may go to the catalogue or the uploads. */
  readonly mayStandAlone: (write: Write, refusals: RefusalsByWrite) => boolean
  /** Returns the write in the right one of its patient's merged accounts. */
  readonly moveAfterMerge: (placed: PlacedWrite) => Promise<PlacedWrite>
  /** The writes of the request that have been refused so far. */
  readonly refusals: RefusalsByWrite
  readonly unfiledPlaces: UnfiledPlaces
}

export interface FoundCharts {
  /** One for each write, in order. */
  readonly placed: readonly PlacedWrite[]
  /** The earlier refusals, and those of the writes that fit no chart. */
  readonly refusals: RefusalsByWrite
}
