/**
 * Reads an institution's unfinished compactions with proofs, and completes or undoes them. A
 * compaction copies the entries of a chart's small packs into one pack.
 */
import { sendAndWait } from '../../client/actions/wait-for-receipt.ts'
import type { Client, SignedOptions } from '../../client/create-client.ts'
import {
  compactionList,
  compactionQueues,
  compactions,
} from '../../contracts/charts/compaction-tables.ts'
import { isSettled as isCompletedOrUndone } from '../../contracts/charts/placement.ts'
import { custodianMember } from '../../contracts/charts/read.ts'
import { packs } from '../../contracts/charts/tables.ts'
import { governanceTable } from '../../contracts/membership/tables.ts'
import { remoteState } from '../../datasets/remote-state.ts'
import type { CompactionRow } from '../../primitives/calls/charts/compactions.ts'
import type { BlobRef } from '../../privacy/blob.ts'

const BATCH = 32

/**
 * The list of compactions for the subjects that one member enrolled. It has `count` positions, and
 * the unfinished compactions are at position `first` or later.
 */
export interface Queue {
  readonly enroller: number
  readonly first: number
  readonly count: number
}

export interface OpenCompaction extends CompactionRow, BlobRef {
  readonly pack: Uint8Array
}

/** Reads the member's own queue, and those of the members that it succeeds. */
export function readCompactionQueues(
  client: Client,
  member: number,
  options: SignedOptions = {},
): Promise<Queue[]> {
  return remoteState(client, 'linearizable', options).read((reader) => {
    const length = reader.get(governanceTable)!.nextMember - 1
    return Array.from({ length }, (_, i) => i + 1).flatMap((enroller) => {
      if (custodianMember(reader, enroller) !== member) return []
      // A member without a row has had no compaction, so its queue is empty.
      return [{ first: 0, count: 0, ...reader.get(compactionQueues, enroller), enroller }]
    })
  })
}

/**
 * Yields the planned and active compactions, oldest first. From position `allFrom` on, it yields
 * completed and undone ones too.
 */
export async function* openCompactions(
  client: Client,
  { enroller, first, count }: Queue,
  options: SignedOptions = {},
  allFrom = count,
): AsyncGenerator<OpenCompaction> {
  for (let from = Math.min(first, allFrom); from < count; from += BATCH) {
    const positions = Array.from({ length: Math.min(BATCH, count - from) }, (_, i) => from + i)
    const state = remoteState(client, 'rising', options)
    const batch = await state.readEach(positions, (reader, position) => {
      const pack = reader.get(compactionList, enroller, position)!
      const row = reader.get(compactions, pack)!
      if (isCompletedOrUndone(row) && position < allFrom) return []
      const { blob, size } = reader.get(packs, pack)!
      return [{ ...row, pack, blob, size }]
    })
    yield* batch.flat()
  }
}

/** Completes or undoes the compaction that made this pack, and waits for the receipt. */
export async function settle(
  client: Client,
  call: 'undoCompaction' | 'completeCompaction',
  pack: Uint8Array,
  options: SignedOptions = {},
): Promise<void> {
  await sendAndWait(client, { contract: 'charts', call, args: { pack } }, options)
}
