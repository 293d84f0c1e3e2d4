/**
 * Names the codes for which a study and ATLAS find different records.
 *
 * ATLAS compares a set with the standard concept of each row in one domain's table. A study compares
 * it with the code that the hospital wrote. That is often what the author meant, so it only says so.
 */
import type { Concept, ConceptItem } from '../../client/concept-set.ts'
import { recordCodes } from './record-codes.ts'

/** For each vocabulary. */
const NAMED_MAX = 100

interface Resolved {
  readonly items: readonly ConceptItem[]
  readonly domain: string
  readonly isSource?: boolean
  /** The set's concepts, without the source codes that map to them. */
  readonly concepts: readonly Concept[]
  /** All that the study lists. */
  readonly members: readonly Concept[]
}

const labelOf = ({ vocabulary, code }: Concept): string => `${vocabulary} ${code}`

function without(concepts: readonly Concept[], others: readonly Concept[]): Concept[] {
  const labels = new Set(others.map(labelOf))
  return concepts.filter((each) => !labels.has(labelOf(each)))
}

function note(text: string, concepts: readonly Concept[]): string[] {
  const usable = concepts.filter((each) => recordCodes(each).length > 0)
  const lists = [...Map.groupBy(usable, ({ vocabulary }) => vocabulary)].map(([name, own]) => {
    const codes = [...new Set(own.map(({ code }) => code))]
    const more = codes.length > NAMED_MAX ? ` and ${codes.length - NAMED_MAX} more` : ''
    return `${name} ${codes.slice(0, NAMED_MAX).join(', ')}${more}`
  })
  return lists.length > 0 ? [`${text}: ${lists.join('; ')}.`] : []
}

/** `sourcesOf` gives the codes that map to some concepts. It is undefined without Athena's mappings. */
export function atlasDifferences(
  { items, domain, isSource, concepts, members }: Resolved,
  sourcesOf: ((concepts: readonly Concept[]) => Concept[]) | undefined,
): string[] {
  const otherDomain = `The study counts these codes, which ATLAS does not find because they are outside the ${domain} domain`
  // A source code may have a mixed domain, such as Condition/Meas.
  const isInDomain = (each: Concept): boolean =>
    (each.domain || domain).split('/').some((part) => domain.startsWith(part))
  if (isSource)
    return note(
      otherDomain,
      members.filter((each) => !isInDomain(each)),
    )

  const isNonStandard = ({ standard }: Concept): boolean => standard === 'N'
  // No row has a class as its concept, so ATLAS finds a class only through its descendants.
  const bareClasses = items.filter((each) => each.standard === 'C' && !each.includeDescendants)
  const standard = without(concepts, [...concepts.filter(isNonStandard), ...bareClasses])
  const withSources = (some: Concept[]): Concept[] => [...some, ...(sourcesOf?.(some) ?? [])]
  const found = withSources(standard.filter(isInDomain))
  const extra = without(members, found)
  const nonStandard = without(extra, withSources(standard))
  const dropped = sourcesOf
    ? without(found, members)
    : items.filter((each) => each.isExcluded && isNonStandard(each) && found.length > 0)
  const proviso = (word: string): string => (sourcesOf ? '' : ` ${word} they map to a member`)
  return [
    ...note(otherDomain, without(extra, nonStandard)),
    ...note(
      `The study counts these non-standard codes, which ATLAS does not find${proviso('unless')}`,
      nonStandard,
    ),
    ...note(
      `The study leaves out these excluded source codes, which ATLAS still finds${proviso('if')}`,
      dropped,
    ),
  ]
}
