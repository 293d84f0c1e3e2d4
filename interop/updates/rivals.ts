/**
 * Keeps two versions of a result side by side if neither may replace the other. The second version
 * becomes a record of its own, called a rival, and both are marked as possible duplicates.
 */
import { STANDING } from './claims.ts'
import { CANDIDATES_MAX, type ChartDraft } from './draft.ts'
import { idOf, typeOf, valueOf, wordsOf } from './elements.ts'
import { pressuresAgree } from './halves.ts'
import type { Item } from './item.ts'
import { ALL_FIELDS, inferState, lastWriterStamp } from './merge.ts'
import { decideOwnership } from './owners.ts'
import { digestOf, stateOf, type Stamp } from './state.ts'
import { compareStamps, RANK, rankOf, reopens } from './versions.ts'
import type { Resource } from './view.ts'

interface Reading {
  readonly stamp: Stamp
  /** Empty if it was cleared, and undefined if nothing was said of it. */
  readonly value: string | undefined
}

const valueWithoutUnit = (result: Resource): string => valueOf(result).replace(/,"unit":[^}]*/g, '')

function storedReading(record: Resource): Reading {
  const stamp = lastWriterStamp(record, 'status') ?? lastWriterStamp(record, 'value') ?? {}
  const value = valueWithoutUnit(record)
  const isStated =
    value !== '' || lastWriterStamp(record, 'value') || lastWriterStamp(record, ALL_FIELDS)
  return { stamp, value: isStated ? value : undefined }
}

function incomingReading({ resource, stamp, hints, isSnapshot }: Item): Reading {
  const value = valueWithoutUnit(resource)
  const clears = isSnapshot || hints.cleared?.includes('value') || stamp.rank === RANK.void
  return { stamp, value: value !== '' || clears ? value : undefined }
}

/**
 * Whether `a` puts the value of `b` in doubt without replacing it. A preliminary value after a
 * final one does. So does a correction without a value, which may withdraw the old one or only
 * change its comment.
 */
function questions(a: Reading, b: Reading): boolean {
  if (!b.value || a.value === b.value || b.stamp.rank === RANK.void) return false
  if (a.value !== undefined) return a.value !== '' && reopens(a.stamp, b.stamp)
  return a.stamp.rank === RANK.corrected && compareStamps(a.stamp, b.stamp) >= 0
}

function conflicts(reading: Reading, record: Resource): boolean {
  const other = storedReading(record)
  return questions(reading, other) || questions(other, reading)
}

/**
 * Returns the item unchanged if it may be merged into its record, and otherwise as that record's
 * rival. A version that is newer than the record and its rivals replaces them all.
 */
export async function separateRival(draft: ChartDraft, item: Item): Promise<Item> {
  const { stored } = item
  if (!stored || typeOf(stored) !== 'Observation') return item
  const own = incomingReading(item)
  const rival = digestOf(`rival ${idOf(stored)}`)
  const rivals = await draft.find('Observation', [rival], CANDIDATES_MAX)
  const asRival = (earlierRival: Resource | undefined): Item => ({
    ...item,
    state: { ...item.state, rival },
    stored: earlierRival,
    doubts: [stored],
  })

  const relation = compareWithRecord(item, own, stored)
  if (relation === 'contradicts')
    return asRival(rivals.find((each) => valueWithoutUnit(each) === own.value))
  if (relation === 'questions')
    return asRival(rivals.find((each) => rankOf(each) !== RANK.void && !conflicts(own, each)))
  if (relation === 'supersedes' && rivals.length > 0) withdrawRivals(draft, own, stored, rivals)
  return item
}

function compareWithRecord(
  item: Item,
  own: Reading,
  stored: Resource,
): 'contradicts' | 'questions' | 'supersedes' | 'merges' {
  const { resource, stamp, hints } = item
  const other = storedReading(stored)
  const { standing } = decideOwnership(stored, inferState(stored), item)
  if (standing(stamp) > standing(other.stamp)) return 'merges'

  const order = compareStamps(stamp, lastWriterStamp(stored, 'value') ?? other.stamp)
  const differs =
    own.value && other.value && own.value !== other.value && !pressuresAgree(resource, stored)
  // An earlier release stored the first line of this text by itself.
  const isLine =
    hints.text && !stateOf(stored)?.text && wordsOf(resource).startsWith(wordsOf(stored))
  const isTie = differs && !isLine && order === 0 && stamp.rank !== RANK.void
  if (isTie) return 'contradicts'

  if (standing(stamp) < STANDING.owner) {
    // Another sender's correction may be a stale copy, or come from the laboratory under a new name.
    const isWithdrawal = stamp.rank === RANK.void && rankOf(stored) !== RANK.void
    const isCorrection = differs && stamp.rank === RANK.corrected
    return order > 0 && (isWithdrawal || isCorrection) ? 'contradicts' : 'merges'
  }
  if (conflicts(own, stored)) return 'questions'
  return order > 0 && own.value !== undefined ? 'supersedes' : 'merges'
}

/**
 * Withdraws the rivals that a newer reading replaces. If none remains, the record loses its mark.
 */
function withdrawRivals(
  draft: ChartDraft,
  own: Reading,
  stored: Resource,
  rivals: readonly Resource[],
): void {
  const { stamp, value } = own
  const valid = rivals.filter((each) => rankOf(each) !== RANK.void)
  for (const each of rivals.filter((one) => !conflicts(own, one))) {
    // Another sender has forwarded this correction, and its copy arrived first.
    const isForwarded =
      storedReading(each).stamp.by !== stamp.by &&
      (valueWithoutUnit(each) === value || !valid.includes(each))
    if (isForwarded) draft.retire(each)
    else if (valid.includes(each))
      draft.amend(each, { status: 'entered-in-error' }, { ...stamp, role: undefined })
  }
  if (valid.every((each) => rankOf(draft.current(each)) === RANK.void))
    draft.markPossibleDuplicate(stored, false)
}
