/** Tells whether directives close a whole chart to break-glass. */
import { directiveMatcher } from './directive-matcher.ts'
import type { DirectiveTerms } from './directives.ts'

/** An imported Consent can be an opt-out too, so this asks the rules that the ledger applies. */
export function isOptOut(directives: readonly DirectiveTerms[], timeMs: bigint): boolean {
  return directiveMatcher(directives, {
    timeMs,
    action: 'read',
    purpose: 'BTG',
    localPurpose: null,
    declared: true,
    scope: 'emergency',
    requester: {
      account: new Uint8Array(32),
      member: 0,
      role: undefined,
      specialty: undefined,
      groups: [],
    },
  }).overall.some(({ effect }) => effect === 'deny')
}
