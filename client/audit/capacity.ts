/** Tells in which capacity the requester of an audit entry acted. */
import type { Capacity } from '../../primitives/calls/charts/chart-requests.ts'
import type { OpenedEvent } from '../../primitives/calls/charts/chart-requests.ts'
import type { RpcAuditEntry } from '../../primitives/rpc-types.ts'

export interface CapacityFacts {
  readonly opened?: Pick<OpenedEvent, 'capacity'> & Partial<Pick<OpenedEvent, 'localPurpose'>>
  readonly capacity?: RpcAuditEntry['capacity']
}

/** `family`: a guardian or a representative. In a denial, a capacity is only a claim. */
export type AuditCapacity = Capacity | 'representative' | 'family'

/** The receipt decides. The node's word only adds to it. */
export function capacityOf({ opened, capacity }: CapacityFacts): AuditCapacity {
  if (opened === undefined) return capacity ?? 'self'
  if (opened.capacity !== 'guardian') return opened.capacity
  return capacity === 'guardian' || capacity === 'representative' ? capacity : 'family'
}

export const FAMILY_WORDS: Readonly<Partial<Record<AuditCapacity, string>>> = {
  guardian: 'guardian',
  representative: 'legal representative',
  family: 'guardian or representative',
}
