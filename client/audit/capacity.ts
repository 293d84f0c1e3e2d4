/** Tells in which capacity the requester of an audit entry acted. */
import type { Capacity } from '../../primitives/calls/chart-requests.ts'
import type { SentenceFacts } from './sentence.ts'

export type AuditCapacity = Capacity | 'representative'

export function capacityOf({ opened }: Pick<SentenceFacts, 'opened'>): AuditCapacity {
  return opened?.capacity ?? 'self'
}
