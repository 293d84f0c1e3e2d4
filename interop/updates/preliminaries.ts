/** Withdraws the preliminary text that a final report has replaced, whichever arrives first. */
import { groupBy } from '../../primitives/group-by.ts'
import { distinct, type ChartDraft, type Item } from './draft.ts'
import { citedIds, codeOf, msOf, sectionOf, timeOf, wordsOf } from './elements.ts'
import { stampOf } from './merge.ts'
import { inheritedResults } from './results.ts'
import { reportsInStages } from './series.ts'
import { stateOf } from './state.ts'
import { isFinal, RANK, rankOf, reopens } from './versions.ts'
import type { Resource } from './view.ts'

/** These say only that the result is still to come, often under a code of their own. */
const INTERIM = /^(?:no growth (?:to date|so far)|(?:culture )?(?:in progress|pending))\.?$/i
const FINALS_MAX = 16

export async function dropPreliminaries(
  draft: ChartDraft,
  { stored, stamp }: Item,
  members: readonly Item[],
): Promise<void> {
  if (!stored || isFinal(rankOf(stored)) === isFinal(stamp.rank)) return
  const report = draft.current(stored)
  if (!isFinal(rankOf(report))) return
  const results = distinct([
    ...(await draft.get('Observation', citedIds(stored, 'result'))),
    ...(await inheritedResults(draft, stored)),
    ...members.map(({ resource }) => resource),
  ]).map((each) => draft.current(each))
  const kindOf = (each: Resource): string =>
    [codeOf(each), sectionOf(each), reportsInStages(report) || msOf(timeOf(each))].join()
  const finals = results.filter((each) => isFinal(rankOf(each)))
  const byKind = groupBy(finals, kindOf)
  for (const each of results.filter(wordsOf)) {
    const own = stampOf(each, 'status')
    const { subId, isProse, keepsSetIds } = stateOf(each) ?? {}
    if (own?.rank !== RANK.preliminary) continue
    const isInterim = INTERIM.test(wordsOf(each))
    const replaces = (final: Resource): boolean => {
      const at = stampOf(final, 'status') ?? {}
      const state = stateOf(final)
      if (reopens(own, at) || (own.sent === at.sent && own.recorded === at.recorded)) return false
      // Another OBX-4 is another organism, but in prose it counts the lines.
      const isSamePart = !subId || isProse === true || subId === state?.subId
      return isInterim || (isSamePart && !keepsSetIds && !state?.keepsSetIds)
    }
    if (!(isInterim ? finals : byKind.get(kindOf(each)))?.slice(-FINALS_MAX).some(replaces))
      continue
    draft.retire(each)
  }
}
