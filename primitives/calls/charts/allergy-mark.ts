/** How the ledger knows a restricted allergy, and a patient's refusal to open it in an emergency. */
import { equalBytes, utf8Bytes } from '../../bytes.ts'
import { encode } from '../../codec.ts'
import type { Labelled } from '../directives/condition-bits.ts'
import { directiveTerms, type DirectiveTerms } from '../directives/directives.ts'
import { decodeFlags } from './pack-labels.ts'

/** The one tag that is the same in every chart. Importers give it only to allergies at level R. */
export const ALLERGY_MARK: Uint8Array = utf8Bytes('stele/allergy/v1')

export const isRestrictedAllergy = ({ labels, at }: Labelled): boolean =>
  decodeFlags(labels.flags[at]!).confidentiality === 'R' &&
  labels.indexes[at]!.some((index) => equalBytes(labels.tags[index]!, ALLERGY_MARK))

/** "Break-glass must not read level R". It names no tag, so it means the same at every account. */
export function isAllergyRefusal({ rules }: DirectiveTerms): boolean {
  const { effect, purposes, actions, labels, filters } = rules[0]!
  return (
    rules.length === 1 &&
    `${effect} ${purposes} ${actions.toSorted()}` === 'deny BTG query,read' &&
    labels === null &&
    filters.every(({ levels, tags }) => String(levels) === 'R' && tags.length === 0)
  )
}

/** Bounds the cost of a decision. Part of consensus. */
const HISTORY = { bytesMax: 64 * 1024, bytesMinEach: 512 }

/**
 * Whether she took back her permit for restricted data in emergencies, and lifted no refusal of
 * allergies since. `revoked` runs from the newest directive. A history too long to read counts as yes.
 */
export function hasWithdrawnRestricted(revoked: Iterable<DirectiveTerms>): boolean {
  let bytes = 0
  for (const terms of revoked) {
    if (isAllergyRefusal(terms)) return false
    const { effect, purposes, actors } = terms.rules[0]!
    if (`${effect} ${purposes}` === 'permit BTG' && actors.length === 0) return true
    bytes += Math.max(HISTORY.bytesMinEach, encode(directiveTerms, terms).length)
    if (bytes > HISTORY.bytesMax) return true
  }
  return false
}
