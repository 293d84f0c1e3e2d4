/**
 * Expands concept sets into listed code sets. docs/reference/research/code-sets.md has the rules.
 *
 * An OMOP database stores a record under the standard concepts that its source code maps to. A
 * hospital's record has the source code itself, so each code that maps to a member is listed too.
 */
import { exceptionsTo, lineageOf, termOf } from '../../client/code-spelling.ts'
import type { Concept, ConceptItem } from '../../client/concept-set.ts'
import { conceptId, readVocabulary, type Vocabulary } from './athena.ts'
import { atlasDifferences } from './differences.ts'
import { gapWarnings, lackingFiles } from './gaps.ts'
import { conceptKeys, hasPrefixes, recordCodes } from './record-codes.ts'

/** A larger set leaves out the codes that a listed code above them matches anyway. */
const SPELLED_OUT_MAX = 2_000

export interface ConceptSet {
  readonly items: readonly ConceptItem[]
  /** The set is compared with source codes, so only `includeMapped` adds any. */
  readonly isSource?: boolean
  /** If the set has concepts of this domain, those of other domains are left out. */
  readonly domain?: string | undefined
  /** The domain in whose table ATLAS looks. With it, the warnings name where the study differs. */
  readonly table?: string
}

export interface Expansion {
  /** Sorted, so that the order of the files' rows does not change the study. */
  readonly codes: string[]
  readonly except?: string[]
  readonly warnings: string[]
  /** Says which file is needed. The codes are incomplete then, and must not be used. */
  readonly lacking?: string
}

const NO_FILES: Vocabulary = {
  concepts: new Map(),
  ids: new Map(),
  descendants: undefined,
  sources: undefined,
  below: new Map(),
  warnings: [],
}

const keyOf = (concept: Concept): string =>
  concept.code === '' ? String(concept.id) : conceptKeys(concept)[0]!

/** A concept that the files mention but do not define has an empty code. */
const conceptsOf = (ids: readonly number[] | undefined, files: Vocabulary): Concept[] =>
  (ids ?? []).map((id) => files.concepts.get(id) ?? { id, vocabulary: '', code: '' })

const sourcesOf = (concepts: readonly Concept[], files: Vocabulary): Concept[] =>
  concepts.flatMap(({ id = -1 }) => conceptsOf(files.sources?.get(id), files))

const codesBelow = (concept: Concept, files: Vocabulary): Concept[] =>
  conceptsOf(files.below.get(keyOf(concept)), files)

/** The item's concept, and its descendants if it asks for them. */
function family(item: ConceptItem, files: Vocabulary): Concept[] {
  if (!item.includeDescendants) return [item]
  const descendants = conceptsOf(files.descendants?.get(item.id ?? -1), files)
  // A listed ICD code matches by prefix only from three characters on.
  const digits = /^ICD9Proc\|\d\d$/.test(keyOf(item)) ? [...'0123456789'] : []
  const groups = digits.map((digit) => ({ vocabulary: 'ICD9Proc', code: `${item.code}.${digit}` }))
  return [item, ...descendants, ...groups, ...codesBelow(item, files)]
}

/** `members` are the set's `concepts` and their source codes, as far as their records count. */
function resolve(
  { items, isSource, domain }: ConceptSet,
  files: Vocabulary,
): { concepts: Concept[]; members: Concept[]; excluded: Concept[] } {
  const including = items.filter((item) => !item.isExcluded)
  const excluding = items.filter((item) => item.isExcluded)
  const covered = (item: ConceptItem): Concept[] => {
    const own = family(item, files)
    return isSource && item.includeMapped ? [...own, ...sourcesOf(own, files)] : own
  }
  const excluded = excluding.flatMap(covered)
  const barred = new Set(excluded.map(keyOf))
  const barredTrees = new Set(excluding.filter((item) => item.includeDescendants).map(keyOf))
  const isKept = (concept: Concept): boolean =>
    !barred.has(keyOf(concept)) && !conceptKeys(concept).some((key) => barredTrees.has(key))
  const kept = including.flatMap(covered).filter(isKept)
  if (isSource) return { concepts: kept, members: kept, excluded }

  // A descendant may itself be a source code of an excluded concept, as an ATC code is of its
  // ingredient. It then stays only if the set names it, or if it also maps to a member.
  const named = new Set(including.map(keyOf))
  const mappedAway = new Set(sourcesOf(excluded, files).map(keyOf))
  const own = kept.filter((each) => named.has(keyOf(each)) || !mappedAway.has(keyOf(each)))
  const withSources = (some: Concept[]): Concept[] => [
    ...some,
    ...sourcesOf(some, files).filter(isKept),
  ]
  const narrowed = domain
    ? withSources(own.filter((each) => (each.domain || domain) === domain))
    : []
  const isUsable = narrowed.some((each) => recordCodes(each).length > 0)
  return { concepts: own, members: isUsable ? narrowed : withSources(own), excluded }
}

function withoutImplied(codes: readonly string[], except: readonly string[]): string[] {
  const listed = new Set(codes.map(termOf))
  const barred = new Set(except.map(termOf))
  return codes.filter((code) => {
    const above = lineageOf(code).slice(1)
    return above.some((term) => barred.has(term)) || !above.some((term) => listed.has(term))
  })
}

const sortedCodes = (concepts: readonly Concept[]): string[] =>
  [...new Set(concepts.flatMap(recordCodes))].toSorted()

/** `vocabulary` must have been read for the items of this set. */
export function expandConceptSet(set: ConceptSet, vocabulary?: Vocabulary): Expansion {
  const files = vocabulary ?? NO_FILES
  const items = set.items.map((item) => ({
    ...item,
    ...files.concepts.get(conceptId(item, files.ids) ?? -1),
  }))
  const { concepts, members, excluded } = resolve({ ...set, items }, files)
  const codes = sortedCodes(members)
  const children = members
    .filter((each) => hasPrefixes(each.vocabulary))
    .flatMap((each) => codesBelow(each, files))
  const except = exceptionsTo(codes, sortedCodes([...excluded, ...children]))
  const lacking = lackingFiles(items, vocabulary)
  const mapped = files.sources && ((some: readonly Concept[]) => sourcesOf(some, files))
  const differences = set.table
    ? atlasDifferences({ ...set, domain: set.table, items, concepts, members }, mapped)
    : []
  return {
    codes: codes.length > SPELLED_OUT_MAX ? withoutImplied(codes, except) : codes,
    ...(except.length > 0 && { except }),
    warnings: [...gapWarnings(items, members, vocabulary), ...differences],
    ...(lacking !== undefined && { lacking }),
  }
}

/** Reads the files in `folder` for all sets together. Throws `STUDY_INVALID` if one is damaged. */
export async function expandConceptSets(
  sets: readonly ConceptSet[],
  { folder, onProgress }: { folder?: string | undefined; onProgress?: (line: string) => void } = {},
): Promise<Expansion[]> {
  const items = sets.flatMap((set) => set.items)
  const files = folder === undefined ? undefined : await readVocabulary(folder, items, onProgress)
  return sets.map((set) => expandConceptSet(set, files))
}
