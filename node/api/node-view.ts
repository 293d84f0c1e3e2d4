/** The type by which an adapter names the components of the node that it uses. */
import type { NodeParts } from '../runtime/node-parts.ts'
import type { SteleNode } from '../runtime/stele-node.ts'

/** A node narrowed to the components `Parts` and to its own members `Members`. */
export type NodeView<Parts extends keyof NodeParts, Members extends keyof SteleNode = never> = {
  readonly parts: Pick<NodeParts, Parts>
} & Pick<SteleNode, Members>
