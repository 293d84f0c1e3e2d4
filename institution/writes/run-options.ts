/** The options that an `ImportRun` takes, and the counts that it reports to its caller. */
import type { PlannedResource } from '../../interop/fhir/import/plan.ts'
import type { RecordScope } from '../charts/record-lookup.ts'
import type { StoredRecord } from './chart-writes.ts'
import type { PackImportOptions } from './pack-import.ts'

/** What became of an import. A resource that goes to several charts counts in each. */
export interface ImportCounts {
  /** Patients who got an account. */
  readonly enrolled: number
  /** New record versions. The next three are among them. */
  readonly stored: number
  /** Those that follow an earlier version of their record. */
  readonly newVersions: number
  readonly inDirectory: number
  /** Those that an ordinary consent does not open. */
  readonly closed: number
  readonly alreadyStored: number
}

/** How far an import has come, over all its accounts. */
export interface ImportProgress {
  /** The resources of the accounts that it has begun. */
  readonly offered: number
  /** New versions in the packs that were sent. They count as stored once they are visible. */
  readonly sent: number
  readonly stored: number
}

export interface RunCallbacks extends Pick<PackImportOptions, 'by'> {
  /**
   * Called with each account's resources at their final levels, before they are stored. For those
   * that the update rules make, which are final only then, it is called afterwards. Callbacks get
   * those as they were sent, or else without content: merged content stays in the custodian.
   */
  readonly onAccount?: (subject: Uint8Array, resources: readonly PlannedResource[]) => void
  /** Called for each new record version, once it is committed and visible. */
  readonly onStored?: (
    subject: Uint8Array,
    resource: PlannedResource,
    stored: StoredRecord,
    all: ImportProgress,
  ) => void
  /** Called after each pack, with how many of the account's new versions have been sent. */
  readonly onProgress?: (
    subject: Uint8Array,
    sent: number,
    total: number,
    all: ImportProgress,
  ) => void
}

export interface RunOptions extends RunCallbacks, Pick<RecordScope, 'source'> {
  /** The custodian is to update the search index without being asked again. */
  readonly indexSoon: boolean
  /**
   * Lets a write with nothing left to raise return before its labels are finished, and gets the
   * error if finishing fails. The chart's next write or backup makes up for that. Only a
   * long-running process may give it.
   */
  readonly onLateFailure?: (error: unknown) => void
}
