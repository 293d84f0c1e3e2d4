/** Withdraws the preliminary text that a final report has replaced, whichever arrives first. */
import { groupBy } from '../../primitives/group-by.ts'
import { valuesAt } from '../fhir/json.ts'
import { distinct, type ChartDraft, type Item } from './draft.ts'
import { citedIds, codeOf, idOf, msOf, sectionOf, timeOf, wordsOf } from './elements.ts'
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
  const gone = new Set<string>()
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
    // It keeps its stamp, so that a final version of it still wins, however late.
    draft.amend(each, { status: 'entered-in-error' }, own)
    gone.add(idOf(each))
  }
  if (gone.size === 0) return
  const ids = citedIds(report, 'result')
  draft.put({
    ...report,
    result: valuesAt(report, 'result').filter((_, at) => !gone.has(ids[at]!)),
  })
  const stays = (each: Resource): boolean => !gone.has(idOf(each))
  for (const item of members)
    item.doubts = stays(item.resource) ? (item.doubts ?? []).filter(stays) : []
}
