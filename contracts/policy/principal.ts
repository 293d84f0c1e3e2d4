/** What a policy learns about a requester. The account id is not part of it. */
import { LICENCES, ROLES, SPECIALTIES } from '../../primitives/calls/attributes.ts'
import type { DeclaredAttribute } from '../../primitives/calls/policy.ts'
import { NONE } from '../../primitives/policy/policy-schema.ts'
import { hidesUsed, liveRequest } from '../credentials/anonymous.ts'
import { accounts, attributes, certifiedValue } from '../identity/accounts.ts'
import { takesPart } from '../membership/members.ts'
import type { Reader } from '../runtime/table.ts'
import type { PolicyFacts } from './compiled.ts'
import { versionInForce } from './in-force.ts'
import { certified } from './tables.ts'

export interface PrincipalSources {
  readonly reader: Reader
  readonly timeMs: bigint
  readonly declared: readonly DeclaredAttribute[]
  /** Attributes that the policy does not use are not read. */
  uses(name: string): boolean
}

function wordOf(table: Readonly<Record<string, number>>, value: number | undefined): string {
  return Object.keys(table).find((word) => table[word] === value) ?? NONE
}

/** Slots count by the policy at the time of the proof, so a later one finds none of its own. */
function hasDisclosed({ reader, timeMs, declared, uses }: PrincipalSources, account: Uint8Array) {
  const request = liveRequest(reader, account, timeMs)
  if (request === undefined || hidesUsed(request, declared, uses)) return false
  return request.policy === versionInForce(reader) || !declared.some(({ name }) => uses(name))
}

/**
 * Only the requester's own institution counts as an issuer. Undefined for an unknown account, and
 * for one whose institution has left the network. Also for an anonymous account that has ended, or
 * that hides an attribute in use.
 */
export function principalOf(
  { reader, timeMs, declared, uses }: PrincipalSources,
  requester: Uint8Array,
): PolicyFacts['principal'] | undefined {
  const { kind, member } = reader.get(accounts, requester) ?? {}
  if (member === undefined) return undefined
  if (kind === 'anonymous' && !hasDisclosed({ reader, timeMs, declared, uses }, requester))
    return undefined
  const facts: Record<string, string | number> = { institution: member }
  const value = (name: 'role' | 'specialty' | 'organisation'): number | undefined =>
    certifiedValue(reader, requester, name, member, timeMs)
  if (uses('role')) facts['role'] = wordOf(ROLES, value('role'))
  if (uses('specialty')) facts['specialty'] = wordOf(SPECIALTIES, value('specialty'))
  if (uses('organisation')) facts['organisation'] = value('organisation') ?? member
  if (uses('licence')) {
    // An expired licence has lapsed. As "none" it would escape a rule against lapsed licences.
    const licence = reader.get(attributes, requester, 'licence', member)
    const expired = licence !== undefined && licence.until <= timeMs
    facts['licence'] = expired ? 'lapsed' : wordOf(LICENCES, licence?.value)
  }
  const used = declared.filter(({ name }) => uses(name))
  const held = used.length === 0 ? [] : (reader.get(certified, requester) ?? [])
  for (const { name, values } of used) {
    const found = held.find((each) => each.name === name && timeMs < each.until)
    facts[name] = found !== undefined && values.includes(found.value) ? found.value : NONE
  }
  // Checked last, so that a reader of state proofs learns all the keys it needs in one round.
  return takesPart(reader, member) ? facts : undefined
}
