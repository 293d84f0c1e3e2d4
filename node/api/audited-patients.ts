/** Finds the patients of an institution who have an audit trail, also from before protocol 2. */
import { custodianMember } from '../../contracts/charts/read.ts'
import { readAccount, readerOf, takesPart } from '../../contracts/index.ts'
import { toHex } from '../../primitives/bytes.ts'
import { decisionEvent } from '../../primitives/calls/access.ts'
import { decode } from '../../primitives/codec.ts'
import { SteleError } from '../../primitives/error.ts'
import type { Caller } from '../../rpc/ports.ts'
import type { AuditedPatients } from '../../rpc/shapes/access.ts'
import { rowKey, spaceEnd } from '../../state/db/keyspace.ts'
import { heightOf } from '../../state/db/trail-catalog.ts'
import type { WorldState } from '../../state/world/world-state.ts'
import type { TrailRows } from '../trail/trail-rows.ts'
import { findOutageMark } from './outage-marks.ts'

/** A page ends after about this many trails, whoever they belong to. */
const TRAILS_PER_PAGE = 2_000

/** The cursor is the first two bytes of an id, too few to name another institution's patient. */
const groupOf = (id: Uint8Array): number => id[0]! * 256 + id[1]!

/** Walks down the index of trails, with one seek for the newest decision of each subject. */
export async function auditedPatients(
  world: Pick<WorldState, 'view'>,
  rows: TrailRows,
  { sinceMs, below }: { readonly sinceMs: number; readonly below: number | undefined },
  caller: Caller,
  trailsPerPage = TRAILS_PER_PAGE,
): Promise<AuditedPatients> {
  if (caller.kind !== 'auditor' || !takesPart(readerOf(world.view()), caller.member)) {
    const message = "only auditors may list their institution's audit trails"
    throw new SteleError({ code: 'RPC_FORBIDDEN', message })
  }
  const newestBefore = await rows.descend(rowKey('auditBySubject'), sinceMs)
  const items: string[] = []
  let group = below
  let to =
    below === undefined
      ? spaceEnd('auditBySubject')
      : rowKey('auditBySubject', Uint8Array.of(below >> 8, below & 255))
  for (let seen = 0; ; seen++) {
    const row = await newestBefore(to)
    if (row === undefined) return { items, next: null }
    const { request, subject, until } = decode(decisionEvent, row.value)
    if (seen >= trailsPerPage && groupOf(subject) !== group) return { items, next: group! }
    group = groupOf(subject)
    to = rowKey('auditBySubject', subject)
    const reader = readerOf(world.view())
    const account = readAccount(reader, subject)
    const isOurs =
      account?.kind === 'patient' && custodianMember(reader, account.member) === caller.member
    if (!isOurs) continue
    // A decision never ends before it was made. But a read of an outage can be older than the
    // entries before it, which are only known to precede its report.
    const mark = until < sinceMs && (await findOutageMark(rows, request, heightOf(row.key)))
    if ((mark ? mark.reportedMs : until) >= sinceMs) items.push(toHex(subject))
  }
}
