/** What a reader asks of a chart, and what it gets. */
import type { SteleError } from '../../primitives/error.ts'
import type { Account } from '../account.ts'
import type { ChartRequestInput } from '../packs/request-types.ts'
import type { SendOptions } from '../actions/send-transaction.ts'
import type { WaitOptions } from '../actions/wait-for-receipt.ts'
import type { ShareFault } from '../packs/collect-keys.ts'
import type { Descriptor } from '../packs/descriptor.ts'
import type { ChartFilter } from './filter.ts'

export const CHART_READ_DEFAULTS = {
  /** The most content of one file, and of the hits of one search. */
  bytesMax: 512 * 1024 * 1024,
  /** How long the custodian of format 1 records has to release a key. */
  custodianWaitMs: 8_000,
} as const

export interface ChartInput
  extends
    ChartFilter,
    Pick<
      ChartRequestInput,
      'subject' | 'purpose' | 'localPurpose' | 'details' | 'action' | 'part' | 'auditors'
    > {
  /**
   * Default: `self`, which is one's own chart or a consent. `emergency` needs the purpose BTG, and
   * `guardian` needs FAMRQT or PWATRNY. For format 1 records the ledger infers it from the purpose.
   */
  readonly capacity?: 'self' | 'emergency' | 'guardian'
}

export interface ChartOptions extends SendOptions, WaitOptions {
  /** The longest wait for keys, in ms. Default: 10 s for shares (3 s if `partial`), 8 s for a custodian. */
  readonly keyWaitMs?: number
  /** If some packs do not open, reads the rest and lists their records in `missing`. By default it throws. */
  readonly partial?: boolean
  /** The most decisions for one pass over the chart. Default: no limit. */
  readonly pagesMax?: number
  /** The most content to read from one account. Default: no limit, but 512 MiB for one file. */
  readonly bytesMax?: number
  /** Reports on the format 1 records, which are read one by one. */
  readonly onProgress?: (done: number, total: number) => void
  /** With a filter that keeps a result, also reads the records that could withdraw it, and gets each. */
  readonly onReport?: (resource: ChartResource) => void
  /** Only for break-glass: called if format 1 records may wait for the second step. */
  readonly onOlderAtSecondStep?: () => void
  /** Gets the patient's accounts that the reader may open, the survivor of a merge first. */
  readonly onAccounts?: (accounts: readonly Uint8Array[]) => void
}

export interface WholeChartOptions extends ChartOptions {
  /** Gets each resource as it arrives, and returns what the result holds in its place. */
  readonly keep?: (resource: ChartResource) => ChartResource
  /**
   * Only for `openChart`: called when a long chart must be read whole at its opening. With it, `keep`
   * gets the Patient, allergies, medicines and problems before the other records.
   */
  readonly onReadingWhole?: () => void
}

/** The institution that a resource comes from. */
export interface ChartSource {
  readonly member: number
  readonly name: string
}

export interface ChartResource {
  readonly subject: Uint8Array
  /** The survivor, if `subject` was merged into another account. */
  readonly mergedInto?: Uint8Array
  readonly record: Uint8Array
  readonly version: number
  /** 1, unless a format 1 record has several sections of content. 0 if only descriptors were read. */
  readonly section: number
  readonly format: 1 | 2
  readonly source: ChartSource
  readonly descriptor: Descriptor
  /** The content as it was stored. Absent if only descriptors were asked for. */
  readonly bytes?: Uint8Array
}

/** A permitted record that could not be read. */
export interface MissingRecord {
  readonly subject: Uint8Array
  readonly record: Uint8Array
  readonly format: 1 | 2
  readonly source: ChartSource
  /**
   * The error code, such as `CLIENT_KEY_NOT_RELEASED` if the custodian is down.
   * `CLIENT_RECORD_LOST` means that its loss was accepted, so that trying again does not help.
   */
  readonly code: string
}

/**
 * A hospital has acknowledged HL7 v2 messages that it has not applied for minutes. Nobody else can
 * tell whose they are, so any chart that it keeps may lack results or corrections.
 */
export interface UnappliedMessages {
  readonly source: ChartSource
  /** When the oldest of them came, in ms since the epoch. */
  readonly sinceMs: number
}

export interface ChartContents {
  /** Newest clinical date first. */
  readonly resources: readonly ChartResource[]
  /** If this is not empty, the chart is incomplete. */
  readonly missing: readonly MissingRecord[]
  /** If this is set, the chart may be incomplete. It is the node's word, and has no proof. */
  readonly unapplied?: readonly UnappliedMessages[]
  /** The holders that gave wrong shares or none. The keys came from the others. */
  readonly faults: readonly ShareFault[]
  /** The chart decisions, which are in the patient's audit trail. */
  readonly requests: readonly Uint8Array[]
}

export interface MergedChartInput extends Omit<ChartInput, 'subject'> {
  /** The accounts of one person. A patient reads each of their own as that `account`. */
  readonly accounts: readonly { readonly subject: Uint8Array; readonly account?: Account }[]
}

/** An account that was not asked for, and that its hospital has merged with the account `via`. */
export interface AddedAccount {
  readonly subject: Uint8Array
  readonly via: Uint8Array
}

export interface MergedChart extends ChartContents {
  readonly added?: readonly AddedAccount[]
  /** The accounts that could not be read. If this is not empty, the chart is incomplete. */
  readonly failed: readonly { readonly subject: Uint8Array; readonly error: SteleError }[]
}
