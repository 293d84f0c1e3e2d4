/** The tables of directives, and how a decision reads them. */
import { equalBytes } from '../../primitives/bytes.ts'
import { DIRECTIVE_LIMITS, directiveRow } from '../../primitives/calls/directives/directives.ts'
import type { Directive, DirectiveTerms } from '../../primitives/calls/directives/directives.ts'
import type { RuleUse } from '../../primitives/calls/directives/directive-matcher.ts'
import { array, fixedBytes, struct, u32 } from '../../primitives/codec.ts'
import { STOPPING_PROTOCOL } from '../../primitives/protocol.ts'
import { accounts, certifiedValue } from '../identity/accounts.ts'
import { groupsOf } from '../identity/groups.ts'
import type { PersonSources } from '../identity/persons.ts'
import { defineTable, idPart, u32Part } from '../runtime/table.ts'
import type { Reader } from '../runtime/table.ts'

const contract = 'consent'

/** consent id → newest version. A revocation is a version too. */
export const directives = defineTable({
  contract,
  name: 'directives',
  number: 7,
  key: [idPart],
  value: directiveRow,
})

/** (consent id, version) → a version that was replaced or revoked. */
export const earlierDirectives = defineTable({
  contract,
  name: 'earlierDirectives',
  number: 8,
  key: [idPart, u32Part],
  value: directiveRow,
})

/** patient → the directives that are not revoked or keep their limits, oldest first, with their sizes. */
export const liveLists = defineTable({
  contract,
  name: 'liveDirectives',
  number: 9,
  key: [idPart],
  value: array(struct({ id: fixedBytes(32), rules: u32, bytes: u32 }), {
    // One more for the stand-in of carried-room.ts.
    max: DIRECTIVE_LIMITS.perPatientMax + 1,
  }),
})

/** patient → how many directives it ever had. */
export const directiveCounts = defineTable({
  contract,
  name: 'directiveCounts',
  number: 10,
  key: [idPart],
  value: u32,
})

/** (patient, position from 0) → consent id. */
export const directiveLists = defineTable({
  contract,
  name: 'directiveLists',
  number: 11,
  key: [idPart, u32Part],
  value: fixedBytes(32),
})

/**
 * consent id → who had signed a sharing that was stopped, for as long as its limits are kept. Such a
 * directive is revoked, but stays in `liveLists`. The table is empty before protocol 4.
 */
export const keptLimits = defineTable({
  contract,
  name: 'keptLimits',
  number: 14,
  key: [idPart],
  value: fixedBytes(32),
})

export interface ListedDirective extends Directive {
  readonly id: Uint8Array
}

/**
 * The directive as it binds decisions, or undefined if nothing is left of it. A stopped sharing has
 * the version and author of its terms, but the state and height of its revocation.
 * Nothing is read under an older protocol, so that the cost of its calls stays the same.
 */
export function asBinding(
  { reader, protocol }: PersonSources,
  id: Uint8Array,
  row: Directive,
): ListedDirective | undefined {
  if (row.state === 'live') return { ...row, id }
  const author = protocol >= STOPPING_PROTOCOL ? reader.get(keptLimits, id) : undefined
  // A directive that was carried over as stopped has only one version.
  return author && { ...row, id, author, version: Math.max(1, row.version - 1) }
}

/** A stopped sharing permits nothing. Only its limits count. */
export const isStopped = ({ state }: Directive): boolean => state === 'revoked'

/** The directives that are not revoked, and the stopped sharings that keep their limits. */
export function liveDirectives(reader: Reader, patient: Uint8Array): ListedDirective[] {
  const sources = { reader, protocol: STOPPING_PROTOCOL }
  return (reader.get(liveLists, patient) ?? []).map(({ id }) =>
    asBinding(sources, id, reader.get(directives, id)!)!,
  )
}

/** Revoked ones too, oldest first. The positions [from, from + count) must exist. */
export function listDirectives(
  reader: Reader,
  patient: Uint8Array,
  from: number,
  count: number,
): ListedDirective[] {
  return Array.from({ length: count }, (_, i) => {
    const id = reader.get(directiveLists, patient, from + i)!
    return { ...reader.get(directives, id)!, id }
  })
}

/** Newest first, each read only when it is asked for. */
export function* revokedTerms(
  { reader, protocol }: PersonSources,
  patient: Uint8Array,
): Generator<DirectiveTerms> {
  const live = reader.get(liveLists, patient) ?? []
  for (let at = (reader.get(directiveCounts, patient) ?? 0) - 1; at >= 0; at--) {
    const id = reader.get(directiveLists, patient, at)!
    const isRevoked =
      !live.some((each) => equalBytes(each.id, id)) ||
      (protocol >= STOPPING_PROTOCOL && reader.get(keptLimits, id) !== undefined)
    const row = isRevoked ? reader.get(directives, id)! : undefined
    // A revocation adds a version. With only one, it was carried over as stopped.
    if (row !== undefined && row.version > 1) yield row.terms
  }
}

/** What rules can ask about an account. Only its own institution's word counts. */
export function actorFacts(
  reader: Reader,
  account: Uint8Array,
  timeMs: bigint,
): RuleUse['requester'] {
  const { member, kind } = reader.get(accounts, account)!
  return {
    account,
    member,
    ...(kind === 'anonymous' && { isAnonymous: true }),
    role: certifiedValue(reader, account, 'role', member, timeMs),
    specialty: certifiedValue(reader, account, 'specialty', member, timeMs),
    groups: groupsOf(reader, account, timeMs),
  }
}
