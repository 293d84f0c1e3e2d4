/** The policy in force until members vote one: the purpose table of the chain parameters, in Cedar. */
import type { ConsortiumPolicy } from './policy.ts'
import { isPurpose, purposeCovers } from '../calls/purposes.ts'
import type { ChainParameters } from '../genesis.ts'

const FIXED_RULES = `@id("lapsed-licence")
forbid (principal, action, resource)
when { principal.licence == Licence::"lapsed" };

@id("no-search-by-clerks")
forbid (principal, action == Action::"search", resource)
when { principal.role == Role::"clerk" };

@id("identifier-search-only-for-treatment")
forbid (principal, action == Action::"search", resource)
when { context.field == Field::"identifier" }
unless { context.purpose in Purpose::"TREAT" };
`

const list = (type: string, ids: readonly string[]): string =>
  `[${ids.map((id) => `${type}::"${id}"`).join(', ')}]`

/** A purpose follows its own row, or else that of its nearest listed ancestor. Part of consensus. */
export function defaultPolicy(table: ChainParameters['policy']): ConsortiumPolicy {
  const listed = table.map(({ purpose }) => purpose).filter(isPurpose)
  const permits = table.flatMap(({ purpose, roles, licence }) => {
    if (!isPurpose(purpose) || roles.length === 0) return []
    const narrower = listed.filter((other) => other !== purpose && purposeCovers(purpose, other))
    const lines = [
      `@id("purpose-${purpose}")`,
      'permit (principal, action, resource)',
      `when { context.purpose in Purpose::"${purpose}" }`,
      `when { principal.role in ${list('Role', roles)} }`,
    ]
    if (licence) lines.push('when { principal.licence == Licence::"active" }')
    if (narrower.length > 0)
      lines.push(`unless { context.purpose in ${list('Purpose', narrower)} }`)
    return [`${lines.join('\n')};\n`]
  })
  return { text: [...permits, FIXED_RULES].join('\n'), implicit: 'deny', attributes: [] }
}
