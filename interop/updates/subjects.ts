/**
 * Keeps a line of a report with the specimen for which it was reported.
 *
 * OBX-4 groups the lines of each specimen, and one of them, such as "Site", names the group's
 * subject. A correction may give that number to another specimen.
 */
import { textAt } from '../../clinical/json.ts'
import { isSubjectLine } from '../../clinical/report-kinds.ts'
import { outerGroupOf, subIdOf } from '../../clinical/sub-id.ts'
import { conceptWords, foldedWords } from '../../clinical/values.ts'
import type { ChartDraft } from './draft.ts'
import { citedIds, codeOf, idOf, typeOf, valueOf, wordsOf } from './elements.ts'
import type { Item } from './item.ts'
import { lastWriterStamp } from './merge.ts'
import { stateOf } from './state.ts'
import { compareStamps, isVoid } from './versions.ts'
import type { Resource } from './view.ts'

/** The lines that describe a specimen, and do not say which it is. */
const DESCRIPTION = /adequa|size|weight|comment|note|gross|integrity|receiv|status|qualit|diagnos/i

/** An OBX-4 group whose subject is another in the message than in the chart. */
interface ChangedGroup {
  readonly has: (line: Resource) => boolean
  /** The chart has the newer subject. */
  readonly isLate: boolean
}

function namesSubject(json: Resource): boolean {
  const title = conceptWords(json['code']) || textAt(json, 'code.coding.code')
  const isNamed = isSubjectLine({ title, concept: json['code'], json }) && !DESCRIPTION.test(title)
  return isNamed && subIdOf(json) !== '' && wordsOf(json) !== ''
}

/** Whether two subjects contradict each other. One that only says more does not. */
function areOthers(a: Resource, b: Resource): boolean {
  const [one, other] = [a, b].map((each) => foldedWords(wordsOf(each)))
  const addsTo = (some: string[], all: string[]): boolean =>
    some.some((each) => !all.includes(each))
  return addsTo(one!, other!) && addsTo(other!, one!)
}

const isFinding = (line: Resource): boolean => typeOf(line) === 'Observation' && !namesSubject(line)

/** Finds the groups of a stored report to which its incoming `members` give another subject. */
async function findChangedGroups(
  draft: ChartDraft,
  report: Resource,
  members: readonly Item[],
): Promise<{ groups: ChangedGroup[]; charted: Resource[] }> {
  const changed = members.filter(
    ({ resource, stored }) => stored && namesSubject(resource) && areOthers(resource, stored),
  )
  if (changed.length === 0) return { groups: [], charted: [] }
  const charted = await draft.get('Observation', citedIds(report, 'result'))
  const sent = members.map(({ resource }) => resource)
  const subjects = [...charted, ...sent].filter(namesSubject)
  const groups = changed.flatMap(({ resource, stored, stamp, state }) => {
    const last = lastWriterStamp(stored!, 'value') ?? {}
    const subId = subIdOf(resource)
    const others = subjects
      .filter((each) => codeOf(each) === codeOf(resource))
      .map(subIdOf)
      .filter((each) => each !== subId)
    // With one specimen nothing can be renumbered, and another sender's word replaces nothing.
    if (others.length === 0 || (last.by !== undefined && last.by !== stamp.by)) return []
    const isLate = compareStamps(stamp, last) < 0
    const isSinceSubject = (line: Resource): boolean =>
      compareStamps(lastWriterStamp(line, 'value') ?? {}, last) >= 0
    // A version that has nothing but subjects corrects the labels of the findings, which stay.
    if (!(isLate ? charted.filter(isSinceSubject) : sent).some(isFinding)) return []
    const outer = outerGroupOf(subId)
    const group = others.map(outerGroupOf).includes(outer) ? subId : outer
    // Earlier releases kept only a digest of OBX-4.
    const has = (line: Resource): boolean =>
      `${subIdOf(line)}.`.startsWith(`${group}.`) ||
      (state.subId !== undefined && stateOf(line)?.subId === state.subId)
    return [{ has, isLate }]
  })
  return { groups, charted }
}

/** Returns a report's matched results, so marked that none is merged with another specimen's line. */
export async function separateSubjects(
  draft: ChartDraft,
  report: Resource,
  members: readonly Item[],
): Promise<Item[]> {
  const { groups } = await findChangedGroups(draft, report, members)
  return members.map((item) => {
    const group = groups.find(({ has }) => has(item.resource))
    if (!group || !item.stored || !valueOf(item.resource)) return item
    return group.isLate ? { ...item, isOverruled: true } : { ...item, startsAfresh: true }
  })
}

/** Withdraws the lines that only the former subject of their group had. `members` are merged. */
export async function dropOfFormerSubjects(
  draft: ChartDraft,
  report: Resource,
  members: readonly Item[],
): Promise<void> {
  const { groups, charted } = await findChangedGroups(draft, report, members)
  const sentIds = new Set(members.map(({ resource }) => idOf(resource)))
  const omitted = charted.filter((each) => !sentIds.has(idOf(each)))
  const added = members.filter(({ stored }) => !stored).map(({ resource }) => resource)
  const listedIds = new Set(citedIds(report, 'result'))
  // A resend of the older version must not list a withdrawn line again.
  const unlisted = members
    .flatMap(({ stored }) => (stored ? [stored] : []))
    .filter((each) => isVoid(each) && !listedIds.has(idOf(each)))
  for (const { has, isLate } of groups)
    for (const line of (isLate ? [...added, ...unlisted] : omitted).filter(has)) {
      if (!isVoid(draft.current(line)))
        draft.warnings.add(
          'results for a specimen that has since been changed or renumbered are withdrawn',
        )
      draft.retire(line)
    }
}
