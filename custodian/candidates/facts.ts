/** What the index of candidates knows about one version, and which questions that fits. */
import type { Descriptor } from '../../client/packs/descriptor.ts'
import {
  checksumOf,
  IDENTIFIER_ELEMENTS,
  nameChecksumOf,
  type Candidate,
  type Question,
} from '../../custodian-api/messages/candidates.ts'
import { asList, type JsonObject } from '../../interop/fhir/json.ts'
import { tokensOf } from '../../interop/fhir/tokens.ts'
import { flagsOf, newestOf, type ChartEntry } from '../../primitives/calls/chart-log.ts'
import { isInternal } from '../../primitives/calls/pack-labels.ts'
import { groupBy } from '../../primitives/group-by.ts'
import { resourceIn } from '../search/item-terms.ts'

/** Stored as JSON. A change needs a new version of the layout in `fact-store.ts`. */
export interface Facts extends NonNullable<Candidate['outline']> {
  readonly type: string
  /** It may be a plain file, which is served as a DocumentReference whatever its type. */
  readonly mayBeFile: boolean
  /** Checksums. Null if the body was not read as a resource of this type. */
  readonly identifiers: readonly number[] | null
  readonly names: readonly number[]
}

/** A withdrawn record counts, because the withdrawal can be undone. */
export const mayBeServed = (entry: ChartEntry): boolean =>
  entry.state !== 'erased' && newestOf(entry) === entry && !isInternal(flagsOf(entry))

export const isCandidate = (entry: ChartEntry): boolean =>
  entry.state === 'live' && mayBeServed(entry)

/** A search also reads these names with the suffix of a choice element. */
const identifiersIn = (json: JsonObject): number[] =>
  Object.keys(json)
    .filter((key) => IDENTIFIER_ELEMENTS.some((name) => key.startsWith(name)))
    .flatMap((key) => asList(json[key]).flatMap(tokensOf))
    .map(({ code }) => checksumOf(code!))

export function factsOf(descriptor: Descriptor, content: Uint8Array | undefined): Facts {
  const { resourceType: type = '', codes, date = null, elements, id, fullUrl } = descriptor
  const json = resourceIn(content, type)
  return {
    type,
    mayBeFile: type === '' || (id ?? fullUrl ?? elements) === undefined,
    date,
    elements: [...(elements ?? [])],
    codes: elements?.includes('code') ? codes.map(({ system, code }) => ({ system, code })) : [],
    identifiers: json === undefined ? null : identifiersIn(json),
    names: [id, fullUrl].filter((name) => name !== undefined).map(nameChecksumOf),
  }
}

/** A few facts, of which one fits every question that one of these versions fits. */
export function summaryOf(versions: readonly (Facts | null)[]): Facts[] {
  const known = versions.filter((each) => each !== null)
  return [...groupBy(known, ({ type }) => type)].map(([type, alike]) => ({
    type,
    mayBeFile: alike.some(({ mayBeFile }) => mayBeFile),
    date: null,
    elements: [],
    codes: [],
    identifiers: alike.every(({ identifiers }) => identifiers !== null)
      ? alike.flatMap(({ identifiers }) => identifiers!)
      : null,
    names: alike.flatMap(({ names }) => names),
  }))
}

/** Gives undefined for a version that cannot fit. One without facts fits every question. */
export function outlinerFor(
  question: Question,
): (facts: Facts | null) => Candidate['outline'] | undefined {
  const { type } = question
  const codes = question.codes && new Set(question.codes)
  const identifiers = question.identifiers && new Set(question.identifiers)
  const names = question.names && new Set(question.names)
  return (facts) => {
    if (facts === null) return null
    const { mayBeFile, date, elements } = facts
    if (type && type !== facts.type && !(mayBeFile && type === 'DocumentReference')) return
    if (identifiers && facts.identifiers?.every((each) => !identifiers.has(each))) return
    if (names && facts.names.every((each) => !names.has(each))) return
    if (!type || mayBeFile) return null
    const asked = codes ? facts.codes.filter(({ code }) => codes.has(code)) : []
    if (codes && asked.length === 0 && elements.includes('code')) return
    return { date, elements, codes: asked }
  }
}
