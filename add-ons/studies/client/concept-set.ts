/** Reads the items of an ATLAS concept set, which may stand for more codes than they list. */
import { objectOf } from '../../../clinical/json.ts'
import { SteleError } from '../../../primitives/error.ts'

export interface Concept {
  /** OHDSI's concept id. An item needs either this, or a vocabulary and a code. */
  readonly id?: number | undefined
  /** OHDSI's name for the code system, or any other spelling of it. */
  readonly vocabulary: string
  readonly code: string
  /** It decides the OMOP table of the concept's records. */
  readonly domain?: string
  /** `S` for a standard concept, `C` for a class and `N` for any other. Empty if it is not known. */
  readonly standard?: string
}

export interface ConceptItem extends Concept {
  readonly isExcluded?: boolean
  readonly includeDescendants?: boolean
  readonly includeMapped?: boolean
}

export function refuse(message: string): never {
  throw new SteleError({ code: 'STUDY_INVALID', message })
}

/** A mark that is not understood is refused, because it may be an exclusion. */
export function readMark(mark: unknown, place: string): boolean {
  const text = String(mark ?? '')
  if (/^(?:true|t|yes|y|x|1|1\.0)$/i.test(text)) return true
  if (/^(?:false|f|no|n|0|0\.0|n\/?a|null|-|)$/i.test(text)) return false
  return refuse(`${place} has ${JSON.stringify(text.slice(0, 20))} in place of true or false`)
}

export function readConceptId(written: string, place: string): number | undefined {
  if (!/^(?:\d{1,15}(?:\.0)?)?$/.test(written))
    refuse(`${place} has a concept id that is not a whole number`)
  return written === '' ? undefined : Number(written)
}

/** `expression` is ATLAS's `{ items: [{ concept, isExcluded, … }] }`. Throws `STUDY_INVALID`. */
export function conceptItems(expression: unknown): ConceptItem[] {
  const { items } = objectOf(expression)
  if (!Array.isArray(items)) refuse('the concept set has no list of items')
  return items.map(objectOf).map((item, at) => {
    const place = `item ${at + 1} of the concept set`
    const concept = objectOf(item['concept'])
    const field = (upper: string, camel: string): string =>
      String(concept[upper] ?? concept[upper.toLowerCase()] ?? concept[camel] ?? '').trim()
    const id = readConceptId(field('CONCEPT_ID', 'conceptId'), place)
    const vocabulary = field('VOCABULARY_ID', 'vocabularyId')
    const code = field('CONCEPT_CODE', 'conceptCode')
    if (id === undefined && !(vocabulary && code)) refuse(`${place} names no concept`)
    if (/\p{Cc}/u.test(vocabulary + code)) refuse(`${place} has a control character`)
    return {
      id,
      vocabulary,
      code,
      domain: field('DOMAIN_ID', 'domainId'),
      standard: field('STANDARD_CONCEPT', 'standardConcept'),
      isExcluded: readMark(item['isExcluded'], place),
      includeDescendants: readMark(item['includeDescendants'], place),
      includeMapped: readMark(item['includeMapped'], place),
    }
  })
}
