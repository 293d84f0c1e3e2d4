/** Says what an expansion lacks, so that no concept is left out in silence. */
import type { Concept, ConceptItem } from '../../client/concept-set.ts'
import type { Vocabulary } from './athena.ts'
import { hasPrefixes, recordCodes } from './record-codes.ts'

const NAMED_MAX = 10

function conceptLabel({ id, vocabulary, code }: Concept): string {
  if (code === '') return `concept ${id}`
  return id === undefined ? `${vocabulary} ${code}` : `${vocabulary} ${code} (concept ${id})`
}

function conceptList(concepts: readonly Concept[], limit = NAMED_MAX): string {
  const labels = [...new Set(concepts.map(conceptLabel))]
  const more = labels.length > limit ? ` and ${labels.length - limit} more` : ''
  return labels.slice(0, limit).join(', ') + more
}

const isVisit = ({ vocabulary }: Concept): boolean => vocabulary === 'Visit'

const needsAncestors = (item: ConceptItem): boolean =>
  item.includeDescendants === true && !hasPrefixes(item.vocabulary) && !isVisit(item)

const needsMappings = (item: ConceptItem): boolean =>
  item.includeMapped === true && !hasPrefixes(item.vocabulary) && !isVisit(item)

/** A sentence if an item asks for codes that only an absent file can give. */
export function lackingFiles(
  items: readonly ConceptItem[],
  files: Vocabulary | undefined,
): string | undefined {
  const needs = [
    ['codes', 'CONCEPT', files, (item: ConceptItem) => !item.code || !item.vocabulary],
    ['descendants', 'CONCEPT_ANCESTOR', files?.descendants, needsAncestors],
    ['mapped codes', 'CONCEPT_RELATIONSHIP', files?.sources, needsMappings],
  ] as const
  for (const [wanted, table, found, isNeeded] of needs) {
    if (found !== undefined || !items.some(isNeeded)) continue
    const step = files ? 'add it to the folder' : 'name its folder with --vocabulary'
    const concepts = conceptList(items.filter(isNeeded), 3)
    return `the ${wanted} of ${concepts} need Athena's ${table}.csv; ${step}`
  }
  return undefined
}

const warning = (text: string, concepts: readonly Concept[]): string[] =>
  concepts.length > 0 ? [`${text}: ${conceptList(concepts)}.`] : []

function fileWarnings(items: readonly ConceptItem[], files: Vocabulary): string[] {
  const isKnown = ({ id = -1 }: Concept): boolean => files.concepts.has(id)
  return [
    ...files.warnings,
    ...warning(
      'The vocabulary lacks these concepts, so their descendants and source codes may be missing',
      items.filter((item) => !isKnown(item) && !isVisit(item)),
    ),
    // A standard concept is its own descendant, so it always has a row.
    ...warning(
      'CONCEPT_ANCESTOR has no row for these concepts, so they are not standard or it is incomplete',
      items.filter(
        (item) => isKnown(item) && needsAncestors(item) && !files.descendants?.has(item.id!),
      ),
    ),
  ]
}

function prefixWarnings(items: readonly ConceptItem[]): string[] {
  const byPrefix = items.filter((item) => hasPrefixes(item.vocabulary))
  return [
    ...warning(
      'Without --vocabulary, these codes also stand for any code below them',
      byPrefix.filter((item) => !item.includeDescendants && item.code.replace('.', '').length < 7),
    ),
    ...warning(
      'Without --vocabulary, these match only medicines that are coded in ATC',
      byPrefix.filter((item) => /atc$/i.test(item.vocabulary)),
    ),
  ]
}

export function gapWarnings(
  items: readonly ConceptItem[],
  members: readonly Concept[],
  files: Vocabulary | undefined,
): string[] {
  const visits = members.filter(isVisit).map(({ code }) => code)
  const isCovered = (each: Concept): boolean =>
    isVisit(each) && each.code === 'ERIP' && visits.includes('IP') && visits.includes('ER')
  const unlisted = members.filter((each) => recordCodes(each).length === 0 && !isCovered(each))
  const foreign = Map.groupBy(
    unlisted.filter(({ code }) => code !== ''),
    ({ vocabulary }) => vocabulary,
  )
  const lists = [...foreign.values()].map((concepts) => conceptList(concepts, 2))
  const mayHaveSources = (item: ConceptItem): boolean =>
    /snomed|rxnorm/i.test(item.vocabulary) || item.includeMapped === true
  return [
    ...(files ? fileWarnings(items, files) : prefixWarnings(items)),
    ...warning(
      'Without CONCEPT_RELATIONSHIP, no source codes such as ICD-10-CM or NDC are listed for',
      files?.sources ? [] : items.filter(mayHaveSources),
    ),
    ...warning(
      'These members are left out, because CONCEPT has no row for them',
      unlisted.filter(({ code }) => code === ''),
    ),
    ...(lists.length > 0
      ? [
          `These members are left out, because Stele knows no FHIR code for them: ${lists.join('; ')}.`,
        ]
      : []),
  ]
}
