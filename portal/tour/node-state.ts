/** Decides what the tour may ask its user to do with the nodes. */
import type { NetworkView, SampleNode } from 'stele/portal'

export type NodeState =
  /** All nodes answer, and the network survives the stop of `node`. */
  | { readonly kind: 'canStop'; readonly node: SampleNode }
  /** All nodes answer, but the network needs every one of them. */
  | { readonly kind: 'tooSmall' }
  /** The members in `down` do not answer. `restarts` lacks the portal's own node. */
  | {
      readonly kind: 'survives' | 'halted'
      readonly down: readonly number[]
      readonly restarts: readonly SampleNode[]
    }

/** `commands` are those of the nodes that the portal's gateway does not depend on. */
export function judgeNodes(
  { status, spare }: Pick<NetworkView, 'status' | 'spare'>,
  commands: readonly SampleNode[],
): NodeState {
  // A read is first written to the ledger, so it needs both margins.
  const margin = Math.min(spare.reading, spare.writing)
  const down = status.nodes.filter(({ reachable }) => !reachable).map(({ member }) => member)
  if (down.length > 0) {
    const restarts = commands.filter(({ member }) => down.includes(member))
    return { kind: margin < 0 ? 'halted' : 'survives', down, restarts }
  }
  const node = commands.at(-1)
  return margin > 0 && node !== undefined ? { kind: 'canStop', node } : { kind: 'tooSmall' }
}
