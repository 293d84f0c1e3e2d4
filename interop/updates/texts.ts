/**
 * Matches the texts of narrative reports. The newest text replaces all earlier ones, however their
 * lines were split.
 */
import { groupBy } from '../../primitives/collections/group-by.ts'
import { distinctById, isPossibleDuplicate, type ChartDraft } from './draft.ts'
import { codeOf, idOf, isSameTime, sectionOf, timeOf, wordsOf } from './elements.ts'
import { replaceItems, type Item } from './item.ts'
import { timeKey } from './keys.ts'
import { lastWriterStamp } from './merge.ts'
import { mayDifferByName, nameKey, differsByName } from './names.ts'
import { splitPressureKeys } from './split-blood-pressure.ts'
import { restates } from './restatement.ts'
import { stateOf, type Stamp } from './state.ts'
import { compareStamps, isFinal, newest, RANK, rankOf } from './versions.ts'
import type { Resource } from './view.ts'

/** Returns the stamp of the message that issued or withdrew a text. */
const issueStamp = (text: Resource): Stamp =>
  lastWriterStamp(text, rankOf(text) === RANK.void ? 'status' : 'value') ??
  lastWriterStamp(text, 'status') ??
  {}

/** The signed texts that the incoming one may only add to, or that may only add to it. */
function textsBeside(sent: readonly Item[], stored: readonly Resource[]): Resource[] {
  const { resource, state, stamp, isSnapshot } = sent[0]!
  const own = sent.map((each) => wordsOf(each.resource)).join('\n')
  const signed = stored.filter((each) => isFinal(rankOf(each)) && stateOf(each)?.text !== 'excerpt')
  const isSigned = isFinal(stamp.rank) || stored.some((each) => wordsOf(each) === own)
  if (state.text !== 'whole' || isSnapshot || !isSigned) return []
  const issues = groupBy(signed, (each) => issueStamp(each).sent)
  return [...issues.values()].flatMap((lines) => {
    const other = lines.map(wordsOf).join('\n')
    const order = compareStamps(stamp, issueStamp(lines[0]!))
    if (order === 0) return []
    const isSection = sectionOf(resource) !== ''
    const isVersion = order > 0 ? restates(own, other, isSection) : restates(other, own, isSection)
    return isVersion ? [] : lines
  })
}

/** The incoming and stored texts of one code, section and time. */
interface TextGroup {
  readonly sent: Item[]
  /** The stored texts and lines that are versions of the incoming text. */
  readonly texts: Resource[]
  /** The stored texts that stay beside the incoming text, because one only adds to the other. */
  readonly beside: Resource[]
  readonly addenda: Resource[]
}

async function groupTexts(
  draft: ChartDraft,
  items: readonly Item[],
  legacy: readonly Resource[],
): Promise<TextGroup[]> {
  const kinds = groupBy(
    items.filter(({ state }) => state.text && state.text !== 'addendum' && !state.rival),
    ({ resource }) => [codeOf, nameKey, sectionOf, timeOf].map((read) => read(resource)).join(),
  )
  const found: TextGroup[] = []
  for (const sent of kinds.values()) {
    const { resource, stored = resource, state } = sent[0]!
    const keys = [resource, stored].map((each) => timeKey(state.group!, each))
    const old = legacy.filter(
      (each) => codeOf(each) === codeOf(resource) && isSameTime(each, stored),
    )
    const all = [...old, ...(await draft.find('Observation', keys))].filter(
      (each) =>
        ('valueString' in each || 'dataAbsentReason' in each) &&
        !differsByName(each, resource) &&
        !mayDifferByName(each, resource),
    )
    const inSection = (name: string): Resource[] => all.filter((each) => sectionOf(each) === name)
    const beside = textsBeside(sent, inSection(sectionOf(resource)))
    const texts = inSection(sectionOf(resource)).filter((each) => !beside.includes(each))
    found.push({ sent, texts, beside, addenda: inSection('ADT') })
  }
  return found
}

/** Returns the items of one report, with the matches of its texts revised by their content. */
export async function matchTexts(
  draft: ChartDraft,
  items: readonly Item[],
  legacy: readonly Resource[],
): Promise<Item[]> {
  const revised: Item[] = []
  for (const { sent, texts, beside } of await groupTexts(draft, items, legacy)) {
    const separated = sent.map((item) => keepBeside(draft, item, beside))
    for (const item of separated) revised.push(item.stored ? item : matchText(draft, item, texts))
  }
  return replaceItems(items, revised)
}

/** Undoes a match with a text that must not be replaced. Such texts become the item's doubts. */
function keepBeside(draft: ChartDraft, item: Item, beside: readonly Resource[]): Item {
  if (beside.length === 0) return item
  if (!item.stored || !beside.map(idOf).includes(idOf(item.stored)))
    return { ...item, doubts: beside }
  draft.release(item.stored)
  return { ...item, doubts: beside, stored: undefined }
}

/** Matches a whole text whatever its OBX-4. A corrected excerpt is only a possible duplicate. */
function matchText(draft: ChartDraft, item: Item, texts: readonly Resource[]): Item {
  const others = texts.filter((each) => draft.isFree(each) && stateOf(each)?.text !== 'excerpt')
  if (item.state.text === 'whole') {
    const [stored] = others
    if (stored) draft.reserve(stored)
    return { ...item, stored }
  }
  return item.stamp.rank === RANK.corrected ? { ...item, doubts: others.slice(0, 1) } : item
}

/**
 * Withdraws the texts and addenda that the newest whole text replaces. `items` are one report's
 * merged results.
 */
export async function dropOlderTexts(
  draft: ChartDraft,
  items: readonly Item[],
  legacy: readonly Resource[],
): Promise<void> {
  for (const { sent, texts, addenda } of await groupTexts(draft, items, legacy)) {
    const all = distinctById([...texts, ...sent.map(({ resource }) => resource)]).map((each) =>
      draft.current(each),
    )
    // A late text leaves the line of an earlier release as it is, with a stamp that names no sender.
    const wholes = all.filter((each) => stateOf(each)?.text === 'whole' && issueStamp(each).by)
    const last = newest(wholes.map(issueStamp))
    if (last === undefined) continue
    const kept = wholes.filter(
      (each) => compareStamps({ ...issueStamp(each), rank: last.rank }, last) === 0,
    )
    const isRepeated = (part: Resource): boolean =>
      kept.some((text) => wordsOf(text).includes(wordsOf(part)))
    for (const each of addenda) if (draft.isFree(each) && isRepeated(each)) draft.retire(each)
    for (const each of all.filter((one) => !kept.includes(one) && rankOf(one) !== RANK.void)) {
      if (compareStamps(issueStamp(each), last) > 0) continue
      // A late version does not settle a doubt between two others.
      if (isPossibleDuplicate(each) && compareStamps(sent[0]!.stamp, last) < 0) continue
      // What came by itself may be about another specimen.
      const isOwnPart = stateOf(each)?.text === 'excerpt' && rankOf(each) !== RANK.corrected
      if (!isOwnPart || isRepeated(each)) draft.retire(each)
      else if (last.rank === RANK.corrected)
        for (const one of [each, ...kept]) draft.markPossibleDuplicate(one)
    }
  }
}

/**
 * Leaves out each text or blood pressure that an earlier release stored in parts, of which only
 * some were withdrawn or erased. The whole would bring those back. A correction marks the other
 * parts.
 */
export async function withoutPartlyClosed(
  draft: ChartDraft,
  items: readonly Item[],
): Promise<Item[]> {
  const storable: Item[] = []
  for (const item of items) {
    const parts = await findSurvivingParts(draft, item)
    if (parts.length === 0) {
      storable.push(item)
      continue
    }
    if ((item.stamp.rank ?? 0) >= RANK.corrected)
      for (const each of parts) draft.markPossibleDuplicate(each)
    draft.warnings.add('a result was left out, because a part of it was withdrawn or erased')
  }
  return storable
}

async function findSurvivingParts(draft: ChartDraft, item: Item): Promise<Resource[]> {
  const { resource, state } = item
  const keys = state.text === 'whole' ? [timeKey(state.group!, resource)] : splitPressureKeys(item)
  if (!keys.some((key) => draft.view.hasClosed?.('Observation', key))) return []
  return (await draft.find('Observation', keys)).filter(
    (each) => !issueStamp(each).by && rankOf(each) !== RANK.void,
  )
}
