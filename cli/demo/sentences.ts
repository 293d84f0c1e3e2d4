import type { AuditEntry } from '../../client/actions/list-audit.ts'
import { toHex } from '../../primitives/bytes.ts'
import { ACTION_WORDS, PURPOSE_WORDS, sayTime, TYPE_WORDS, wordFor } from './words.ts'

/** What the reader of the trail knows beside the ledger: which records are whose, from the patient's own tag dictionary. */
export interface AuditContext {
  /** FHIR type of a record by its id in hex; undefined for a record the patient does not have. */
  readonly typeOf: (record: string) => string | undefined
  /** Institution of an account by its id in hex, as the ledger proves it; undefined for one that it does not know. */
  readonly institutionOf: (account: string) => string | undefined
}

/**
 * One entry of the audit trail as a plain sentence: "21 Nov 2026, 10:05 UTC: somebody at City Hospital, who gives the name "Dr Rao", asked to read a test result for treatment: allowed."
 * The institution is the ledger's word. The name in the sealed details is that of whoever asked, who could write any; when it is missing or altered the sentence says so instead of guessing.
 */
export function auditSentence({ timeMs, decision, details, detailsState }: AuditEntry, { typeOf, institutionOf }: AuditContext): string {
  const name = details === undefined ? NAMELESS[detailsState] : `who gives the name "${printable(details.who)}"`
  const institution = institutionOf(toHex(decision.requester)) ?? 'an unknown institution'
  const type = typeOf(toHex(decision.record))
  const what = type === undefined ? 'a record that is not yours or does not exist' : wordFor(TYPE_WORDS, type)
  const action = wordFor(ACTION_WORDS, decision.action)
  const outcome = decision.decision === 'permit' ? 'allowed' : 'refused'
  const reason = details !== undefined && details.reason !== '' ? ` (reason given: "${printable(details.reason)}")` : ''
  return `${timeMs === undefined ? 'At an unknown time' : sayTime(timeMs)}: somebody at ${institution}, ${name}, asked to ${action} ${what} for ${wordFor(PURPOSE_WORDS, decision.purpose)}: ${outcome}${reason}.`
}

const NAMELESS: Readonly<Record<AuditEntry['detailsState'], string>> = {
  open: 'who left no name', absent: 'who left no name', 'not-for-us': 'whose name is sealed to others', invalid: 'who left a false name',
}

/** Text typed by others, made safe for a terminal: control characters and direction marks could rewrite the lines around them. */
function printable(text: string): string {
  return text.replaceAll(/[\p{Cc}\p{Cf}]/gu, ' ')
}
