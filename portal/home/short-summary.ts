/** Shortens a summary to a few lines. Every entry that is not named is counted. */
import type { Fact, Summary } from 'stele/summary'
import { text } from '../text/chart/summary.ts'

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

/** A doubt stays with the name, or an unconfirmed entry would read as a fact. */
function nameWithDoubts({ name, plainName, flags }: Fact): string {
  const doubts = flags.filter(({ tone }) => tone !== 'info').map(({ words }) => words)
  const shown = plainName || name
  return doubts.length > 0 ? `${shown} (${doubts.join(', ')})` : shown
}

function nameFirst(facts: readonly Fact[], max: number): string {
  const names = facts.slice(0, max).map(nameWithDoubts).join('; ')
  return facts.length > max ? `${names}; ${text.andMore(facts.length - max)}` : names
}

function countOthers(summary: Summary): string {
  const results = summary.results.filter(({ isCulture, isReport }) => !isCulture && !isReport)
  const lists = COUNTED.filter((list) => summary[list].length > 0)
  const counts = lists.map((list) => `${text.everyday[list]} (${summary[list].length})`)
  const unusual = results.filter(({ isAbnormal }) => isAbnormal).length
  const tests = unusual > 0 ? text.withUnusual(results.length, unusual) : results.length
  if (results.length > 0) counts.push(`${text.everyday.results} (${tests})`)
  return counts.join('; ')
}

/** Returns each line's heading and words. Allergies are never cut short. */
export function shortenSummary(summary: Summary, isLoading = false): [string, string][] {
  const allergies = summary.allergies.filter(({ risk }) => risk !== 'denial')
  const line = (list: keyof typeof text.none, names: string): [string, string] => [
    text.everyday[list],
    names || (isLoading ? text.unfinished : text.none[list]),
  ]
  const lines = [
    line('allergies', nameFirst(allergies, Infinity)),
    line('medicines', nameFirst(summary.medicines, NAMED_MAX)),
    line('problems', nameFirst(summary.problems, NAMED_MAX)),
  ]
  const others = countOthers(summary)
  return others === '' ? lines : [...lines, [text.inFullSummary, others]]
}
