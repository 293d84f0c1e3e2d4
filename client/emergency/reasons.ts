/** Finds what a clinician stated for an emergency, in the patient's audit trail. */
import { equalBytes } from '../../primitives/bytes.ts'
import { errorCode } from '../../primitives/error.ts'
import type { AuditEntry } from '../actions/list-audit.ts'
import { timeOf, trailPages } from '../audit/trail-range.ts'
import type { Client, SignedOptions } from '../create-client.ts'
import type { ListedEmergency } from './history.ts'

export interface StatedReasons {
  /** In the clinician's own words, oldest first. */
  readonly reasons: readonly string[]
  /**
   * `sealed`: only the patient and the listed auditors of the patient's institution can read it.
   * `no-request`: the clinician has asked for nothing. `missing`: the details were not delivered, or
   * do not match the ledger. `unavailable`: the trail could not be read.
   */
  readonly reasonState: 'stated' | 'sealed' | 'no-request' | 'missing' | 'unavailable'
}

/** Whether an entry from the emergency's start on is a request that its clinician made while it lasted. */
export function isRequestDuring(
  { id, clinician, untilMs, reportedMs }: ListedEmergency,
  entry: AuditEntry,
): boolean {
  const { requester, purpose, decision, basis } = entry.decision
  if (purpose !== 'BTG' || !equalBytes(requester, clinician)) return false
  if ((entry.outage === undefined) !== (reportedMs === undefined)) return false
  return (decision === 'permit' && equalBytes(basis, id)) || timeOf(entry) < untilMs
}

export async function reasonsOf(
  client: Client,
  emergency: ListedEmergency,
  options: SignedOptions,
): Promise<StatedReasons> {
  const { subject, sinceMs } = emergency
  const entries: AuditEntry[] = []
  const range = { sinceMs, untilMs: Infinity }
  try {
    // The nodes that do not answer were named with the notices.
    for await (const page of trailPages(client, [subject], range, () => {}, options))
      entries.push(...page.filter((entry) => isRequestDuring(emergency, entry)))
  } catch (error) {
    if (errorCode(error) !== 'RPC_NOT_FOUND') throw error
    return { reasons: [], reasonState: 'sealed' }
  }
  const reasons = [...new Set(entries.toReversed().flatMap(({ details }) => details?.reason ?? []))]
  if (reasons.length > 0) return { reasons, reasonState: 'stated' }
  if (entries.length === 0) return { reasons, reasonState: 'no-request' }
  const isSealed = entries.some(({ detailsState }) => detailsState === 'not-for-us')
  return { reasons, reasonState: isSealed ? 'sealed' : 'missing' }
}
