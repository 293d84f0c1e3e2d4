/** The tables of directives, and how a decision reads them. */
import { equalBytes } from '../../primitives/bytes.ts'
import { DIRECTIVE_LIMITS, directiveRow } from '../../primitives/calls/directives.ts'
import type { Directive, DirectiveTerms } from '../../primitives/calls/directives.ts'
import type { RuleUse } from '../../primitives/calls/directive-matcher.ts'
import { array, fixedBytes, struct, u32 } from '../../primitives/codec.ts'
import { accounts, certifiedValue } from '../identity/accounts.ts'
import { groupsOf } from '../identity/groups.ts'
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

/** patient → the directives that are not revoked, oldest first, with their sizes. */
export const liveLists = defineTable({
  contract,
  name: 'liveDirectives',
  number: 9,
  key: [idPart],
  value: array(struct({ id: fixedBytes(32), rules: u32, bytes: u32 }), {
    max: DIRECTIVE_LIMITS.perPatientMax,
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

export interface ListedDirective extends Directive {
  readonly id: Uint8Array
}

export function liveDirectives(reader: Reader, patient: Uint8Array): ListedDirective[] {
  return (reader.get(liveLists, patient) ?? []).map(({ id }) => ({
    ...reader.get(directives, id)!,
    id,
  }))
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
export function* revokedTerms(reader: Reader, patient: Uint8Array): Generator<DirectiveTerms> {
  const live = reader.get(liveLists, patient) ?? []
  for (let at = (reader.get(directiveCounts, patient) ?? 0) - 1; at >= 0; at--) {
    const id = reader.get(directiveLists, patient, at)!
    if (!live.some((each) => equalBytes(each.id, id))) yield reader.get(directives, id)!.terms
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
