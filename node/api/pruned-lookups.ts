/** What a node answers when it finds no transaction or block, but lacks the start of the chain. */
import { readAccount, readerOf } from '../../contracts/index.ts'
import { SteleError } from '../../primitives/error.ts'
import type { Transaction } from '../../primitives/transaction.ts'
import type { ChainStore } from '../chain/chain-store.ts'
import type { NodeView } from './node-view.ts'

type Store = Pick<ChainStore, 'floor'>

/** The first height that a lookup covers for certain. Empty if it covers the whole chain. */
export function lookupLimit({ floor }: Store): { readonly firstHeight?: number } {
  return floor > 1 ? { firstHeight: floor } : {}
}

/** The `RPC_NOT_FOUND` of a lookup by id or hash. It says so if pruned blocks were not searched. */
export function lookupFailed(store: Store, message: string): SteleError {
  const details = lookupLimit(store)
  if (details.firstHeight === undefined) return new SteleError({ code: 'RPC_NOT_FOUND', message })
  return new SteleError({
    code: 'RPC_NOT_FOUND',
    message: `${message}, from block ${details.firstHeight} on; for older blocks, ask a member that keeps them`,
    details,
  })
}

/**
 * Throws `BLOCK_PRUNED` for an unknown transaction whose time is over, if a pruned block may hold
 * it. On `TX_EXPIRED`, its sender would sign the call again, which would then take effect twice.
 */
export function refuseIfMaybePruned(
  {
    clock,
    executor,
    rules,
    store,
    world,
  }: NodeView<'clock' | 'executor' | 'rules' | 'store' | 'world'>['parts'],
  { id, body: { contract, call, validUntil } }: Transaction,
): void {
  const isOver = validUntil <= BigInt(clock.nowMs()) || validUntil <= executor.tip.timeMs
  if (!isOver || store.floor <= 1) return
  // An account has the id of its enrolment, so the state shows that no pruned block made it.
  // Release 0.5.0 enrols a card afresh only after `TX_EXPIRED`.
  const isEnrolment = contract === 'identity' && (call === 'enroll' || call === 'enrollUnclaimed')
  if (isEnrolment && readAccount(readerOf(world.view()), id) === undefined) return
  const earliestMs = validUntil - BigInt(rules.limits.lifetimeMsMax)
  const firstKept = store.block(store.floor)
  if (firstKept !== undefined && earliestMs > firstKept.header.timeMs) return
  throw new SteleError({
    code: 'BLOCK_PRUNED',
    message:
      'this node no longer keeps the blocks that may hold this transaction; ask a member that does',
    details: lookupLimit(store),
  })
}
