/**
 * Leaves out of a limited representative's notices the erasures of single records, and out of a
 * patient's the exports from before she had a trail.
 */
import { viewerLevel } from '../../../contracts/consent/visibility.ts'
import { repeatedExports } from '../../../contracts/guardians/trail-exports.ts'
import { accounts } from '../../../contracts/identity/accounts.ts'
import { mergeRowOf } from '../../../contracts/identity/merges/tables.ts'
import { readerOf } from '../../../contracts/index.ts'
import { equalBytes, u64Bytes } from '../../../primitives/bytes.ts'
import { chartsEvents } from '../../../primitives/calls/charts/charts.ts'
import { guardiansEvents } from '../../../primitives/calls/guardians.ts'
import { notice } from '../../../primitives/calls/notices.ts'
import { decode } from '../../../primitives/codec.ts'
import type { PageRow } from '../../../state/db/indexes.ts'
import { rowKey } from '../../../state/db/keyspace.ts'
import type { NoticeSource } from './notice-source.ts'

type World = Pick<NoticeSource, 'rows' | 'view'>

/**
 * Whether an account may see one of its own notices. If a representative were told of an erasure and
 * missed no record, he would know that the chart held one above his level.
 */
export async function isNoticeShown(
  world: World,
  owner: Uint8Array,
  row: PageRow,
): Promise<boolean> {
  const { contract, name, data } = decode(notice, row.value)
  if (contract === 'guardians' && name === 'trailsExported') return coversTrail(world, owner, row)
  if (contract !== 'charts') return true
  const { erasure, subject } =
    name === 'erasureAnnounced'
      ? decode(chartsEvents.erasureAnnounced, data)
      : decode(chartsEvents.erasureSettled, data)
  if (viewerLevel(readerOf(world.view()), subject, owner) === 'V') return true
  return wasAnnouncedForWholeChart(world, owner, erasure, row.height)
}

/** Whether the patient, or an account merged with hers, existed at the last export that the notice covers. */
function coversTrail(world: World, patient: Uint8Array, row: PageRow): boolean {
  const reader = readerOf(world.view())
  const { timeMs, data } = decode(notice, row.value)
  const { actor } = decode(guardiansEvents.trailsExported, data)
  const lastHeight = reader.get(repeatedExports, actor, timeMs) ?? BigInt(row.height)
  return mergeRowOf(reader, patient).group.some(
    ({ account }) => reader.get(accounts, account)!.createdHeight <= lastHeight,
  )
}

/** Searches the owner's notices, because the state forgets the records of a settled erasure. */
async function wasAnnouncedForWholeChart(
  world: World,
  owner: Uint8Array,
  erasure: Uint8Array,
  atHeight: number,
): Promise<boolean> {
  const from = rowKey('noticeByAccount', owner, u64Bytes(0))
  const to = rowKey('noticeByAccount', owner, u64Bytes(atHeight + 1))
  // Whole pages would open archives that are older than the announcement.
  for await (const { value } of world.rows().range({ from, to, reverse: true })) {
    const { transaction, contract, name, data } = decode(notice, value)
    if (contract === 'charts' && name === 'erasureAnnounced' && equalBytes(transaction, erasure))
      return decode(chartsEvents.erasureAnnounced, data).all
  }
  return false
}
