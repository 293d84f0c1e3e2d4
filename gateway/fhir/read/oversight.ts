/**
 * Decides whether a caller may read a patient's consents or audit trail, and has the ledger record
 * the attempt. Neither is a record in her chart, so the gateway asks for access to a record that
 * does not exist.
 */
import { requestChart } from '../../../client/actions/request-chart.ts'
import { OVERSIGHT, isCustodyPurpose } from '../../../primitives/calls/oversight.ts'
import type { RequestReading } from './reading.ts'

/** The reason that the patient sees in her audit trail. */
const REASONS_FOR_PATIENT = {
  Consent: 'Read your consents. No record was opened.',
  AuditEvent: 'Read your audit trail. No record was opened.',
} as const

/** No record has this id, so the permit opens nothing. */
const NO_RECORD = new Uint8Array(32)

/**
 * Returns whether the caller may read the patient's consents or audit trail:
 *
 * - An application may not, and neither may a token whose granular scopes limit the type. The
 *   response gets a warning, and the ledger is not asked.
 * - A privacy officer may read the trail for treatment, payment or operations, whatever the ledger
 *   decides.
 * - In every other case, the ledger's access decision on the patient's chart counts.
 *
 * In the last two cases the request shows in her trail, whether it is permitted or not.
 */
export async function requestConsentOrAuditAccess(
  reading: RequestReading,
  subject: Uint8Array,
  type: keyof typeof REASONS_FOR_PATIENT,
): Promise<boolean> {
  const { caller, context, filter } = reading
  const { client, purpose, details, grant } = caller
  // Only an application's grant has a `connection`.
  if (grant.connection !== undefined || filter?.limits(type)) {
    reading.warn('suppressed', `applications and granular scopes get no ${type} of the ledger`)
    return false
  }
  const isOfficerReadingTrail = type === 'AuditEvent' && grant.profile.role === 'privacy-officer'
  const emptyRequest = { subject, purpose, part: 'descriptor', records: [NO_RECORD] } as const
  const { decision } = await requestChart(
    client,
    {
      ...emptyRequest,
      details: { ...details, reason: REASONS_FOR_PATIENT[type] },
      // This local purpose marks the request as a privacy officer's reading of the trail.
      ...(isOfficerReadingTrail && { localPurpose: OVERSIGHT }),
    },
    { signal: context.signal },
  )
  // The ledger denies everything about an erased patient, whose trail must still be audited. So for
  // the officer only the purpose counts: treatment, payment or operations.
  return isOfficerReadingTrail ? isCustodyPurpose(purpose) : decision.decision === 'permit'
}
