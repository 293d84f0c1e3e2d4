/** Who may break the glass. */
import { LICENCES } from '../../primitives/calls/attributes.ts'
import { EMERGENCY_LIMITS } from '../../primitives/calls/emergency.ts'
import { certifiedFacts } from '../access/policy.ts'
import type { UseSources } from '../access/verdict.ts'
import { accountsOfPerson } from '../identity/persons.ts'
import { policyJudge } from '../policy/judge.ts'
import { sourcesOf } from '../runtime/contract.ts'
import type { CheckContext } from '../runtime/contract.ts'
import type { EMERGENCY_CODES } from './codes.ts'
import { emergencies, newest, unreviewed } from './tables.ts'

type Fault = keyof typeof EMERGENCY_CODES | undefined

/** Why the caller cannot declare an emergency for a patient of `custodian`. */
export const breakGlassFault = (context: CheckContext, custodian: number): Fault =>
  clinicianFault(sourcesOf(context), context.caller, custodian)

/** As `breakGlassFault`, also outside a block. */
export function clinicianFault(
  sources: UseSources,
  { account: requester, kind, member }: Pick<CheckContext['caller'], 'account' | 'kind' | 'member'>,
  custodian: number,
): Fault {
  const { reader, timeMs } = sources
  const { licence } = certifiedFacts(reader, requester, member, timeMs)
  if (kind !== 'clinician' || licence !== LICENCES.active) return 'LICENCE_REQUIRED'
  const use = { requester, action: 'read', purpose: 'BTG', emergency: true, custodian } as const
  if (!policyJudge(sources, use).onAny().allowed) return 'BREAK_GLASS_FORBIDDEN'
  const waiting = accountsOfPerson(sources, requester).flatMap(
    (account) => reader.get(unreviewed, account) ?? [],
  )
  if (waiting.some(({ dueMs }) => dueMs <= timeMs)) return 'REVIEW_OVERDUE'
  return waiting.length >= EMERGENCY_LIMITS.unreviewedMax ? 'REVIEWS_TOO_MANY' : undefined
}

/** Otherwise a clinician could undo a review by declaring again at once. */
export function isBarred(
  context: CheckContext,
  clinician: Uint8Array,
  subject: Uint8Array,
): boolean {
  const last = context.get(newest, clinician, subject)
  const reviews = last === undefined ? [] : context.get(emergencies, last)!.reviews
  return reviews.some(
    ({ outcome, timeMs }) =>
      outcome === 'unjustified' && context.block.timeMs < timeMs + EMERGENCY_LIMITS.barredMs,
  )
}
