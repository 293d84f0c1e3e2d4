/** The directives that stand for a patient's choices for break-glass. */
import { equalBytes } from '../../primitives/bytes.ts'
import {
  directiveTerms,
  type DirectiveTerms,
} from '../../primitives/calls/directives/directives.ts'
import { encode } from '../../primitives/codec.ts'
import { compileDirective, type RuleChoices } from '../directives/choices.ts'

/** The permits cover only the restricted levels, since break-glass needs no consent for the others. */
const RULES = {
  optOut: { effect: 'deny', purposes: ['BTG'] },
  noAllergies: { effect: 'deny', purposes: ['BTG'], actions: ['query', 'read'], levels: ['R'] },
  R: { effect: 'permit', purposes: ['BTG'], levels: ['R'], confidentialityMax: 'R' },
  V: { effect: 'permit', purposes: ['BTG'], levels: ['R', 'V'], confidentialityMax: 'V' },
} as const satisfies Record<string, RuleChoices>
export type EmergencyRule = keyof typeof RULES

export const emergencyTerms = (choice: EmergencyRule): DirectiveTerms =>
  compileDirective(RULES[choice], undefined, 0)

export const emergencyRuleOf = (terms: DirectiveTerms): EmergencyRule | undefined =>
  (Object.keys(RULES) as EmergencyRule[]).find((choice) =>
    equalBytes(encode(directiveTerms, terms), encode(directiveTerms, emergencyTerms(choice))),
  )
