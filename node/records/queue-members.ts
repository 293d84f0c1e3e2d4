/** Reads from the ledger who owns and who holds the copies of a queue. */
import { readerOf, readMember, readNode, type Reader } from '../../contracts/index.ts'
import { takesPart } from '../../contracts/membership/members.ts'
import { planTable } from '../../contracts/membership/plan-tables.ts'
import type { NodeParts } from '../runtime/node-parts.ts'
import { whenFinal } from './final-state.ts'

export interface QueueHolder {
  readonly node: number
  readonly member: number
}

export interface QueueMembers {
  voters(): readonly QueueHolder[]
  memberOf(node: number): number | undefined
  /** Whether the member's removal is planned. */
  isLeaving(member: number): boolean
  /** Whether a final block has removed the member. */
  hasLeft(member: number, signal: AbortSignal): Promise<boolean>
}

export function queueMembers(parts: Pick<NodeParts, 'finality' | 'rules' | 'world'>): QueueMembers {
  const reader = (): Reader => readerOf(parts.world.view())
  return {
    voters: () => parts.rules.members.voters,
    memberOf: (node) => readNode(reader(), node)?.member,
    isLeaving(member) {
      const plan = reader().get(planTable)
      return plan?.member === member && plan.incoming === null
    },
    async hasLeft(member, signal) {
      // A node that rebuilds its state may not know the member yet.
      if (readMember(reader(), member) === undefined || takesPart(reader(), member)) return false
      await whenFinal(parts, signal)
      return true
    },
  }
}
