/**
 * Matches the texts of narrative reports. The newest text replaces all earlier ones, however their
 * lines were split.
 *
 * A text is sent `whole`, as an `excerpt` of some later lines, or as an `addendum`. An item is one
 * incoming text, with `stored`, the record that it updates, and `doubts`, the records of which it
 * may be a duplicate. A stamp has a message's status, times and sender (`by`). `legacy` are the
 * lines that an earlier release stored, each as a result of its own and without a sender.
 */
import { outerGroupOf, subIdOf } from '../../clinical/sub-id.ts'
import { distinctById, isPossibleDuplicate, type ChartDraft } from './draft.ts'
import { codeOf, idOf, isSameTime, sectionOf, timeOf, wordsOf } from './elements.ts'
import { replaceItems, type Item } from './item.ts'
import { timeKey } from './keys.ts'
import { lastWriterStamp } from './merge.ts'
import { mayDifferByName, nameKey, differsByName } from './names.ts'
import { splitPressureKeys } from './split-blood-pressure.ts'
import { restates } from './restatement.ts'
import { stateOf, type Stamp } from './state.ts'
import { compareStamps, isFinal, isVoid, newest, RANK, rankOf } from './versions.ts'
import type { Resource } from './view.ts'

/**
 * Returns the stamp of the message that issued or withdrew a text: the last writer of a valid
 * text's value, or else that of its status.
 */
function issueStamp(text: Resource): Stamp {
  const valueStamp = isVoid(text) ? undefined : lastWriterStamp(text, 'value')
  if (valueStamp) return valueStamp
  return lastWriterStamp(text, 'status') ?? {}
}

/**
 * Finds the signed texts that must stay beside a signed, whole text, because the newer of the two
 * does not restate the older and so only adds to it. A snapshot replaces everything.
 */
function textsBeside(sent: readonly Item[], stored: readonly Resource[]): Resource[] {
  const { resource, state, stamp, isSnapshot } = sent[0]!
  const incomingText = sent.map((each) => wordsOf(each.resource)).join('\n')
  const isResent = stored.some((each) => wordsOf(each) === incomingText)
  const countsAsSigned = isFinal(stamp.rank) || isResent
  if (state.text !== 'whole' || isSnapshot || !countsAsSigned) return []

  const isSection = sectionOf(resource) !== ''
  const signed = stored.filter((each) => isFinal(rankOf(each)) && stateOf(each)?.text !== 'excerpt')
  // The lines that one message issued make one text.
  const byMessage = Map.groupBy(signed, (each) => issueStamp(each).sent)
  return [...byMessage.values()].flatMap((lines) => {
    const order = compareStamps(stamp, issueStamp(lines[0]!))
    if (order === 0) return []
    const storedText = lines.map(wordsOf).join('\n')
    const [newer, older] = order > 0 ? [incomingText, storedText] : [storedText, incomingText]
    return restates(newer, older, isSection) ? [] : lines
  })
}

/** Names the OBX-4 group of a text, or gives '' for one that spans several or has none. */
const subjectOf = (text: Resource): string => outerGroupOf(subIdOf(text))

/** Whether two texts are about different OBX-4 groups, such as specimens. */
function isOfOtherSubject({ resource, state }: Item, stored: Resource): boolean {
  const subjects = [resource, stored].map(subjectOf)
  const isGrouped = Boolean(state.isGrouped || stateOf(stored)?.isGrouped)
  return isGrouped && subjects.every(Boolean) && subjects[0] !== subjects[1]
}

/** The incoming and stored texts of one code, section, time and OBX-4 group. */
interface TextGroup {
  readonly sent: Item[]
  /** A stored text that joins exactly these and those of the other groups. */
  readonly joined: Resource | undefined
  /** The stored texts and lines that are versions of the incoming text. */
  readonly texts: Resource[]
  /** The stored texts that stay beside the incoming text, because one only adds to the other. */
  readonly beside: Resource[]
  readonly addenda: Resource[]
}

/** Groups the incoming texts other than addenda, and finds the stored texts of each group. */
async function groupTexts(
  draft: ChartDraft,
  items: readonly Item[],
  legacy: readonly Resource[],
): Promise<TextGroup[]> {
  const byCodeSectionAndTime = Map.groupBy(
    items.filter(({ state }) => state.text && state.text !== 'addendum' && !state.rival),
    ({ resource }) => [codeOf, nameKey, sectionOf, timeOf].map((read) => read(resource)).join(),
  )
  const groups: TextGroup[] = []
  for (const sent of byCodeSectionAndTime.values()) {
    const { resource, stored = resource, state } = sent[0]!
    // The text may have changed its time, so the time of its record is searched too.
    const keys = [resource, stored].map((each) => timeKey(state.group!, each))
    const legacyLines = legacy.filter(
      (each) => codeOf(each) === codeOf(resource) && isSameTime(each, stored),
    )
    const storedTexts = [...legacyLines, ...(await draft.find('Observation', keys))].filter(
      (each) =>
        ('valueString' in each || 'dataAbsentReason' in each) &&
        !differsByName(each, resource) &&
        !mayDifferByName(each, resource),
    )
    const inSection = (name: string): Resource[] =>
      storedTexts.filter((each) => sectionOf(each) === name)
    groups.push(...divideBySubject(draft, sent, inSection(sectionOf(resource)), inSection('ADT')))
  }
  return groups
}

/** Divides the texts of one code, section and time by their OBX-4 groups. */
function divideBySubject(
  draft: ChartDraft,
  all: readonly Item[],
  stored: readonly Resource[],
  addenda: Resource[],
): TextGroup[] {
  const bySubject = Map.groupBy(all, ({ resource, state }) =>
    state.isGrouped ? subjectOf(resource) : '',
  )
  // A text that spans the groups, as release 0.5.0 stored it, is compared with all of them together.
  const spanning = bySubject.size > 1 ? stored.filter((each) => !subjectOf(each)) : []
  const besideAll = textsBeside(all, spanning)
  const allWords = withoutSpace(all.map(({ resource }) => wordsOf(resource)).join(''))
  const joined = spanning.find((each) => withoutSpace(wordsOf(each)) === allWords)
  return [...bySubject.values()].map((sent) => {
    const own = stored.filter((each) => !isOfOtherSubject(sent[0]!, draft.current(each)))
    const ofSubject = own.filter((each) => !spanning.includes(each))
    const beside = [...besideAll, ...textsBeside(sent, ofSubject)]
    return { sent, joined, texts: own.filter((each) => !beside.includes(each)), beside, addenda }
  })
}

const withoutSpace = (words: string): string => words.replaceAll(/\s/g, '')

/** Returns the items of one report, with the matches of its texts revised by their content. */
export async function matchTexts(
  draft: ChartDraft,
  items: readonly Item[],
  legacy: readonly Resource[],
): Promise<Item[]> {
  const revised: Item[] = []
  for (const { sent, joined, texts, beside } of await groupTexts(draft, items, legacy)) {
    for (const separated of sent.map((item) => keepBeside(draft, item, beside))) {
      const item = separated.stored ? separated : matchText(draft, separated, texts)
      // A resend divides the joined text. Its record keeps one part, which does not contradict it.
      const divides =
        joined &&
        idOf(joined) === idOf(item.stored ?? {}) &&
        compareStamps(item.stamp, issueStamp(joined)) === 0
      revised.push(divides ? { ...item, startsAfresh: true } : item)
    }
  }
  return replaceItems(items, revised)
}

/**
 * Returns the item with the texts that must stay `beside` it as its doubts. If it was matched with
 * one of them, that match is undone and the record is released in the draft.
 */
function keepBeside(draft: ChartDraft, item: Item, beside: readonly Resource[]): Item {
  if (beside.length === 0) return item
  if (!item.stored || !beside.map(idOf).includes(idOf(item.stored)))
    return { ...item, doubts: beside }
  draft.release(item.stored)
  return { ...item, doubts: beside, stored: undefined }
}

/**
 * Matches a whole text with a stored one, whatever its OBX-4, and reserves that record. A corrected
 * excerpt is only a possible duplicate.
 */
function matchText(draft: ChartDraft, item: Item, texts: readonly Resource[]): Item {
  const others = texts.filter(
    (each) => draft.isMatchable(each) && stateOf(each)?.text !== 'excerpt',
  )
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
  for (const group of await groupTexts(draft, items, legacy)) dropOlderInGroup(draft, group)
}

/**
 * Withdraws one group's older texts, and the addenda that its newest whole text repeats. A separate
 * excerpt stays, and is marked as a possible duplicate if the newest text is a correction.
 */
function dropOlderInGroup(draft: ChartDraft, { sent, texts, addenda }: TextGroup): void {
  const currentTexts = distinctById([...texts, ...sent.map(({ resource }) => resource)]).map(
    (each) => draft.current(each),
  )
  // A legacy line that a late text was merged into still holds only that line, so it is no whole.
  const wholeTexts = currentTexts.filter(
    (each) => stateOf(each)?.text === 'whole' && issueStamp(each).by,
  )
  const newestStamp = newest(wholeTexts.map(issueStamp))
  if (newestStamp === undefined) return
  // One message may issue several texts with different statuses, so only the times are compared.
  const newestTexts = wholeTexts.filter(
    (each) => compareStamps({ ...issueStamp(each), rank: newestStamp.rank }, newestStamp) === 0,
  )
  const isRepeated = (part: Resource): boolean =>
    newestTexts.some((text) => wordsOf(text).includes(wordsOf(part)))
  for (const each of addenda) if (draft.isMatchable(each) && isRepeated(each)) draft.retire(each)

  const isLate = compareStamps(sent[0]!.stamp, newestStamp) < 0
  for (const text of currentTexts.filter((each) => !newestTexts.includes(each) && !isVoid(each))) {
    const isNewerThanWhole = compareStamps(issueStamp(text), newestStamp) > 0
    if (isNewerThanWhole) continue
    // A late version does not decide between two others that are possible duplicates.
    if (isLate && isPossibleDuplicate(text)) continue
    // An excerpt that corrected nothing may be about another specimen, so it stays unless repeated.
    const isSeparateExcerpt = stateOf(text)?.text === 'excerpt' && rankOf(text) !== RANK.corrected
    if (!isSeparateExcerpt || isRepeated(text)) draft.retire(text)
    else if (newestStamp.rank === RANK.corrected)
      for (const each of [text, ...newestTexts]) draft.markPossibleDuplicate(each)
  }
}

/**
 * Leaves out each text or blood pressure that an earlier release stored in parts, of which only
 * some were withdrawn or erased. The whole would bring those back. A correction marks the other
 * parts as possible duplicates.
 */
export async function withoutPartlyWithdrawn(
  draft: ChartDraft,
  items: readonly Item[],
): Promise<Item[]> {
  const storable: Item[] = []
  for (const item of items) {
    const parts = await findSurvivingParts(draft, item)
    if (parts.length === 0 && !(await isPartOfClosedText(draft, item))) {
      storable.push(item)
      continue
    }
    const { rank } = item.stamp
    const isCorrectionOrCancellation = rank !== undefined && rank >= RANK.corrected
    if (isCorrectionOrCancellation) for (const each of parts) draft.markPossibleDuplicate(each)
    draft.warnings.add('a result was left out, because a part of it was withdrawn or erased')
  }
  return storable
}

/**
 * Finds the valid legacy parts of a text or a blood pressure that has lost another of its parts.
 */
async function findSurvivingParts(draft: ChartDraft, item: Item): Promise<Resource[]> {
  const { resource, state } = item
  const keys = state.text === 'whole' ? [timeKey(state.group!, resource)] : splitPressureKeys(item)
  if (!keys.some((key) => draft.view.hasClosed?.('Observation', key))) return []
  return (await draft.find('Observation', keys)).filter(
    (each) => !issueStamp(each).by && !isVoid(each),
  )
}

/**
 * Whether one group's text may be part of a withdrawn or erased one that joined all groups. If the
 * chart has this group's text, or had another's by itself by then, the closed one joined nothing.
 */
async function isPartOfClosedText(draft: ChartDraft, item: Item): Promise<boolean> {
  const { resource, state, hints, stamp } = item
  const key = timeKey(state.group!, resource)
  if (hints.grouping !== 'further' || !draft.view.hasClosed?.('Observation', key)) return false
  const showsDivision = (text: Resource): boolean =>
    Boolean(stateOf(text)?.isGrouped) &&
    (!isOfOtherSubject(item, text) || compareStamps(issueStamp(text), stamp) <= 0)
  return !(await draft.find('Observation', [key])).some(showsDivision)
}
