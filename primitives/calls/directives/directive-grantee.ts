/** Tells when a directive is a consent for one person, who then gets the patient's note. */
import type { DirectiveTerms } from './directives.ts'

/** The one account that the root permits, if there is exactly one. */
export function soleGrantee({ active, rules }: DirectiveTerms): Uint8Array | undefined {
  const { effect, actors } = rules[0]!
  if (!active || effect !== 'permit' || actors.length !== 1) return undefined
  return actors[0]!.kind === 'account' ? actors[0]!.value : undefined
}
