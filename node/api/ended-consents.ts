/** Tells when a consent has ended because its grantee's institution has left the network. */
import { custodianMember } from '../../contracts/charts/read.ts'
import { accounts } from '../../contracts/identity/accounts.ts'
import { takesPart } from '../../contracts/membership/members.ts'
import type { Reader } from '../../contracts/runtime/table.ts'
import type { Actor, DirectiveTerms } from '../../primitives/calls/directives/directives.ts'
import type { Consent } from '../../rpc/shapes/consent.ts'

type Ending = Pick<Consent, 'ended'>

/** The institution that an actor is, or belongs to. A role or a specialty has none. */
function memberOf(reader: Reader, { kind, value }: Actor): number | undefined {
  if (kind === 'member') return value
  if (kind === 'group') return value.member
  return kind === 'account' ? reader.get(accounts, value)?.member : undefined
}

/** Gives `ended` if all these grantees are of one institution, and that has left. */
export function endingOfGrantees(reader: Reader, grantees: readonly Actor[]): Ending {
  const [member, ...others] = new Set(grantees.map((each) => memberOf(reader, each)))
  if (member === undefined || others.length > 0 || takesPart(reader, member)) return {}
  const keeper = custodianMember(reader, member)
  return { ended: { member, successor: takesPart(reader, keeper) ? keeper : null } }
}

/** Only a sharing ends this way, never a refusal. */
export function endingOfDirective(reader: Reader, { rules }: DirectiveTerms): Ending {
  const { effect, actors } = rules[0]!
  return effect === 'permit' ? endingOfGrantees(reader, actors) : {}
}
