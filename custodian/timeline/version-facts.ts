/**
 * Extracts what the timeline keeps of one record version: its types, the terms by which worklists
 * find it, and an outline, which is the part of the resource that their filters compare.
 */
import {
  fillerTerm,
  LONG,
  referenceTerm,
  SHORT_MS,
  termsOfDay,
  valueTerm,
  WORKLISTS,
} from '../../custodian-api/messages/timeline.ts'
import type { ListField } from '../../custodian-api/messages/timeline.ts'
import { asObject, asText, valuesAt, type JsonObject } from '../../interop/fhir/json.ts'
import { statedType } from '../../interop/fhir/stated-type.ts'
import { tokensOf } from '../../interop/fhir/tokens.ts'
import { fillerNumbersOf, isVoidReport } from '../../interop/updates/filler-numbers.ts'
import type { ReadEntry } from '../../institution/charts/read-entries.ts'
import { resourceIn } from '../search/item-terms.ts'

/** The facts of one version. Stored as JSON. A change needs a new layout in `timeline-store.ts`. */
export interface VersionFacts {
  /** The resource types that it may be served as. */
  readonly types: readonly string[]
  readonly terms: readonly string[]
  /** JSON. Null if the content is no such resource, or the outline would be too long. */
  readonly outline: string | null
  /** Its size, rounded up to a power of two. */
  readonly bytes: number
}

/** As a type or a term, it fits every question. */
export const ANY = '?'
const LARGE_FILE_BYTES = 2 ** 25
const OUTLINE_CHARACTERS_MAX = 16_384
const DATE_LENGTH = 'YYYY-MM-DD'.length
const TERMS_MAX = 1_000

/** The facts of an entry that did not open, which is proposed for every question. */
export const UNOPENED: VersionFacts = { types: [ANY], terms: [], outline: null, bytes: 2 ** 20 }

/**
 * Lists the terms of a date or a period: those of its first day, and `LONG` unless it ends soon.
 */
function dateTerms(value: unknown): string[] {
  // A single date counts as a period that starts and ends then.
  const { start, end } = asObject(value) ?? { start: value, end: value }
  const startDay = asText(start)?.slice(0, DATE_LENGTH) ?? ''
  const endDay = asText(end)?.slice(0, DATE_LENGTH) ?? ''
  const firstMs = startDay ? Date.parse(startDay) : -Infinity
  if (Number.isNaN(firstMs)) return [ANY]
  // An end of fewer than ten characters is open, or a whole month or year, so the period is long.
  const isShort = endDay.length === DATE_LENGTH && Date.parse(endDay) - firstMs < SHORT_MS
  return [...termsOfDay(firstMs), ...(isShort ? [] : [LONG])]
}

/** Lists the terms by which a worklist finds one value of this field. */
function fieldTerms(field: ListField, value: unknown): string[] {
  if (field.searchType === 'date') return dateTerms(value)
  if (field.searchType === 'token')
    return tokensOf(value).map(({ code }) => valueTerm(field, code!))
  const names = ['reference', 'identifier.value'].flatMap((path) => valuesAt(value, path))
  return names.flatMap((name) => (typeof name === 'string' ? referenceTerm(field, name) : []))
}

/**
 * Keeps the participants that a search by `practitioner` or `location` covers, which leaves out the
 * patient's name.
 */
function searchableParticipants(actors: readonly unknown[]): unknown[] {
  return actors.flatMap((each) => {
    const actor = asObject(each) ?? {}
    const type = statedType(actor)
    const isCovered = !type || type === 'Practitioner' || type === 'Location'
    const display = asText(actor['display'])
    return isCovered && display ? { actor: { type, display } } : []
  })
}

/** The part of a resource that a filter on this field compares. */
function fieldOutline({ searchType, path, hasText }: ListField, json: JsonObject): unknown {
  if (searchType === 'reference' && !hasText) return {}
  if (path === 'participant.actor')
    return { participant: searchableParticipants(valuesAt(json, path)) }
  const steps = path.split('.')
  const names = hasText ? ['display'] : ['system', 'code', 'start', 'end']
  // With a list of names, `JSON.stringify` keeps only those members, at every depth.
  return JSON.parse(JSON.stringify({ [steps[0]!]: json[steps[0]!] }, [...steps, ...names]))
}

/**
 * Lists the terms by which a correction under another patient finds a report. They serve only a
 * warning, so a store whose older versions lack them keeps its layout.
 */
const reportTerms = (report: JsonObject): string[] =>
  isVoidReport(report) ? [] : fillerNumbersOf(report).map(fillerTerm)

/** Extracts the types, terms and outline of an opened version. */
export function extractVersionFacts(read: Omit<ReadEntry, 'entry'>): VersionFacts {
  try {
    return extractFacts(read)
  } catch (error) {
    // A plain file may be nested too deeply for the stack, and must not stop the index.
    if (!(error instanceof RangeError)) throw error
    const types = [read.descriptor.resourceType ?? '', 'DocumentReference']
    return { ...UNOPENED, types, terms: [ANY] }
  }
}

function extractFacts({ descriptor, bytes: content }: Omit<ReadEntry, 'entry'>): VersionFacts {
  const { resourceType: type = '', id, fullUrl, elements } = descriptor
  const bytes = content ? 2 ** Math.ceil(Math.log2(content.length + 1)) : LARGE_FILE_BYTES
  const factsWithoutTerms = { types: [type], terms: [], outline: '{}', bytes }
  const fields = Object.values(WORKLISTS.get(type) ?? {})
  // Without a type, or any sign of a FHIR import, the record may be a plain file.
  const hasFhirFields = (id ?? fullUrl ?? elements) !== undefined
  const mayBeFile = type === '' || !hasFhirFields
  if (!mayBeFile && type === 'DiagnosticReport')
    return { ...factsWithoutTerms, terms: reportTerms(resourceIn(content, type) ?? {}) }
  if (!mayBeFile && fields.length === 0) return factsWithoutTerms

  const json = resourceIn(content, type)
  if (json === undefined) {
    // A plain file is served as a DocumentReference, whatever its descriptor says.
    const types: string[] = []
    if (!mayBeFile || !content) types.push(type)
    if (mayBeFile) types.push('DocumentReference')
    return { types, terms: [ANY], outline: null, bytes }
  }
  const terms = new Set(
    fields.flatMap((field) =>
      valuesAt(json, field.path).flatMap((each) => fieldTerms(field, each)),
    ),
  )
  const outline = JSON.stringify(
    Object.assign({}, ...fields.map((field) => fieldOutline(field, json))),
  )
  // With too many terms the version fits every question, and too long an outline is dropped.
  return {
    ...factsWithoutTerms,
    terms: terms.size > TERMS_MAX ? [ANY] : [...terms],
    outline: outline.length > OUTLINE_CHARACTERS_MAX ? null : outline,
  }
}
