/** Shortens a summary to a few lines. Every entry that is not named is counted, and a sensitive one is never named. */
import type { Fact, Summary } from 'stele/summary'
import { text } from '../text/chart/summary.ts'
import { text as cardText } from '../text/home-cards.ts'

const NAMED_MAX = 3
const COUNTED = [
  'codeStatus',
  'alerts',
  'pregnancy',
  'implants',
  'notes',
  'noLongerListed',
  'pastIllnesses',
  'visitDiagnoses',
  'operations',
  'vaccinations',
  'reports',
  'cultures',
] as const
const NAMED = ['allergies', 'medicines', 'problems'] as const

/** The ids of the records that must not be spelled out. */
type Hidden = ReadonlySet<string>

/** One sensitive record hides its line, which may have its name from that record. */
const isHidden = ({ records }: Fact, hidden: Hidden): boolean =>
  hidden.size > 0 && records.some(({ record }) => hidden.has(record))

const countHidden = (facts: readonly Fact[], hidden: Hidden): number =>
  facts.filter((each) => isHidden(each, hidden)).length

const resultsOf = ({ results }: Summary): Summary['results'] =>
  results.filter(({ isCulture, isReport }) => !isCulture && !isReport)

const countedFacts = (summary: Summary): Fact[] => [
  ...COUNTED.flatMap((list): Fact[] => summary[list]),
  ...resultsOf(summary),
]

export const hasHiddenLines = (summary: Summary, hidden: Hidden): boolean =>
  [...NAMED.flatMap((list): Fact[] => summary[list]), ...countedFacts(summary)].some((each) =>
    isHidden(each, hidden),
  )

/** A doubt stays with the name, or an unconfirmed entry would read as a fact. */
function nameWithDoubts({ name, plainName, flags }: Fact): string {
  const doubts = flags.filter(({ tone }) => tone !== 'info').map(({ words }) => words)
  const shown = plainName || name
  return doubts.length > 0 ? `${shown} (${doubts.join(', ')})` : shown
}

function nameFirst(facts: readonly Fact[], max: number, hidden: Hidden): string {
  const open = facts.filter((each) => !isHidden(each, hidden))
  const parts = open.slice(0, max).map(nameWithDoubts)
  if (open.length > max) parts.push(text.andMore(open.length - max))
  if (open.length < facts.length) parts.push(cardText.hiddenCount(facts.length - open.length))
  return parts.join('; ')
}

/** Sensitive entries are counted apart, because a list's name, such as "Pregnancy", may say it all. */
function countOthers(summary: Summary, hidden: Hidden): string {
  const counts = COUNTED.flatMap((list) => {
    const count = summary[list].length - countHidden(summary[list], hidden)
    return count > 0 ? [`${text.everyday[list]} (${count})`] : []
  })
  const results = resultsOf(summary).filter((each) => !isHidden(each, hidden))
  const unusual = results.filter(({ isAbnormal }) => isAbnormal).length
  const tests = unusual > 0 ? text.withUnusual(results.length, unusual) : results.length
  if (results.length > 0) counts.push(`${text.everyday.results} (${tests})`)
  const hiddenCount = countHidden(countedFacts(summary), hidden)
  if (hiddenCount > 0) counts.push(cardText.hiddenCount(hiddenCount))
  return counts.join('; ')
}

/** Returns each line's heading and words. Allergies are never cut short. */
export function shortenSummary(
  summary: Summary,
  isLoading = false,
  hidden: Hidden = new Set(),
): [string, string][] {
  const allergies = summary.allergies.filter(({ risk }) => risk !== 'denial')
  const line = (list: keyof typeof text.none, names: string): [string, string] => [
    text.everyday[list],
    names || (isLoading ? text.unfinished : text.none[list]),
  ]
  const lines = [
    line('allergies', nameFirst(allergies, Infinity, hidden)),
    line('medicines', nameFirst(summary.medicines, NAMED_MAX, hidden)),
    line('problems', nameFirst(summary.problems, NAMED_MAX, hidden)),
  ]
  const others = countOthers(summary, hidden)
  return others === '' ? lines : [...lines, [text.inFullSummary, others]]
}
