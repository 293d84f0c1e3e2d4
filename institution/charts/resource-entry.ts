/**
 * Turns a FHIR resource into the labels, descriptor and content of an entry in a pack.
 *
 * The labels are the entry's level and tags, which the ledger shows. A tag stands for a meaning,
 * such as a type or a code, and a facet is a meaning that comes from the resource's other elements.
 * The descriptor gives a reader the type, codes and date without the content.
 */
import { withCanonicalCodes } from '../../client/canonical-codes.ts'
import { encodeDescriptor, type Authorship } from '../../client/packs/descriptor.ts'
import type { EntryInput } from '../../client/packs/plan-packs.ts'
import { findEndMonth } from '../../clinical/current/pregnancy-ends.ts'
import { summaryRecords } from '../../clinical/emergency-summary.ts'
import { resourceOf } from '../../clinical/json.ts'
import type { FhirResource } from '../../interop/fhir/fhir-resource.ts'
import { SYSTEM, type Coding } from '../../interop/fhir/codings.ts'
import { facetsOf, fullUrlOf, type Resolver } from '../../interop/fhir/facets.ts'
import { REFERENCE_SYSTEM, type KnownResource } from '../../interop/fhir/record.ts'
import { equalBytes } from '../../primitives/bytes.ts'
import { ALLERGY_MARK } from '../../primitives/calls/charts/allergy-mark.ts'
import { SteleError } from '../../primitives/error.ts'
import { PACK_BYTES } from '../../privacy/packs/pack-format.ts'
import type { TagDictionary, TagMeaning } from '../../privacy/tags.ts'
import type { RecordScope } from './record-lookup.ts'
import { JUDGED_TYPES, mayBringOthers, RELATED_TYPES, SUMMARY_RULE } from './summary-rule.ts'
import { endsPregnancyIn, PREGNANCY_TYPES } from './summary-rule.ts'

/** So many tags fit in a pack that holds nothing else. */
const ENTRY_TAGS_MAX = 2000

export type EntryContent = Omit<EntryInput, 'record' | 'version' | 'continues' | 'note'>
export type Tagger = (meaning: TagMeaning) => Uint8Array

/**
 * Returns a function that derives tags and caches them. The dictionary, which may be a wallet's, is
 * told only of types and codes, because the other kinds grow with every resource.
 */
export function taggerOf(tags: TagDictionary): Tagger {
  // By system, kind and value. Joining them into one key would cost more than the look-ups.
  const cache = new Map<string, Partial<Record<TagMeaning['kind'], Map<string, Uint8Array>>>>()
  const toEncodable = (text: string): string => text.toWellFormed().replaceAll('\0', '\uFFFD')
  return ({ kind, system, value }) => {
    const cachedTag = cache.get(system)?.[kind]?.get(value)
    if (cachedTag !== undefined) return cachedTag
    const meaning = { kind, system: toEncodable(system), value: toEncodable(value) }
    const tag = kind === 'type' || kind === 'code' ? tags.add(meaning) : tags.tagOf(meaning)
    const byKind = cache.get(system) ?? {}
    byKind[kind] ??= new Map()
    byKind[kind].set(value, tag)
    cache.set(system, byKind)
    return tag
  }
}

/** The meaning of the tag that names one resource, such as `Condition/7`, as a consent rule may. */
export const instanceOf = (value: string): TagMeaning => ({
  kind: 'instance',
  system: REFERENCE_SYSTEM,
  value,
})

/** Names the account that wrote a version, so that a lost record can be traced to its sender. */
export const writtenBy = (account: string): TagMeaning => ({
  kind: 'source',
  system: 'urn:stele:writer',
  value: account,
})

/** Names the person who added a record herself. No resource can give itself this tag. */
export const addedBy = (account: string): TagMeaning => ({
  kind: 'source',
  system: 'urn:stele:added-by',
  value: account,
})

/** The type, and every code in its written and its canonical spelling. */
export function typeAndCodes(resourceType: string, codes: readonly Coding[]): TagMeaning[] {
  const codesAsWritten = codes.map(
    ({ system, code }) => ({ kind: 'code', system, value: code }) as const,
  )
  return [
    { kind: 'type', system: SYSTEM.resourceType, value: resourceType },
    ...withCanonicalCodes(codesAsWritten, Infinity),
  ]
}

/**
 * Returns a stored record's labels, with the tag `ALLERGY_MARK` if and only if it is an allergy at
 * level R.
 */
export function withAllergyTag<T extends Pick<EntryInput, 'tags' | 'confidentiality'>>(
  labels: T,
  { tagOf }: TagDictionary,
): T {
  const type = tagOf(typeAndCodes('AllergyIntolerance', [])[0]!)
  const tags = labels.tags.filter((tag) => !equalBytes(tag, ALLERGY_MARK))
  const isRestrictedAllergy =
    labels.confidentiality === 'R' && tags.some((tag) => equalBytes(tag, type))
  return { ...labels, tags: isRestrictedAllergy ? [...tags, ALLERGY_MARK] : tags }
}

/** Repeats a tag that names a resource for each other name of that resource. */
function underOtherNames(facet: TagMeaning, { otherNames }: FhirResource): TagMeaning[] {
  if (facet.system !== REFERENCE_SYSTEM) return []
  const names = otherNames?.[facet.value]
  return Array.isArray(names) ? names.map((value: string) => ({ ...facet, value })) : []
}

/** Returns the tag of the month in which the resource says that a pregnancy ended, if it does. */
function pregnancyEndTags({ resourceType, bytes }: FhirResource): TagMeaning[] {
  if (!PREGNANCY_TYPES.includes(resourceType)) return []
  const month = findEndMonth(resourceOf(bytes) ?? {})
  return month === undefined ? [] : [endsPregnancyIn(month)]
}

/**
 * Builds a resource's entry. With a `source`, it has every kind of label. Throws
 * `IMPORT_RESOURCE_TOO_LARGE`.
 */
export function resourceEntry(
  resource: FhirResource & {
    readonly moreTags?: readonly TagMeaning[]
    readonly aliasMemo?: string
  },
  {
    source,
    by = source && { writer: source.value },
    tagOf,
    resolve,
  }: {
    readonly source?: RecordScope['source']
    readonly by?: Authorship | undefined
    readonly tagOf: Tagger
    readonly resolve: Resolver
  },
): EntryContent {
  const { resourceType, codes, date, id, confidentiality, entry } = resource
  const tooLarge = (rule: string): SteleError =>
    new SteleError({
      code: 'IMPORT_RESOURCE_TOO_LARGE',
      message: 'a resource does not fit in one entry of a pack',
      details: { resourceType, entry, rule },
    })
  const tooManyTags = (): SteleError => tooLarge(`at most ${ENTRY_TAGS_MAX} codes and other labels`)
  if (codes.length > ENTRY_TAGS_MAX) throw tooManyTags()
  const { facets, title, summary, isSettled, elements } = facetsOf(resource, resolve)
  const meanings = [
    ...typeAndCodes(resourceType, codes),
    ...facets,
    ...(resource.moreTags ?? []),
    ...facets.flatMap((facet) => underOtherNames(facet, resource)),
  ]
  if (isSettled && JUDGED_TYPES.includes(resourceType)) meanings.push(SUMMARY_RULE)
  if (summary) meanings.push(...pregnancyEndTags(resource))
  if (source !== undefined) meanings.push({ kind: 'source', ...source })
  if (by?.writerAccount !== undefined) meanings.push(writtenBy(by.writerAccount))
  const tags = [...new Set(meanings.map(tagOf))]
  if (resourceType === 'AllergyIntolerance' && confidentiality === 'R') tags.push(ALLERGY_MARK)
  if (tags.length > ENTRY_TAGS_MAX) throw tooManyTags()
  const fullUrl = fullUrlOf(resource)
  const descriptor = encodeDescriptor({
    resourceType,
    codes,
    ...(date !== undefined && { date }),
    ...(elements.length > 0 && { elements }),
    ...(id !== undefined && { id }),
    ...(title !== undefined && { title }),
    confidentiality,
    ...(fullUrl !== undefined && { fullUrl }),
    ...by,
    ...(resource.aliasMemo !== undefined && { aliasMemo: resource.aliasMemo }),
  })
  if (descriptor.length > PACK_BYTES.descriptorMax) {
    throw tooLarge(`at most ${PACK_BYTES.descriptorMax} bytes of codes and ids`)
  }
  return {
    class: resource.class,
    confidentiality,
    summary,
    internal: false,
    tags,
    descriptor,
    content: resource.bytes,
  }
}

/** Adds to the emergency summary the entries that those in it need, such as a culture's specimen. */
export function withSummaryFlags<T extends EntryContent & { readonly known: KnownResource }>(
  entries: readonly T[],
): readonly T[] {
  const related = entries.filter(
    (each) => RELATED_TYPES.includes(each.known.resource.resourceType) && mayBringOthers(each),
  )
  if (!related.some(({ summary }) => summary)) return entries
  // Of two versions with one name, the first must count, so the list is reversed.
  const records = related.toReversed().map((entry) => {
    const { bytes, reference } = entry.known.resource
    return {
      json: resourceOf(bytes) ?? {},
      source: '',
      record: reference,
      fullUrl: reference,
      entry,
    }
  })
  const needed = new Set([...summaryRecords(records)].map(({ entry }) => entry))
  return entries.map((each) => (needed.has(each) ? { ...each, summary: true } : each))
}
