/** Single records that a permit opens although its types, levels or topics leave them out. */
import { toHex } from '../../primitives/bytes.ts'
import {
  NO_END,
  type DirectiveTerms,
  type Rule,
} from '../../primitives/calls/directives/directives.ts'
import { canonicalCondition } from '../fhir-consent/conditions.ts'
import { compileRule } from './choices.ts'
import { NO_CONDITION } from './data-choices.ts'
import { meansTheSame } from './stored.ts'

/** The root's filters bind every exception, and a deny beats its siblings, so each gets the tags. */
export function withIncluded(terms: DirectiveTerms, tags: readonly Uint8Array[]): DirectiveTerms {
  if (tags.length === 0) return terms
  const [root, ...rest] = terms.rules as [Rule, ...Rule[]]
  const named = canonicalCondition({ ...NO_CONDITION, kinds: ['instance'], tags: [...tags] })
  const permit = compileRule({ effect: 'permit', confidentialityMax: 'V' }, 0, undefined, 0)
  const exceptions = terms.rules.flatMap(({ effect }, parent) =>
    parent === 0 || effect === 'deny' ? [{ ...permit, parent, filters: [named] }] : [],
  )
  const filters = root.filters.map((each) =>
    canonicalCondition({ ...each, tags: [...each.tags, ...tags] }),
  )
  return { ...terms, rules: [{ ...root, filters }, ...rest, ...exceptions] }
}

/** The inverse of `withIncluded`. Any other terms come back as they are. */
export function splitIncluded(terms: DirectiveTerms): { base: DirectiveTerms; tags: Uint8Array[] } {
  const whole = { base: terms, tags: [] }
  const first = terms.rules.findIndex(({ filters }) => String(filters[0]?.kinds) === 'instance')
  const [root, ...rest] = terms.rules.slice(0, first) as [Rule, ...Rule[]]
  if (first < 1 || root.effect === 'deny' || root.until === NO_END) return whole
  const { tags } = terms.rules[first]!.filters[0]!
  const named = new Set(tags.map(toHex))
  const filters = root.filters.map((each) => ({
    ...each,
    tags: each.tags.filter((tag) => !named.has(toHex(tag))),
  }))
  const base = { ...terms, rules: [{ ...root, filters }, ...rest] }
  const again = withIncluded(base, tags)
  const isSame = again.rules.length === terms.rules.length && meansTheSame(again, terms, 0)
  return isSame ? { base, tags } : whole
}
