/**
 * Extracts the facts that the index of candidates keeps about a record's version, and tests them
 * against a search.
 */
import { traceOf, type Trace } from '../../clinical/evidence/trace.ts'
import { resourceOf } from '../../clinical/json.ts'
import type { Entry } from '../../clinical/links.ts'
import { markIfUnchecked } from '../../clinical/order-marks.ts'
import {
  checksumOf,
  IDENTIFIER_ELEMENTS,
  nameChecksumOf,
  type Candidate,
  type Question,
} from '../../custodian-api/messages/candidates.ts'
import type { ReadEntry } from '../../institution/charts/read-entries.ts'
import { parseRange } from '../../interop/fhir/date-range.ts'
import { asList, type JsonObject } from '../../interop/fhir/json.ts'
import { isWantedToken, tokensOf, type Token } from '../../interop/fhir/tokens.ts'
import { toHex } from '../../primitives/bytes.ts'
import {
  flagsOf,
  newestOf,
  recordIdOf,
  type ChartEntry,
} from '../../primitives/calls/charts/chart-log.ts'
import { isInternal } from '../../primitives/calls/charts/pack-labels.ts'
import { resourceIn } from '../search/item-terms.ts'

/**
 * A version's type, date, codes, categories, identifiers and trace. Stored as JSON. A change needs a new
 * version of the layout in `fact-store.ts`.
 */
export interface Facts extends NonNullable<Candidate['outline']> {
  readonly type: string
  /** The start of its date. */
  readonly timeMs?: number | undefined
  /** It may be a plain file, which is served as a DocumentReference whatever its type. */
  readonly mayBeFile: boolean
  /** Checksums of its identifiers' values. Null if the body was not read as a resource of this type. */
  readonly identifiers: readonly number[] | null
  /** Null if the body was not read as a resource of this type. */
  readonly categories: readonly Token[] | null
  /** Checksums of the resource's id and `fullUrl`. */
  readonly names: readonly number[]
  /** Null if it may be a resource that a summary needs, but is too large or too deep to read. */
  readonly trace: Trace | null
}

/** A question that may also ask for one of these categories. */
export type FactQuestion = Question & { readonly categories?: readonly Token[] | undefined }

/**
 * Whether the entry is a record's newest version, and neither erased nor internal. A withdrawn
 * record counts, because the withdrawal can be undone.
 */
export const mayBeServed = (entry: ChartEntry): boolean =>
  entry.state !== 'erased' && newestOf(entry) === entry && !isInternal(flagsOf(entry))

export const isCandidate = (entry: ChartEntry): boolean =>
  entry.state === 'live' && mayBeServed(entry)

/**
 * Computes the checksums of a resource's identifiers, also in choice elements, as a search reads
 * them.
 */
const identifiersIn = (json: JsonObject): number[] =>
  Object.keys(json)
    .filter((key) => IDENTIFIER_ELEMENTS.some((name) => key.startsWith(name)))
    .flatMap((key) => asList(json[key]).flatMap(tokensOf))
    .map(({ code }) => checksumOf(code!))

/** Parses a version as a reader does. */
export function parseVersion(subject: Uint8Array, { entry, descriptor, bytes }: ReadEntry): Entry {
  const resource = resourceIn(bytes, descriptor.resourceType ?? '') ?? resourceOf(bytes)
  return {
    json: resource && markIfUnchecked(resource, descriptor.writer),
    source: '',
    record: toHex(recordIdOf({ subject }, entry)),
    fullUrl: descriptor.fullUrl,
  }
}

function extractTrace(subject: Uint8Array, read: ReadEntry): Trace | null {
  const { resourceType = '', id } = read.descriptor
  const isFile = /^(?:Binary|DocumentReference|Media|)$/.test(resourceType)
  if (read.bytes === undefined && !isFile) return null
  const parsed = parseVersion(subject, read)
  try {
    // A file that was not downloaded is still cited by its id.
    return traceOf(read.bytes ? parsed : { ...parsed, json: { resourceType, id } })
  } catch (error) {
    if (error instanceof RangeError) return null
    throw error
  }
}

export function extractFacts(subject: Uint8Array, read: ReadEntry): Facts {
  const { descriptor, bytes: content } = read
  const { resourceType: type = '', codes, date = null, elements, id, fullUrl } = descriptor
  const json = resourceIn(content, type)
  // Without a type, or any field that a FHIR import sets, the record may be a plain file.
  const hasFhirFields = (id ?? fullUrl ?? elements) !== undefined
  return {
    type,
    mayBeFile: type === '' || !hasFhirFields,
    date,
    timeMs: date ? parseRange(date)?.start : undefined,
    elements: [...(elements ?? [])],
    codes: elements?.includes('code') ? codes.map(({ system, code }) => ({ system, code })) : [],
    identifiers: json === undefined ? null : identifiersIn(json),
    categories: json === undefined ? null : asList(json['category']).flatMap(tokensOf),
    names: [id, fullUrl].filter((name) => name !== undefined).map(nameChecksumOf),
    trace: extractTrace(subject, read),
  }
}

/**
 * Merges versions into one set of facts for each type. A question that fits a version also fits its
 * summary.
 */
export function summarizeFacts(versions: readonly (Facts | null)[]): Facts[] {
  const openedVersions = versions.filter((each) => each !== null)
  return [...Map.groupBy(openedVersions, ({ type }) => type)].map(([type, sameType]) => ({
    type,
    mayBeFile: sameType.some(({ mayBeFile }) => mayBeFile),
    date: null,
    elements: [],
    codes: [],
    identifiers: sameType.every(({ identifiers }) => identifiers !== null)
      ? sameType.flatMap(({ identifiers }) => identifiers!)
      : null,
    categories: null,
    names: sameType.flatMap(({ names }) => names),
    trace: null,
  }))
}

/** Whether values were asked for, and the version's are known and include none of them. */
function rulesOut(
  asked: ReadonlySet<number> | null | undefined,
  values: readonly number[] | null,
): boolean {
  if (!asked || !values) return false
  return values.every((each) => !asked.has(each))
}

/**
 * Returns a test of versions against the question. The test gives:
 * - undefined if the version cannot fit;
 * - null if it may fit but has no outline, as for a version without facts;
 * - otherwise its outline: the date, the elements, and those of its codes that were asked for.
 */
export function outlinerFor(
  question: FactQuestion,
): (facts: Facts | null) => Candidate['outline'] | undefined {
  const { type, categories } = question
  const codes = question.codes && new Set(question.codes)
  const identifiers = question.identifiers && new Set(question.identifiers)
  const names = question.names && new Set(question.names)
  return (facts) => {
    if (facts === null) return null
    const { mayBeFile, date, elements } = facts
    const fitsType = !type || type === facts.type || (mayBeFile && type === 'DocumentReference')
    if (!fitsType) return undefined
    if (rulesOut(identifiers, facts.identifiers) || rulesOut(names, facts.names)) return undefined
    if (!type || mayBeFile) return null
    if (categories) {
      if (facts.categories === null) return null
      const fits = (own: Token): boolean => categories.some((each) => isWantedToken(each, own))
      if (!facts.categories.some(fits)) return undefined
    }
    const askedCodes = codes ? facts.codes.filter(({ code }) => codes.has(code)) : []
    if (codes && askedCodes.length === 0 && elements.includes('code')) return undefined
    return { date, elements, codes: askedCodes }
  }
}
