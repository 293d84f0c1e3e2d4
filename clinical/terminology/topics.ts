/** Decides by its codes and names whether a concept belongs to a topic, such as implants. */
import { codeSystemUri } from '../../primitives/terminology/code-systems.ts'
import { distinct, listOf, textAt, textsAt, valuesAt } from '../json.ts'
import { conceptWords, folded } from '../values.ts'

/**
 * The codes and names of one subject. Each field is a list of patterns with commas between them. A
 * pattern matches a whole code of SNOMED CT or LOINC, the start of any other code without its dot,
 * or whole words of a folded name.
 */
export interface Topic {
  readonly snomed?: string
  readonly loinc?: string
  readonly icd10?: string
  readonly icd9?: string
  /** ICD-10-PCS. */
  readonly pcs?: string
  readonly names?: string
  /** A name with these words is not of the topic, whatever its code. */
  readonly unless?: string
}

/** What some concepts say: each name and code, with the field of a topic that may match it. */
export type Terms = readonly { readonly field: keyof Topic; readonly term: string }[]

const PATTERNS = new Map<string, RegExp>()

/**
 * Maps a code system to the field of a topic. Hospitals publish ICD under addresses of their own,
 * so the system's name is enough.
 */
function fieldOf(system: string): keyof Topic | undefined {
  const uri = codeSystemUri(system) ?? system
  if (uri === 'http://snomed.info/sct') return 'snomed'
  if (uri === 'http://loinc.org') return 'loinc'
  if (/cms\.gov.*icd10$|procedure.icd.?10|icd.?10.?pcs/i.test(uri)) return 'pcs'
  if (/icd.?10|\bI10C?$/i.test(uri)) return 'icd10'
  return /icd.?9|\bI9C?$/i.test(uri) && !/procedure/i.test(uri) ? 'icd9' : undefined
}

/** Extracts the names and codes of CodeableConcepts, lists of them and plain texts. */
export function extractTerms(...values: unknown[]): Terms {
  const concepts = values.flatMap(listOf)
  const written = distinct([...concepts, ...textsAt(concepts, 'coding.display')].map(conceptWords))
  const codes = valuesAt(concepts, 'coding').flatMap((coding): Terms => {
    const field = fieldOf(textAt(coding, 'system'))
    if (field === undefined) return []
    return [{ field, term: textAt(coding, 'code').replace('.', '').toUpperCase() }]
  })
  const names: Terms = written.map((name) => ({ field: 'names', term: folded(name) }))
  return [...names, ...codes]
}

/** Compiles a list of patterns, to match whole words, a whole code or the start of a code. */
function compile(list: string, field: keyof Topic): RegExp {
  const any = `(?:${list.split(/,\s+/).join('|')})`
  if (field === 'names' || field === 'unless') return new RegExp(`\\b${any}\\b`)
  if (field === 'snomed' || field === 'loinc') return new RegExp(`^${any}$`)
  return new RegExp(`^${any}`)
}

function matches(topic: Topic, field: keyof Topic, term: string): boolean {
  const list = topic[field]
  if (list === undefined) return false
  if (!PATTERNS.has(list)) PATTERNS.set(list, compile(list, field))
  return PATTERNS.get(list)!.test(term)
}

/** Whether any name or code matches the topic, and no name matches its `unless`. */
export const isAbout = (topic: Topic, terms: Terms): boolean =>
  terms.some(({ field, term }) => matches(topic, field, term)) &&
  !terms.some(({ field, term }) => field === 'names' && matches(topic, 'unless', term))
