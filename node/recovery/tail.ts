import { builtInRegistry, readerOf } from '../../contracts/index.ts'
import { invariant } from '../../primitives/assert.ts'
import type { Genesis } from '../../primitives/genesis.ts'
import type { Logger } from '../../primitives/ports.ts'
import type { SignatureItem } from '../../primitives/signature.ts'
import { SnapshotFolder } from '../../state/snapshot/folder.ts'
import type { ChainRules } from '../chain/chain-rules.ts'
import { Executor } from '../chain/executor.ts'
import { snapshotsFolder } from '../snapshot/install.ts'
import { mustReachState } from '../chain/ledger-lost.ts'
import type { openOffline } from '../chain/offline-stores.ts'
import { recoverTip, recoverWindow } from '../chain/load-tip.ts'
import { executeLog } from '../repair/replay.ts'
import { verifyNow } from '../signatures/batch.ts'
import { snapshotWindow } from '../snapshot/restore.ts'
import { TransactionReader } from '../signatures/transaction-reader.ts'

/** The newest block that a node can go on from, and the log entry up to which it comes. */
export interface TailEnd { readonly height: number; readonly block: Uint8Array; readonly index: number }

/**
 * Executes what the log of a stopped node holds above its state, as the next start does: what is committed goes into the state, which may be far behind and would not fit into memory; of the rest
 * nothing is kept. `rules` move on with it: a change of members at the end of the log, committed or not, decides who votes on the next block, and so against whom the statement in that block is held.
 * Ends before a block that this node refuses. Throws `LEDGER_LOST` where the log ends below the state: its end would be told wrong.
 */
export async function executeTail({ ledger, world, store }: Awaited<ReturnType<typeof openOffline>>, dataDir: string, genesis: Genesis, rules: ChainRules, logger: Logger): Promise<TailEnd> {
  const { chain } = rules
  mustReachState(ledger, world.appliedIndex)
  rules.load(readerOf(world.view()))
  const registry = builtInRegistry()
  const snapshots = new SnapshotFolder(snapshotsFolder(dataDir), chain)
  const start = recoverTip(world, store, genesis)
  const window = await recoverWindow(store, chain, registry, start, rules.limits.lifetimeMsMax, (height) => snapshotWindow(snapshots, height))
  const verifyBatch = (items: readonly SignatureItem[]): Promise<boolean[]> => Promise.resolve(items.map(verifyNow))
  const sign = (): never => {
    invariant(false, 'nothing is signed in a trial')
  }
  const executor = new Executor({ chain, node: 0, signer: { publicKey: new Uint8Array(32), sign } }, { world, window, registry, reader: new TransactionReader(chain, verifyBatch), knows: () => false, verifyBatch }, start, world.appliedIndex)
  await executeLog(world, executor, { ledger, logger, onRebuild: () => undefined, signal: new AbortController().signal })
  const { executedIndex: index, tip: { height, hash: block, layer } } = executor
  if (layer !== undefined) rules.load(readerOf(layer))
  executor.truncate(world.appliedIndex + 1)
  return { height, block, index }
}
