/** One chart request: one decision on many entries of one account, and their decryption. */
import { toHex } from '../../primitives/bytes.ts'
import type { Capacity, EntryPart, OpenedEvent } from '../../primitives/calls/chart-requests.ts'
import type { Action, CoarseClass, Purpose } from '../../primitives/calls/index.ts'
import type { AuditDetails } from '../../privacy/audit-details.ts'
import type { SealKeyPair } from '../../privacy/seal.ts'
import type { Client } from '../create-client.ts'
import { clientError } from '../errors.ts'
import { decideChart } from '../packs/decide-chart.ts'
import { openEntries } from '../packs/open-entries.ts'
import type { OpenedPage, OpenOptions } from '../packs/open-entries.ts'
import type { AccessDecision } from './request-access.ts'
import type { SendOptions } from './send-transaction.ts'
import type { WaitOptions } from './wait-for-receipt.ts'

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
}

/** Asks for one page of a chart, waits until the decision is final, and deposits the details. */
export async function requestChart(
  client: Client,
  input: ChartRequestInput,
  options: SendOptions & WaitOptions = {},
): Promise<ChartDecision> {
  const { decided, deposit } = await decideChart(client, input, options)
  await deposit()
  return decided
}

/** Decrypts what a decision opened. It can be repeated until the permit ends. */
export async function openChartPage(
  client: Client,
  { request, decision, opened, readerKeys }: Omit<ChartDecision, 'next' | 'receipt'>,
  options: OpenOptions = {},
): Promise<OpenedPage> {
  if (decision.decision === 'deny') {
    throw clientError('CLIENT_ACCESS_DENIED', { details: { request: toHex(request) } })
  }
  const part = decision.sections.includes(1) ? 'body' : 'descriptor'
  return openEntries(client, { opened, part, readerKeys }, options)
}
