/**
 * Withdraws the preliminary text that a final report has replaced, whichever arrives first. A stamp
 * has the status (`rank`) and the times of the message that wrote a result.
 */
import { distinctById, type ChartDraft } from './draft.ts'
import { citedIds, codeOf, msOf, sectionOf, timeOf, wordsOf } from './elements.ts'
import type { Item } from './item.ts'
import { lastWriterStamp } from './merge.ts'
import { findLegacyResults } from './results.ts'
import { reportsInStages } from './series.ts'
import { stateOf, type Stamp } from './state.ts'
import { isFinal, RANK, rankOf, reopens } from './versions.ts'
import type { Resource } from './view.ts'

/** These say only that the result is still to come, often under a code of their own. */
const INTERIM = /^(?:no growth (?:to date|so far)|(?:culture )?(?:in progress|pending))\.?$/i
const COMPARED_FINALS_MAX = 16

/** Withdraws the replaced texts when a final and a preliminary version of a report meet. */
export async function dropPreliminaries(
  draft: ChartDraft,
  { stored, stamp }: Item,
  members: readonly Item[],
): Promise<void> {
  // There is work only if exactly one of the stored and the incoming version is final.
  if (!stored || isFinal(rankOf(stored)) === isFinal(stamp.rank)) return
  const report = draft.current(stored)
  if (!isFinal(rankOf(report))) return
  const results = distinctById([
    ...(await draft.get('Observation', citedIds(stored, 'result'))),
    ...(await findLegacyResults(draft, stored)),
    ...members.map(({ resource }) => resource),
  ]).map((each) => draft.current(each))
  // A report in stages, such as a culture's, gives each stage another time, so its times are
  // ignored.
  const matchKeyOf = (each: Resource): string => {
    const time = reportsInStages(report) ? undefined : msOf(timeOf(each))
    return [codeOf(each), sectionOf(each), time].join()
  }
  const finals = results.filter((each) => isFinal(rankOf(each)))
  const finalsByKey = Map.groupBy(finals, matchKeyOf)
  for (const text of results.filter(wordsOf)) {
    const textStamp = lastWriterStamp(text, 'status')
    if (textStamp?.rank !== RANK.preliminary) continue
    // Any final result replaces an interim text. Another text needs one of its code, section and
    // time.
    const candidates = isInterim(text) ? finals : (finalsByKey.get(matchKeyOf(text)) ?? [])
    const isReplaced = candidates
      .slice(-COMPARED_FINALS_MAX)
      .some((final) => replaces(final, text, textStamp))
    if (isReplaced) draft.retire(text)
  }
}

const isInterim = (result: Resource): boolean => INTERIM.test(wordsOf(result))

/** Whether a final result replaces a preliminary text. It does not if they were issued together. */
function replaces(final: Resource, text: Resource, textStamp: Stamp): boolean {
  const finalStamp = lastWriterStamp(final, 'status') ?? {}
  const isIssuedTogether =
    textStamp.sent === finalStamp.sent && textStamp.recorded === finalStamp.recorded
  if (isIssuedTogether || reopens(textStamp, finalStamp)) return false
  if (isInterim(text)) return true
  const { subId, isProse, isGrouped, keepsSetIds } = stateOf(text) ?? {}
  const state = stateOf(final)
  // Another OBX-4 is another organism or specimen, but in other prose it counts the lines.
  const countsLines = isProse === true && !isGrouped
  const isSamePart = !subId || countsLines || subId === state?.subId
  // A gap in the set ids shows that a message had only some results, so what it omits stays.
  const isPartialMessage = keepsSetIds || state?.keepsSetIds
  return isSamePart && !isPartialMessage
}
