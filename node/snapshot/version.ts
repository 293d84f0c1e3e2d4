/** Chooses the version of a snapshot's manifest, so that all members write the same one. */
import { readerOf } from '../../contracts/index.ts'
import { protocolAt } from '../../contracts/membership/protocol.ts'
import { PAGED_SNAPSHOTS_PROTOCOL } from '../../primitives/protocol.ts'
import type { RowReader } from '../../state/db/database.ts'
import { rowKey } from '../../state/db/keyspace.ts'
import { PAGED_VERSION } from '../../state/snapshot/format.ts'

/** `rows` is the state after the block at `height`. The protocol which that block ran decides. */
export function manifestVersion(rows: Pick<RowReader, 'get'>, height: number): number {
  const state = readerOf({ get: (key) => rows.get(rowKey('value', key)) })
  return protocolAt(state, BigInt(height)) >= PAGED_SNAPSHOTS_PROTOCOL ? PAGED_VERSION : 1
}
