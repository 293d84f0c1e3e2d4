/** What a patient's rules can ask about a requester, who may have several accounts. */
import { bytesToText } from '../../primitives/bytes.ts'
import type { OtherAccount, RuleUse } from '../../primitives/calls/directives/directive-matcher.ts'
import type { Directive } from '../../primitives/calls/directives/directives.ts'
import { lacksSignIn, lendersTo, personRowOf } from '../identity/persons.ts'
import type { PersonSources } from '../identity/persons.ts'
import { actorFacts } from './directives.ts'

type Directives = readonly Pick<Directive, 'terms'>[]

/**
 * The facts of the account and of those linked to it. An unmatched sign-in could be any colleague
 * who has no sign-in yet, so the refusals of those colleagues hold for it.
 */
export function personFacts(
  sources: PersonSources & { readonly timeMs: bigint },
  account: Uint8Array,
  directives: Directives,
): RuleUse['requester'] {
  const { reader, timeMs } = sources
  const own = actorFacts(reader, account, timeMs)
  const row = personRowOf(sources, account)
  const isUnmatched = row.signIn === 'unmatched'
  if (row.links.length === 0 && !isUnmatched) return own
  const lenders = lendersTo(sources, account, row)
  const linked = row.links.map((link): OtherAccount => ({
    ...actorFacts(reader, link.account, timeMs),
    lends: lenders.includes(link.account),
  }))
  const unknown = { member: own.member, role: undefined, specialty: undefined, groups: [] }
  const possible = (isUnmatched ? namedAccounts(directives) : [])
    .filter((named) => lacksSignIn(sources, named, own.member))
    .map((named): OtherAccount => ({ ...unknown, account: named, lends: false }))
  return { ...own, others: [...linked, ...possible], isUnmatched }
}

function namedAccounts(directives: Directives): Uint8Array[] {
  const named = directives
    .filter(({ terms }) => terms.rules.some(({ effect }) => effect === 'deny'))
    .flatMap(({ terms }) => terms.rules.flatMap(({ actors }) => actors))
    .flatMap(({ kind, value }) => (kind === 'account' ? [value] : []))
  return [...new Map(named.map((id) => [bytesToText(id), id])).values()]
}
