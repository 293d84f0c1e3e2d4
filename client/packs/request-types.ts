/** A request for one page of a chart, and the ledger's decision on it. */
import type {
  Capacity,
  EntryPart,
  OpenedEvent,
} from '../../primitives/calls/charts/chart-requests.ts'
import type { Action, CoarseClass, Purpose } from '../../primitives/calls/index.ts'
import type { AuditDetails } from '../../privacy/audit-details.ts'
import type { SealKeyPair } from '../../privacy/seal.ts'
import type { AccessDecision } from '../actions/request-access.ts'
import type { OpenedPage, OpenOptions } from './open-entries.ts'

/** Where a page begins: after this slot, or at the start if `pack` is empty. */
export interface ChartCursor {
  readonly pack: Uint8Array
  readonly slot: number
  /** Set in a chart that is read by volumes. */
  readonly volume?: Uint8Array
}

export interface ChartRequestInput {
  readonly subject: Uint8Array
  readonly purpose: Purpose
  /** A purpose outside HL7's list, such as one study. Only a consent that names it then counts. */
  readonly localPurpose?: { readonly system: string; readonly code: string }
  /** Who asks, on which device and why. Sealed to the patient and the auditors. */
  readonly details: AuditDetails
  /** Default: `read`. */
  readonly action?: Action
  /** Default: `descriptor` for the action `query`, otherwise `body`. */
  readonly part?: EntryPart
  /** Only entries of these classes. */
  readonly classes?: readonly CoarseClass[]
  /** Only these records, at most 2,048. */
  readonly records?: readonly Uint8Array[]
  /** Only in an outage: this version of the one record in `records`. Default: the newest. */
  readonly version?: number
  /** Only entries stored or relabelled above this height. */
  readonly changedAfter?: number
  /** The `next` of the previous page. */
  readonly after?: ChartCursor | null
  /** Seal keys of further auditors. Those of the patient's institution are always included. */
  readonly auditors?: readonly Uint8Array[]
  /** Default: `self`. A recovery also passes the key pair that it announced. */
  readonly capacity?: Capacity
  readonly readerKeys?: SealKeyPair
}

export interface ChartDecision extends AccessDecision {
  readonly opened: OpenedEvent
  /** Pass it as `after` to get the next page. Null on the last page. */
  readonly next: ChartCursor | null
  /** Set if the own node has decided in an outage. `receipt` is then empty. */
  readonly outage?: {
    readonly sinceMs: number
    /** When each entry was stored, in the order of `opened`. */
    readonly timesMs: readonly number[]
    open(options: OpenOptions): Promise<OpenedPage>
  }
}
