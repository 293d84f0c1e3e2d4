/** Lists the appointments that a departed member's staff made, for the member that succeeds it. */
import { custodianMember } from '../../../contracts/charts/read.ts'
import { representationOf } from '../../../contracts/guardians/read.ts'
import { appointments, nominations } from '../../../contracts/guardians/tables.ts'
import { readerOf } from '../../../contracts/index.ts'
import { members } from '../../../contracts/membership/tables.ts'
import { equalBytes, toHex } from '../../../primitives/bytes.ts'
import { guardiansEvents } from '../../../primitives/calls/guardians.ts'
import { notice } from '../../../primitives/calls/notices.ts'
import { decode } from '../../../primitives/codec.ts'
import { SteleError } from '../../../primitives/error.ts'
import type { InheritedQuery } from '../../../rpc/methods/family.ts'
import type { Caller } from '../../../rpc/ports.ts'
import type { InheritedAppointments } from '../../../rpc/shapes/family.ts'
import { PAGE_LIMITS, readPage, type IndexReader } from '../../../state/db/indexes.ts'
import type { NodeView } from '../node-view.ts'

/** Reads one page of the departed member's notices, and returns the appointments that they tell of. */
export async function listInherited(
  { parts: { world, clock } }: NodeView<'clock' | 'world'>,
  notices: IndexReader,
  { departed, withEnded, after }: InheritedQuery,
  caller: Caller,
): Promise<InheritedAppointments> {
  const reader = readerOf(world.view())
  const keepsCharts =
    caller.kind === 'institution' && custodianMember(reader, departed) === caller.member
  if (!keepsCharts) {
    const message = "only the institution that keeps that member's charts may list its appointments"
    throw new SteleError({ code: 'RPC_FORBIDDEN', message })
  }
  const { rows, next } = await readPage(notices, {
    space: 'noticeByAccount',
    order: 'oldest',
    owner: reader.get(members, departed)!.account,
    atHeight: world.height,
    limit: PAGE_LIMITS.rowsMax,
    after,
  })
  const present = readerOf(world.view())
  const items = rows.flatMap(({ value }) => {
    const { contract, name, data } = decode(notice, value)
    if (contract !== 'guardians' || name !== 'installed') return []
    const { subject, representative, petition } = decode(guardiansEvents.installed, data)
    const acting = representationOf(present, subject, representative, BigInt(clock.nowMs()))
    const isInForce = acting !== undefined && equalBytes(acting.basis, petition)
    if (!isInForce && withEnded !== true) return []
    const { level } = present.get(appointments, subject, representative)!
    const askedMs = Number(present.get(nominations, petition)!.startedMs)
    return [{ subject: toHex(subject), representative: toHex(representative), level, askedMs }]
  })
  return { items, next }
}
