/** Maps audit entries to the rows of an accounting of disclosures (45 CFR 164.528). */
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import type { ExportedEntry } from './exported-entry.ts'
import { capacityOf } from './capacity.ts'
import { descriptionOf, oneLine, proofOf, statedReasonOf } from './export-facts.ts'
import { requesterWords } from './sentence.ts'
import { timeOf } from './trail-range.ts'
import { PURPOSE_WORDS } from './words.ts'

export const DISCLOSURE_COLUMNS = [
  'date',
  'recipient',
  'description',
  'purpose',
  'purpose_code',
  'capacity',
  'stated_reason',
  'recipient_account',
  'patient_account',
  'patient_institution',
  'request',
  'proof',
] as const
export type Disclosure = Readonly<Record<(typeof DISCLOSURE_COLUMNS)[number], string>>

/**
 * Undefined if nothing was disclosed: after a denial, if no record matched, and if the patient or
 * the custodian opened their own records.
 */
export function disclosureOf(entry: ExportedEntry): Disclosure | undefined {
  const { decision, requester, count, source } = entry
  const capacity = capacityOf(entry)
  const isOwn =
    equalBytes(decision.requester, decision.subject) ||
    capacity === 'recovery' ||
    capacity === 'custodian'
  if (decision.decision === 'deny' || count === 0 || isOwn) return undefined
  return {
    date: new Date(timeOf(entry)).toISOString(),
    recipient: oneLine(requesterWords(decision.requester, requester)).replace(/,$/, ''),
    description: descriptionOf(entry),
    purpose: PURPOSE_WORDS[decision.purpose],
    purpose_code: decision.purpose,
    // The ledger's `self` means for oneself, but here it would read as the patient.
    capacity: capacity === 'self' ? 'direct' : capacity,
    stated_reason: statedReasonOf(entry),
    recipient_account: toHex(decision.requester),
    patient_account: toHex(decision.subject),
    patient_institution: oneLine(source?.institution ?? ''),
    request: toHex(decision.request),
    proof: proofOf(entry),
  }
}
