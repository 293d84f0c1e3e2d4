import { concatBytes, equalBytes } from '../../primitives/bytes.ts'
import { decisionEvent } from '../../primitives/calls/access.ts'
import type { DecisionEvent } from '../../primitives/calls/access.ts'
import { decode } from '../../primitives/codec.ts'
import type { Row } from '../../state/db/database.ts'
import type { IndexReader } from '../../state/db/indexes.ts'
import { rowKey } from '../../state/db/keyspace.ts'
import type { Location } from '../../state/db/keyspace.ts'
import type { MailboxAddress } from '../../vault/mailbox/mailbox.ts'
import { committedReceipt } from '../chain/chain-store.ts'
import type { ChainStore } from '../chain/chain-store.ts'
import type { TrailRows } from '../trail/trail-rows.ts'

/** Rows of the audit trail read at a time: a view of the database is only for moments (state/world/frozen-view.ts). */
const PAGE_ROWS = 4_000

/**
 * Whether a decision gives something a place in the mailbox: its details lie in section 0, keys in the sections that it permits. Any other address would be one of four thousand million
 * that who made a single request could fill.
 */
export function hasPlace({ decision, sections }: DecisionEvent, { section, kind }: Pick<MailboxAddress, 'section' | 'kind'>): boolean {
  if (kind === 'details') return section === 0
  return kind === 'key' && decision === 'permit' && sections.includes(section)
}

/** A committed decision and where it stands. */
export interface LocatedDecision { readonly location: Location; readonly decision: DecisionEvent }

/** The decision that a request transaction led to; undefined when it is not committed or asked for none. */
export function findDecision(store: ChainStore, request: Uint8Array): LocatedDecision | undefined {
  const found = committedReceipt(store, request)
  const event = found?.receipt.events.find(({ contract, name }) => contract === 'access' && name === 'decision')
  return found === undefined || event === undefined ? undefined : { location: found.location, decision: decode(decisionEvent, event.data) }
}

/**
 * The decision about a request as the audit trail of its subject keeps it, also when its receipt is gone: pruned, or older than the snapshot that this node began with.
 * `trail`: where it stands, the key of its row without the first byte.
 */
export async function findAudited(rows: IndexReader, request: Uint8Array, subject: Uint8Array): Promise<{ readonly row: Row; readonly trail: Uint8Array; readonly decision: DecisionEvent } | undefined> {
  const wanted = Buffer.from(request)
  const from = rowKey('auditBySubject', subject)
  // Longer than a place: past every row. Newest first, so that a recent decision needs no archive.
  for (let [to, left] = [concatBytes(from, new Uint8Array(15).fill(255)) as Uint8Array, 0]; left === 0;) {
    left = PAGE_ROWS
    for await (const { key, value } of rows.range({ from, to, reverse: true, limit: PAGE_ROWS })) {
      left--
      to = key
      // Decoding all would take many times as long.
      if (!Buffer.from(value.buffer, value.byteOffset, value.length).includes(wanted)) continue
      const decision = decode(decisionEvent, value)
      if (equalBytes(decision.request, request)) return { row: { key, value }, trail: key.subarray(1), decision }
    }
  }
  return undefined
}

/** The decision at a place that `findAudited` gave, at whichever node. */
export async function decisionAt(rows: TrailRows, trail: Uint8Array): Promise<DecisionEvent | undefined> {
  const row = await rows.get(rowKey('auditBySubject', trail))
  return row === undefined ? undefined : decode(decisionEvent, row)
}
