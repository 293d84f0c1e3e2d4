/** The room that carried refusals may take in a patient's list of directives. Part of consensus. */
import { equalBytes } from '../../primitives/bytes.ts'
import {
  directiveTerms,
  type DirectiveTerms,
} from '../../primitives/calls/directives/directives.ts'
import { encode } from '../../primitives/codec.ts'
import { OPT_OUT } from './carry-opt-out.ts'
import { fitsLimits } from './version-2.ts'

type Size = Readonly<Record<'rules' | 'bytes', number>>

/** Her institution cannot take these places, so it cannot keep her from refusing. */
const RESERVED: readonly Size[] = Array.from({ length: 4 }, () => ({ rules: 8, bytes: 4 * 1024 }))

/**
 * Refuses all reading, with break-glass, in place of the refusals that do not fit. It is listed
 * without a size, so even a full list takes one.
 */
export const STAND_IN: DirectiveTerms = {
  ...OPT_OUT,
  rules: [{ ...OPT_OUT.rules[0]!, purposes: [] }, ...OPT_OUT.rules],
}

export const sizeOf = (terms: DirectiveTerms): Size => ({
  rules: terms.rules.length,
  bytes: encode(directiveTerms, terms).length,
})

export const leavesHerRoom = (list: readonly Size[]): boolean => fitsLimits([...list, ...RESERVED])

export const hasStandIn = (list: readonly Size[]): boolean => list.some(({ rules }) => rules === 0)

/** The size with which a carried refusal joins the list, or undefined if there is no room. */
export function roomFor(list: readonly Size[], terms: DirectiveTerms): Size | undefined {
  const isStandIn = equalBytes(encode(directiveTerms, terms), encode(directiveTerms, STAND_IN))
  if (isStandIn && !hasStandIn(list)) return { rules: 0, bytes: 0 }
  const size = sizeOf(terms)
  return leavesHerRoom([...list, size]) ? size : undefined
}
