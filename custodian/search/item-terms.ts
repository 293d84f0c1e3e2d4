/** Derives the terms under which a record is found. */
import type { Descriptor } from '../../client/packs/descriptor.ts'
import { readCoding } from '../../interop/fhir/codings.ts'
import { categoryFacets } from '../../interop/fhir/facets.ts'
import { valuesAt } from '../../interop/fhir/json.ts'
import type { JsonObject } from '../../interop/fhir/json.ts'
import { drugOf } from '../../interop/fhir/medication.ts'
import { parseOnce } from '../../interop/fhir/parse-once.ts'
import type { IndexedItem } from '../../privacy/search/segment.ts'
import { ANY_RECORD, codingTerms, typeTerms } from '../../privacy/search/terms.ts'

export const RECORD_TERMS_MAX = 10_000
/** Longer than any FHIR instant. */
const DATE_CHARACTERS_MAX = 40

export type ItemTerms = Pick<IndexedItem, 'terms' | 'date' | 'flagged'>

/**
 * Lists a record's type, categories and codes as terms. `content` counts only if it is a FHIR
 * resource of the descriptor's type.
 */
export function recordTerms(
  { resourceType = '', codes, date }: Descriptor,
  content: Uint8Array | undefined,
): ItemTerms {
  const json = resourceIn(content, resourceType) ?? {}
  const codings = [
    ...codes,
    // A descriptor that release 0.1.0 wrote lacks the drug.
    ...drugOf(json, () => undefined).codes,
    ...valuesAt(json, 'component.code.coding').flatMap((value) => readCoding(value) ?? []),
  ]
  const terms = [
    ANY_RECORD,
    ...typeTerms(resourceType),
    ...categoryFacets(resourceType, json).flatMap(({ system, value }) =>
      codingTerms('category', system, value),
    ),
    ...codings.flatMap(({ system, code }) => codingTerms('code', system, code)),
  ]
  const distinct = new Map(terms.map((term) => [`${term.field} ${term.value}`, term]))
  return {
    terms: [...distinct.values()].slice(0, RECORD_TERMS_MAX),
    date: date?.slice(0, DATE_CHARACTERS_MAX),
  }
}

/**
 * Estimates an item's size in a segment, as about one for each term. A long term counts more, so
 * that a segment's weight also bounds the file of its terms.
 */
export const weightOf = ({ terms }: ItemTerms): number =>
  terms.reduce((sum, { value }) => sum + 1 + Math.floor(value.length / 128), 1)

/** Parses the content, if it is a FHIR resource of this type. */
export function resourceIn(content: Uint8Array | undefined, type: string): JsonObject | undefined {
  if (content === undefined) return undefined
  try {
    const json = parseOnce(content)
    return json['resourceType'] === type ? json : undefined
  } catch (error) {
    if (error instanceof SyntaxError) return undefined
    throw error
  }
}
