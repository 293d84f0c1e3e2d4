/** Picks the requests of one emergency from a patient's audit trail. */
import { equalBytes } from '../../primitives/bytes.ts'
import type { AuditEntry } from '../actions/list-audit.ts'
import { timeOf } from '../audit/trail-range.ts'
import type { ListedEmergency } from './history.ts'
import { isRequestDuring } from './reasons.ts'

/**
 * Returns a test of whether an entry of a trail was requested under this emergency. Take `all` from
 * `listEmergencies`: once the clinician declares again, her requests belong to the newer emergency.
 */
export function emergencyRequestFilter(
  emergency: ListedEmergency,
  all: readonly ListedEmergency[],
): (entry: AuditEntry) => boolean {
  const { id, subject, clinician, sinceMs, reportedMs } = emergency
  const later = all.filter(
    (other) =>
      other.sinceMs > sinceMs &&
      equalBytes(other.clinician, clinician) &&
      equalBytes(other.subject, subject) &&
      (other.reportedMs === undefined) === (reportedMs === undefined),
  )
  const replacedMs = Math.min(...later.map((other) => other.sinceMs))
  return (entry) => {
    if (!isRequestDuring(emergency, entry)) return false
    if (equalBytes(entry.decision.basis, id)) return true
    // A denial, or a permit that rests on a consent, does not name the emergency.
    const timeMs = timeOf(entry)
    return equalBytes(entry.decision.subject, subject) && sinceMs <= timeMs && timeMs < replacedMs
  }
}
