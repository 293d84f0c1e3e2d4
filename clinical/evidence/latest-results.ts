/** Chooses the results that a test's line may come to show, once another hospital's are read beside them. */
import type { RecordFacts } from '../facts.ts'
import { compare } from '../json.ts'
import type { Entry, Links } from '../links.ts'
import { ResultTree } from '../summary/family.ts'
import { codeKeys, firstOfEach } from '../summary/lines.ts'
import { hasValidValue } from '../summary/results.ts'
import { groupByTest } from '../summary/rows.ts'
import { momentOf } from './result-outline.ts'
import { MOMENTS_SHOWN } from './result-series.ts'
import { greatestGroups } from './series.ts'

/** Chooses each test's latest results under each of its names, and its latest in each kind of report. */
export function latestResults(
  readings: readonly RecordFacts[],
  links: Links<Entry>,
): RecordFacts[] {
  const results = readings
    .filter(({ kind }) => kind === 'results' || kind === 'vitals')
    .sort((a, b) => compare(b.ms, a.ms))
  const family = new ResultTree(results, (from, reference) => links.target(from, reference))
  const variantKey = (each: RecordFacts): string =>
    [each.title, codeKeys(each), hasValidValue(each), each.date.includes('T')].join('\n')
  return groupByTest(results, family)
    .flatMap(({ all }) => [...Map.groupBy(all, variantKey).values()])
    .flatMap((same) => [
      ...greatestGroups(same, ({ date }) => momentOf(date), MOMENTS_SHOWN).flat(),
      ...firstOfEach(same, (each) => family.head(each)?.title ?? ''),
    ])
}
