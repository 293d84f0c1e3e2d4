/** The newest text of a report replaces all earlier ones, however their lines were split. */
import { groupBy } from '../../primitives/group-by.ts'
import { distinct, isMarked, type ChartDraft, type Item } from './draft.ts'
import { codeOf, idOf, isSameTime, sectionOf, timeOf, wordsOf } from './elements.ts'
import { timeKey } from './keys.ts'
import { stampOf } from './merge.ts'
import { mayNameAnother, nameKey, namesAnother } from './names.ts'
import { halfKeys } from './pressures.ts'
import { restates } from './restatement.ts'
import { stateOf, type Stamp } from './state.ts'
import { compareStamps, isFinal, newest, RANK, rankOf } from './versions.ts'
import type { Resource } from './view.ts'

const issueOf = (text: Resource): Stamp =>
  stampOf(text, rankOf(text) === RANK.void ? 'status' : 'value') ?? stampOf(text, 'status') ?? {}

/** The signed texts that the incoming one may only add to, or that may only add to it. */
function textsBeside(sent: readonly Item[], stored: readonly Resource[]): Resource[] {
  const { resource, state, stamp, isSnapshot } = sent[0]!
  const own = sent.map((each) => wordsOf(each.resource)).join('\n')
  const signed = stored.filter((each) => isFinal(rankOf(each)) && stateOf(each)?.text !== 'excerpt')
  const isSigned = isFinal(stamp.rank) || stored.some((each) => wordsOf(each) === own)
  if (state.text !== 'whole' || isSnapshot || !isSigned) return []
  const issues = groupBy(signed, (each) => issueOf(each).sent)
  return [...issues.values()].flatMap((lines) => {
    const other = lines.map(wordsOf).join('\n')
    const order = compareStamps(stamp, issueOf(lines[0]!))
    const [newer, older] = order > 0 ? [own, other] : [other, own]
    return order === 0 || restates(newer, older, sectionOf(resource) !== '') ? [] : lines
  })
}

/** The incoming texts of each code, section and time, and the stored texts and lines beside them. */
async function kindsOf(draft: ChartDraft, items: readonly Item[], inherited: readonly Resource[]) {
  const kinds = groupBy(
    items.filter(({ state }) => state.text && state.text !== 'addendum' && !state.rival),
    ({ resource }) => [codeOf, nameKey, sectionOf, timeOf].map((read) => read(resource)).join(),
  )
  const found: { sent: Item[]; texts: Resource[]; beside: Resource[]; addenda: Resource[] }[] = []
  for (const sent of kinds.values()) {
    const { resource, stored = resource, state } = sent[0]!
    const keys = [resource, stored].map((each) => timeKey(state.group!, each))
    const old = inherited.filter(
      (each) => codeOf(each) === codeOf(resource) && isSameTime(each, stored),
    )
    const all = [...old, ...(await draft.find('Observation', keys))].filter(
      (each) =>
        ('valueString' in each || 'dataAbsentReason' in each) &&
        !namesAnother(each, resource) &&
        !mayNameAnother(each, resource),
    )
    const inSection = (name: string): Resource[] => all.filter((each) => sectionOf(each) === name)
    const beside = textsBeside(sent, inSection(sectionOf(resource)))
    const texts = inSection(sectionOf(resource)).filter((each) => !beside.includes(each))
    found.push({ sent, texts, beside, addenda: inSection('ADT') })
  }
  return found
}

/** A whole text continues a stored one whatever its OBX-4. A corrected excerpt fits nowhere for sure. */
export async function pairTexts(
  draft: ChartDraft,
  items: readonly Item[],
  inherited: readonly Resource[],
): Promise<void> {
  for (const { sent, texts, beside } of await kindsOf(draft, items, inherited)) {
    for (const item of beside.length > 0 ? sent : []) {
      item.doubts = beside
      if (!item.stored || !beside.map(idOf).includes(idOf(item.stored))) continue
      draft.taken.delete(idOf(item.stored))
      item.stored = undefined
    }
    for (const item of sent.filter(({ stored }) => !stored)) {
      const others = texts.filter((each) => draft.isFree(each) && stateOf(each)?.text !== 'excerpt')
      if (item.state.text === 'whole') item.stored = others[0]
      else if (item.stamp.rank === RANK.corrected) item.doubts = others.slice(0, 1)
      if (item.stored) draft.taken.add(idOf(item.stored))
    }
  }
}

/** For the merged results of one report. */
export async function dropOlderTexts(
  draft: ChartDraft,
  items: readonly Item[],
  inherited: readonly Resource[],
): Promise<void> {
  for (const { sent, texts, addenda } of await kindsOf(draft, items, inherited)) {
    const all = distinct([...texts, ...sent.map(({ resource }) => resource)]).map((each) =>
      draft.current(each),
    )
    // A late text leaves the line of an earlier release as it is, with a stamp that names no sender.
    const wholes = all.filter((each) => stateOf(each)?.text === 'whole' && issueOf(each).by)
    const last = newest(wholes.map(issueOf))
    if (last === undefined) continue
    const kept = wholes.filter(
      (each) => compareStamps({ ...issueOf(each), rank: last.rank }, last) === 0,
    )
    const isRepeated = (part: Resource): boolean =>
      kept.some((text) => wordsOf(text).includes(wordsOf(part)))
    for (const each of addenda) if (draft.isFree(each) && isRepeated(each)) draft.retire(each)
    for (const each of all.filter((one) => !kept.includes(one) && rankOf(one) !== RANK.void)) {
      if (compareStamps(issueOf(each), last) > 0) continue
      // A late version does not settle a doubt between two others.
      if (isMarked(each) && compareStamps(sent[0]!.stamp, last) < 0) continue
      // What came by itself may be about another specimen.
      const isOwnPart = stateOf(each)?.text === 'excerpt' && rankOf(each) !== RANK.corrected
      if (!isOwnPart || isRepeated(each)) draft.retire(each)
      else if (last.rank === RANK.corrected) for (const one of [each, ...kept]) draft.mark(one)
    }
  }
}

/**
 * Whether an earlier release stored this text or blood pressure in parts, of which only some were
 * withdrawn or erased. The whole would bring those back, so it stays out, and a correction marks the rest.
 */
export async function hasClosedPart(draft: ChartDraft, item: Item): Promise<boolean> {
  const { resource, state, stamp } = item
  const keys = state.text === 'whole' ? [timeKey(state.group!, resource)] : halfKeys(item)
  if (!keys.some((key) => draft.view.hasClosed?.('Observation', key))) return false
  const parts = (await draft.find('Observation', keys)).filter(
    (each) => !issueOf(each).by && rankOf(each) !== RANK.void,
  )
  if (parts.length === 0) return false
  if ((stamp.rank ?? 0) >= RANK.corrected) for (const each of parts) draft.mark(each)
  draft.warnings.add('a result was left out, because a part of it was withdrawn or erased')
  return true
}
