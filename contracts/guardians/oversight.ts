/** Tells which representatives may see everything about a patient's chart. */
import { equalBytes } from '../../primitives/bytes.ts'
import { actingRepresentatives } from '../../primitives/calls/guardians.ts'
import { liveDirectives } from '../consent/directives.ts'
import type { Reader } from '../runtime/table.ts'
import { familyOf } from './read.ts'

/**
 * The acting representatives, except those whom a directive with a deny rule names. Lists of
 * records and the reasons of requests would tell them what the patient keeps from them.
 */
export function unrestrictedRepresentatives(
  reader: Reader,
  subject: Uint8Array,
  timeMs: bigint,
): Uint8Array[] {
  const acting = actingRepresentatives(familyOf(reader, subject), timeMs)
  if (acting.length === 0) return []
  const named = liveDirectives(reader, subject)
    .filter(({ terms }) => terms.rules.some(({ effect }) => effect === 'deny'))
    .flatMap(({ terms }) => terms.rules.flatMap(({ actors }) => actors))
    .flatMap(({ kind, value }) => (kind === 'account' ? [value] : []))
  return acting
    .map(({ account }) => account)
    .filter((account) => !named.some((each) => equalBytes(each, account)))
}
