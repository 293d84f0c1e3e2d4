/**
 * Carries a node's shares over from the folders of its earlier keys, while the node serves.
 *
 * It begins only when the ledger names the present keys, so a node that was started with them too
 * early can go back. It copies everything, then destroys the sealed keys, and deletes the folders
 * last. After a crash it skips what is already copied.
 */
import { gently } from '../../host/gently.ts'
import type { Task } from '../../host/tasks.ts'
import type { Logger } from '../../primitives/ports.ts'
import type { EarlierFolder, RekeyedFiles } from '../../storage/rekeyed-files.ts'
import type { OwnKeys } from '../membership/own-keys.ts'
import { destroySealedKey } from '../membership/store-key-handover.ts'
import type { LedgerState } from '../records/final-state.ts'
import type { ErasureWorker } from './erasure-worker.ts'

const SCHEDULE = { firstMs: 0, intervalMs: 1_000, retryMs: 2_000 } as const
const PROGRESS_MS = 10_000

export interface CarryOverParts {
  readonly earlier: readonly EarlierFolder[]
  /** The files of the pack shares, and of the search key shares. */
  readonly stores: readonly Pick<RekeyedFiles, 'copyEarlier' | 'detachEarlier'>[]
  readonly erasures: Pick<ErasureWorker, 'removeEarlierFolders'>
  readonly ownKeys: Pick<OwnKeys, 'standing'>
  readonly ledger: LedgerState
  readonly logger: Logger
  readonly signal: AbortSignal
}

export function carryOverTask(parts: CarryOverParts): Task {
  const { earlier, stores, erasures, ownKeys, ledger, logger, signal } = parts
  let isDone = earlier.length === 0

  async function pass(): Promise<void> {
    if (isDone || ownKeys.standing !== 'named') return
    await ledger.catchUp(signal)
    await ledger.whenFinal(signal)
    const count = await copyAll(parts)
    for (const { directory } of earlier.toReversed()) await destroySealedKey(directory)
    for (const store of stores) store.detachEarlier()
    logger.info({ count }, 'the key shares were carried over to the new node keys')
    await erasures.removeEarlierFolders()
    isDone = true
  }

  const failure = 'the key shares could not be carried over to the new node keys yet'
  return { schedule: SCHEDULE, failure, pass, isDone: () => isDone }
}

/** Returns how many objects the earlier folders had. */
async function copyAll({ stores, logger, signal }: CarryOverParts): Promise<number> {
  const onDamaged = (error: unknown): void => logger.error({ error }, 'a share file is damaged')
  const pause = gently(signal)
  let count = 0
  let loggedAtMs = -Infinity
  for (const store of stores) {
    for await (const copied of store.copyEarlier(onDamaged)) {
      count += copied
      await pause()
      if (performance.now() - loggedAtMs < PROGRESS_MS) continue
      loggedAtMs = performance.now()
      logger.info({ count }, 'key shares are being carried over to the new node keys')
    }
  }
  return count
}
