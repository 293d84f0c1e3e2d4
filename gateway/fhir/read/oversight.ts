/** Has the ledger decide and record a read of a patient's consents or audit trail. */
import { requestChart } from '../../../client/actions/request-chart.ts'
import { OVERSIGHT, isCustodyPurpose } from '../../../primitives/calls/oversight.ts'
import type { RequestReading } from './reading.ts'

const REASONS = {
  Consent: 'Read your consents. No record was opened.',
  AuditEvent: 'Read your audit trail. No record was opened.',
} as const

/** No record has this id, so the permit opens nothing. */
const NO_RECORD = new Uint8Array(32)

/**
 * Asks the ledger whether the caller may read the patient's consents or audit trail. The request
 * shows in her trail, whether it is permitted or not.
 */
export async function mayOversee(
  reading: RequestReading,
  subject: Uint8Array,
  type: keyof typeof REASONS,
): Promise<boolean> {
  const { caller, context, filter } = reading
  const { client, purpose, details, grant } = caller
  if (grant.connection !== undefined || filter?.limits(type)) {
    reading.warn('suppressed', `applications and granular scopes get no ${type} of the ledger`)
    return false
  }
  const isAudit = type === 'AuditEvent' && grant.profile.role === 'privacy-officer'
  const asked = { subject, purpose, part: 'descriptor', records: [NO_RECORD] } as const
  const { decision } = await requestChart(
    client,
    {
      ...asked,
      details: { ...details, reason: REASONS[type] },
      ...(isAudit && { localPurpose: OVERSIGHT }),
    },
    { signal: context.signal },
  )
  // The ledger denies everything about an erased patient, whose trail must still be audited.
  return isAudit ? isCustodyPurpose(purpose) : decision.decision === 'permit'
}
