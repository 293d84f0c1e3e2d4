import { equalBytes } from '../../primitives/bytes.ts'
import type { DecisionEvent } from '../../primitives/calls/access.ts'
import type { StateView } from '../runtime/ports.ts'
import { readerOf } from '../runtime/table.ts'
import { reasonOf } from './authority.ts'
import { decide } from './decision.ts'
import type { DenyReason } from './decision.ts'
import { gatherFacts } from './facts.ts'
import { decideRecord } from './record-decision.ts'
import { sourcesAt } from './sources.ts'

/** Why a key may no longer be released on a permit. */
export const GONE_CODES = {
  PERMIT_NONE: 'the decision was a denial, not a permit',
  PERMIT_ENDED: 'the permit has expired',
  BASIS_GONE: 'the consent behind the permit was revoked, or was amended and no longer covers it',
  ENTRY_CLOSED: 'an entry of the permit has since been withdrawn, erased or relabelled, or its consent has changed',
} as const
export type GoneCode = keyof typeof GONE_CODES | DenyReason

/**
 * Asks again, at a newer state and time, whether a permit still holds: same requester, record version, sections, verb and purpose, and the
 * *same* basis, since another consent would be another decision. `timeMs`: the releasing party's clock or the head's time, whichever is later.
 * Called before every key release and every re-serving (DESIGN §5.13).
 */
export function recheck(view: StateView, permit: DecisionEvent, timeMs: bigint): 'ok' | { readonly gone: GoneCode } {
  if (permit.decision !== 'permit') return { gone: 'PERMIT_NONE' }
  if (timeMs >= permit.until) return { gone: 'PERMIT_ENDED' }
  const reader = readerOf(view)
  const sources = sourcesAt(reader, timeMs)
  if (sources.protocol >= 2) {
    const { verdict } = decideRecord(sources, permit.requester, permit, [permit.basis])
    if (verdict.ground !== undefined) return equalBytes(verdict.ground.id, permit.basis) ? 'ok' : { gone: 'BASIS_GONE' }
    return { gone: reasonOf(verdict) === 'CONSENT' ? 'BASIS_GONE' : reasonOf(verdict) }
  }
  const { facts } = gatherFacts({ ...sources, readerKeyInUse: false }, permit.requester, permit)
  const again = decide({ ...facts, consents: facts.consents.filter(({ id }) => equalBytes(id, permit.basis)) })
  if (again.decision === 'deny') return { gone: again.reason === 'CONSENT' ? 'BASIS_GONE' : again.reason }
  return equalBytes(again.basis, permit.basis) ? 'ok' : { gone: 'BASIS_GONE' }
}
