/** Reads an institution's open compactions with proofs, and settles them: completes or undoes them. */
import { sendAndWait } from '../../client/actions/wait-for-receipt.ts'
import type { Client, SignedOptions } from '../../client/create-client.ts'
import {
  compactionList,
  compactionQueues,
  compactions,
} from '../../contracts/charts/compaction-tables.ts'
import { isSettled } from '../../contracts/charts/placement.ts'
import { custodianMember } from '../../contracts/charts/read.ts'
import { packs } from '../../contracts/charts/tables.ts'
import { governanceTable } from '../../contracts/membership/tables.ts'
import { remoteState } from '../../datasets/remote-state.ts'
import type { CompactionRow } from '../../primitives/calls/charts/compactions.ts'
import type { BlobRef } from '../../privacy/blob.ts'

const BATCH = 32

/** The compactions `first` to before `count` of the subjects that one member enrolled. */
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
      return [{ first: 0, count: 0, ...reader.get(compactionQueues, enroller), enroller }]
    })
  })
}

/**
 * Yields the planned and active compactions, oldest first. From position `allFrom` on, it yields
 * settled ones too.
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
      if (isSettled(row) && position < allFrom) return []
      const { blob, size } = reader.get(packs, pack)!
      return [{ ...row, pack, blob, size }]
    })
    yield* batch.flat()
  }
}

export async function settle(
  client: Client,
  call: 'undoCompaction' | 'completeCompaction',
  pack: Uint8Array,
  options: SignedOptions = {},
): Promise<void> {
  await sendAndWait(client, { contract: 'charts', call, args: { pack } }, options)
}
