/** How the ledger knows a restricted allergy, and a patient's refusal to open it in an emergency. */
import { equalBytes, utf8Bytes } from '../bytes.ts'
import type { Labelled } from './directive-matcher.ts'
import type { DirectiveTerms } from './directives.ts'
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
