/**
 * Keeps when each of this institution's accounts last opened a chart (ADR 0223). The ledger's
 * decisions state the same facts. A patient's name is only kept as its reader has sealed it.
 */
import type { Purpose } from '../../../primitives/calls/purposes.ts'
import { DAY_MS } from '../../../primitives/time.ts'
import type { GatewayContext } from '../../core/context.ts'
import { BY_ACCOUNT, type Ended } from '../../core/lifetime.ts'
import type { Store } from '../../core/store.ts'

/** A reader's older openings are forgotten, so their charts open as if for the first time. */
export const OPENINGS_MAX = 4_000
const OPENINGS_BYTES_MAX = 1024 * 1024
const NAME_KEPT_MS = 30 * DAY_MS
/** A name was read a little before it was saved, and the ledger's clock is not the gateway's. */
const READING_MS_MAX = 60_000

export interface StoredOpening {
  readonly subject: string
  /** The reader has seen the chart as it was after this block. */
  readonly height: number
  readonly purpose: Purpose
  readonly openedMs: number
}

export interface StoredName {
  /** The patient's accounts. Any later erasure in them deletes the name, as it may be the Patient's. */
  readonly subjects: readonly string[]
  readonly box: string
  readonly untilMs: number
}

/** By the reader's account, newest first. There is one for each account and purpose. */
export const openingStore = (context: GatewayContext): Promise<Store<readonly StoredOpening[]>> =>
  context.store('openings', { patientsOf: BY_ACCOUNT, bytesMax: OPENINGS_BYTES_MAX })

function hasEnded({ subjects, untilMs }: StoredName, ended: Ended): boolean {
  const savedMs = untilMs - NAME_KEPT_MS
  const isErasedSince = (subject: string): boolean =>
    ended.hasPatient(subject) || ended.erasedAtMs(subject) > savedMs - READING_MS_MAX
  return ended.hasTime(untilMs) || subjects.some(isErasedSince)
}

/** By `nameKey`. */
export const nameStore = (context: GatewayContext): Promise<Store<StoredName>> =>
  context.store<StoredName>('opening-names', {
    patientsOf: ({ subjects }) => [...subjects],
    endsWhenClosed: true,
    expiresAt: ({ untilMs }) => untilMs,
    without: (name, ended) => (hasEnded(name, ended) ? undefined : name),
  })

export const nameKey = (reader: string, subject: string): string => `${reader} ${subject}`

export const storedName = (subjects: readonly string[], box: string): StoredName => ({
  subjects,
  box,
  untilMs: Date.now() + NAME_KEPT_MS,
})

/** The height up to which a reader has seen a chart for a purpose. Both accounts are in hex. */
export async function lastOpenedHeight(
  context: GatewayContext,
  reader: string,
  subject: string,
  purpose: Purpose,
): Promise<number | undefined> {
  const openings = await (await openingStore(context)).get(reader)
  return openings?.find((each) => each.subject === subject && each.purpose === purpose)?.height
}
