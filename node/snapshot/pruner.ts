import { errorCode } from '../../primitives/error.ts'
import type { Logger } from '../../primitives/ports.ts'
import type { Ledger } from '../../state/ledger/ledger.ts'
import type { WorldState } from '../../state/world/world-state.ts'
import type { SnapshotFolder } from '../../state/snapshot/folder.ts'
import type { ChainStore } from '../chain/chain-store.ts'
import type { ChainRules } from '../chain/chain-rules.ts'
import { readerOf } from '../../contracts/index.ts'
import { saveProofs } from '../chain/saved-proofs.ts'
import { archivesAt } from '../chain/trail-periods.ts'
import { gently } from '../../host/gently.ts'
import { isUnprovable } from './proof.ts'
import { verifySnapshot } from './verify.ts'

export interface PrunerPorts {
  readonly folder: SnapshotFolder
  readonly ledger: Ledger
  readonly world: WorldState
  readonly store: ChainStore
  readonly rules: ChainRules
  readonly logger: Logger
  readonly signal: AbortSignal
}

export interface PruneOptions {
  /** Newest blocks that stay; 0 keeps everything. */
  readonly keepBlocks: number
  /** Blocks younger than this against the newest stay as well: they hold the ids that must not come again. */
  readonly lifetimeMsMax: number
}

/**
 * Deletes blocks and receipts that nobody was promised, and gives their room back: below the newest snapshot that leaves `keepBlocks` above it, whose files were read back and proved, and which a certificate covers.
 * State, lists and decisions stay whole; `LookupRows` deletes the rows that lead to these blocks. Resolves with the new floor, or undefined when nothing was to be done.
 */
export async function pruneBlocks({ keepBlocks, lifetimeMsMax }: PruneOptions, { folder, ledger, world, store, rules, logger, signal }: PrunerPorts): Promise<number | undefined> {
  if (keepBlocks === 0) return undefined
  const newest = store.block(store.height)
  if (newest === undefined) return undefined
  const final = store.finalHeight
  const heights = await folder.heights()
  for (const height of heights.toReversed()) {
    if (height <= store.floor) return undefined
    const tooYoung = height > final || height > store.height - keepBlocks || store.block(height)!.header.timeMs + BigInt(lifetimeMsMax) >= newest.header.timeMs
    if (tooYoung || await folder.proof(height) === undefined) continue
    try {
      await verifySnapshot(folder, height, { chain: rules.chain, trusted: rules.periods[0]! }, { signal })
    } catch (error) {
      if (!isUnprovable(error)) throw error
      logger.error({ code: errorCode(error), height, path: folder.of(height) }, 'a snapshot kept here is damaged, and no blocks are pruned upon it; look at the disk')
      // Under load it would stay the only one old enough. The newest proves the members of the past to others.
      if (height !== heights.at(-1)) await folder.remove(height, signal)
      continue
    }
    const index = ledger.indexOfHeight(height)
    if (index === undefined) return undefined
    if (archivesAt(readerOf(world.view()), newest.header.height)) await saveProofs({ store, world }, height, gently(signal))
    const receiptRows = await world.pruneReceipts(height, signal)
    const segments = await ledger.prune(index)
    logger.info({ below: height, receiptRows, segments, firstIndex: ledger.firstIndex() }, 'blocks pruned')
    return height
  }
  return undefined
}
