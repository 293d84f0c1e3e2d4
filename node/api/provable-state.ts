/** Chooses the state from which a proof is taken. */
import { stops } from '../../primitives/outage.ts'
import type { ProvableState } from '../../state/world/world-state.ts'
import type { NodeParts } from '../runtime/node-parts.ts'

/**
 * Returns the committed state, whose certificate the caller awaits. While no block can become final,
 * it returns the final state, but only for keys that nothing has written since. So a proof never
 * hides a committed change. Use the state before the next `await`.
 */
export function provableState(
  { outage, store, undo, world }: Pick<NodeParts, 'outage' | 'store' | 'undo' | 'world'>,
  keys: readonly Uint8Array[],
): { readonly height: number; readonly view: ProvableState } {
  const { height } = store
  const found = store.finalHeight < height ? outage.current : undefined
  const final = found && stops(found, 'finality') ? undo.finalState() : undefined
  return final === undefined || keys.some(final.isWritten)
    ? { height, view: world.view() }
    : { height: final.height, view: final.provable() }
}
