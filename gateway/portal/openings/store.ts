/**
 * Keeps when each of this institution's accounts last opened a chart (ADR 0223). The ledger's
 * decisions state the same facts. A patient's name is only kept as its reader has sealed it.
 */
import type { Purpose } from '../../../primitives/calls/purposes.ts'
import { DAY_MS } from '../../../primitives/time.ts'
import type { GatewayContext } from '../../core/context.ts'
import { BY_ACCOUNT } from '../../core/lifetime.ts'
import type { Store } from '../../core/store.ts'

/** A reader's older openings are forgotten, so their charts open as if for the first time. */
export const OPENINGS_MAX = 4_000
const OPENINGS_BYTES_MAX = 1024 * 1024
const NAME_KEPT_MS = 30 * DAY_MS

export interface StoredOpening {
  readonly subject: string
  /** The reader has seen the chart as it was after this block. */
  readonly height: number
  readonly purpose: Purpose
  readonly openedMs: number
}

export interface StoredName {
  /** The patient's accounts. The erasure of any of them deletes the name. */
  readonly subjects: readonly string[]
  readonly box: string
  readonly untilMs: number
}

/** By the reader's account, newest first. */
export const openingStore = (context: GatewayContext): Promise<Store<readonly StoredOpening[]>> =>
  context.store('openings', { patientsOf: BY_ACCOUNT, bytesMax: OPENINGS_BYTES_MAX })

/** By `nameKey`. */
export const nameStore = (context: GatewayContext): Promise<Store<StoredName>> =>
  context.store<StoredName>('opening-names', {
    patientsOf: ({ subjects }) => [...subjects],
    endsWhenClosed: true,
    expiresAt: ({ untilMs }) => untilMs,
  })

export const nameKey = (reader: string, subject: string): string => `${reader} ${subject}`

export const storedName = (subjects: readonly string[], box: string): StoredName => ({
  subjects,
  box,
  untilMs: Date.now() + NAME_KEPT_MS,
})

/** The height up to which a reader has seen a chart in the portal. Both accounts are in hex. */
export async function lastOpenedHeight(
  context: GatewayContext,
  reader: string,
  subject: string,
): Promise<number | undefined> {
  const openings = await (await openingStore(context)).get(reader)
  return openings?.find((each) => each.subject === subject)?.height
}
