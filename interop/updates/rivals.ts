/**
 * Keeps two versions of a result side by side if neither may replace the other. The second version
 * becomes a record of its own, called a rival, and both are marked as possible duplicates.
 *
 * A version's stamp has its status, its times and its sender. The owner of a result is the first
 * sender that reported it as final.
 */
import { AUTHORITY } from './claims.ts'
import { CANDIDATES_MAX, type ChartDraft } from './draft.ts'
import { idOf, typeOf, valueOf, wordsOf } from './elements.ts'
import { pressuresAgree } from './halves.ts'
import type { Item } from './item.ts'
import { ALL_FIELDS, inferState, lastWriterStamp } from './merge.ts'
import { decideOwnership } from './owners.ts'
import { digestOf, stateOf, type Stamp } from './state.ts'
import { compareStamps, isVoid, RANK, reopens } from './versions.ts'
import type { Resource } from './view.ts'

/** What one version says about the result's value. */
type Value =
  | { readonly kind: 'stated'; readonly text: string }
  | { readonly kind: 'cleared' }
  | { readonly kind: 'omitted' }

/** One version of a result. */
interface Reading {
  readonly stamp: Stamp
  readonly value: Value
}

/** How an incoming version compares with the record that it was matched with. */
interface Comparison {
  readonly item: Item
  readonly record: Resource
  readonly incoming: Reading
  readonly isFromOwner: boolean
  /** Its sender has more authority than the one that last wrote the record. */
  readonly outranksWriter: boolean
  /** It is newer than the record's value. */
  readonly isNewer: boolean
  /** Neither status nor time tells which of the two is newer. */
  readonly isUnordered: boolean
  /** Both state a value, and the values disagree. */
  readonly valuesDiffer: boolean
}

const valueWithoutUnit = (result: Resource): string => valueOf(result).replace(/,"unit":[^}]*/g, '')

/** Reads a version's value. `isClearedOnPurpose` tells whether the lack of one is deliberate. */
function readValue(result: Resource, isClearedOnPurpose: () => boolean): Value {
  const text = valueWithoutUnit(result)
  if (text !== '') return { kind: 'stated', text }
  return { kind: isClearedOnPurpose() ? 'cleared' : 'omitted' }
}

function storedReading(record: Resource): Reading {
  // The last writer of the status dates the record, or else that of the value.
  const stamp = lastWriterStamp(record, 'status') ?? lastWriterStamp(record, 'value') ?? {}
  // A value that some version wrote, and that is absent now, was cleared.
  const valueWasWritten = (): boolean =>
    ['value', ALL_FIELDS].some((field) => lastWriterStamp(record, field) !== undefined)
  return { stamp, value: readValue(record, valueWasWritten) }
}

function incomingReading({ resource, stamp, hints, isSnapshot = false }: Item): Reading {
  const isClearedOnPurpose = (): boolean =>
    isSnapshot || hints.cleared?.includes('value') === true || stamp.rank === RANK.void
  return { stamp, value: readValue(resource, isClearedOnPurpose) }
}

const stateOtherValues = ({ value: a }: Reading, { value: b }: Reading): boolean =>
  a.kind === 'stated' && b.kind === 'stated' && a.text !== b.text

/** Whether a record has the value that a reading states, or lacks the one that it clears. */
function hasValueOf({ value }: Reading, record: Resource): boolean {
  if (value.kind === 'omitted') return false
  return valueWithoutUnit(record) === (value.kind === 'stated' ? value.text : '')
}

/**
 * Whether `a` puts the value of `b` in doubt without replacing it. A preliminary value after a
 * final one does. So does a correction without a value, which may withdraw the old one or only
 * change its comment.
 */
function putsInDoubt(a: Reading, b: Reading): boolean {
  if (b.value.kind !== 'stated' || b.stamp.rank === RANK.void) return false
  if (a.value.kind === 'omitted')
    return a.stamp.rank === RANK.corrected && compareStamps(a.stamp, b.stamp) >= 0
  return stateOtherValues(a, b) && reopens(a.stamp, b.stamp)
}

function eitherIsInDoubt(reading: Reading, record: Resource): boolean {
  const other = storedReading(record)
  return putsInDoubt(reading, other) || putsInDoubt(other, reading)
}

/** The key under which the rivals of a record are found. */
const rivalKey = (record: Resource): string => digestOf(`rival ${idOf(record)}`)

/** Finds the rivals of the record that the item was matched with. */
export async function findRivals(draft: ChartDraft, { stored }: Item): Promise<Resource[]> {
  if (!stored || typeOf(stored) !== 'Observation') return []
  return draft.find('Observation', [rivalKey(stored)], CANDIDATES_MAX)
}

/**
 * Returns the item unchanged if it may be merged into its record, and otherwise as that record's
 * rival. It then continues one of the earlier `rivals`, if one fits, so that a resend adds no more.
 */
export function separateRival(item: Item, rivals: readonly Resource[]): Item {
  const { stored } = item
  if (!stored || typeOf(stored) !== 'Observation') return item
  const comparison = compareWithRecord(item, stored)
  const { incoming, isFromOwner, outranksWriter } = comparison
  if (outranksWriter) return item
  const asRival = (earlierRival: Resource | undefined): Item => ({
    ...item,
    state: { ...item.state, rival: rivalKey(stored) },
    stored: earlierRival,
    doubts: [stored],
  })

  if (isTie(comparison) || isChangeByNonOwner(comparison))
    return asRival(rivals.find((each) => hasValueOf(incoming, each)))
  if (isFromOwner && eitherIsInDoubt(incoming, stored))
    return asRival(rivals.find((each) => !isVoid(each) && !eitherIsInDoubt(incoming, each)))
  return item
}

function compareWithRecord(item: Item, record: Resource): Comparison {
  const { resource, stamp } = item
  const incoming = incomingReading(item)
  const storedVersion = storedReading(record)
  const { standing: authorityOf } = decideOwnership(record, inferState(record), item)
  const order = compareStamps(stamp, lastWriterStamp(record, 'value') ?? storedVersion.stamp)
  return {
    item,
    record,
    incoming,
    isFromOwner: authorityOf(stamp) === AUTHORITY.owner,
    outranksWriter: authorityOf(stamp) > authorityOf(storedVersion.stamp),
    isNewer: order > 0,
    isUnordered: order === 0,
    valuesDiffer: stateOtherValues(incoming, storedVersion) && !pressuresAgree(resource, record),
  }
}

/** Whether the two versions have different values, and nothing tells which is newer. */
function isTie({ item, record, isUnordered, valuesDiffer }: Comparison): boolean {
  if (!valuesDiffer || !isUnordered || item.stamp.rank === RANK.void) return false
  // An earlier release stored a text's first line by itself, and the whole text may replace that.
  const isWholeTextForLine = item.hints.text !== undefined && !stateOf(record)?.text
  return !(isWholeTextForLine && wordsOf(item.resource).startsWith(wordsOf(record)))
}

/**
 * Whether a sender that does not own the result sends a newer correction or withdrawal. That may be
 * a stale copy, or come from the laboratory under a new name, so it is neither applied nor dropped.
 */
function isChangeByNonOwner(comparison: Comparison): boolean {
  const { incoming, record, isFromOwner, isNewer, valuesDiffer } = comparison
  if (isFromOwner || !isNewer) return false
  const isWithdrawal = incoming.stamp.rank === RANK.void && !isVoid(record)
  const isCorrection = incoming.stamp.rank === RANK.corrected && valuesDiffer
  return isWithdrawal || isCorrection
}

/** Whether the owner states or clears the value in a newer version, which leaves no doubt. */
function endsRivalry(comparison: Comparison): boolean {
  const { incoming, record, isFromOwner, outranksWriter, isNewer } = comparison
  if (outranksWriter || !isFromOwner || !isNewer) return false
  return incoming.value.kind !== 'omitted' && !eitherIsInDoubt(incoming, record)
}

/**
 * Withdraws the rivals that the item replaces along with its record. If no valid one remains, the
 * record is no longer marked as a possible duplicate.
 */
export function withdrawReplacedRivals(
  draft: ChartDraft,
  item: Item,
  rivals: readonly Resource[],
): void {
  const { stored, stamp } = item
  if (!stored || rivals.length === 0) return
  const comparison = compareWithRecord(item, stored)
  if (!endsRivalry(comparison)) return

  const { incoming } = comparison
  for (const rival of rivals.filter((each) => !eitherIsInDoubt(incoming, each))) {
    // Another sender's copy of this change may have arrived first. It leaves the report's list too.
    const isFromOtherSender = storedReading(rival).stamp.by !== stamp.by
    const isCopy = isFromOtherSender && (hasValueOf(incoming, rival) || isVoid(rival))
    if (isCopy) draft.retire(rival)
    else if (!isVoid(rival))
      draft.amend(rival, { status: 'entered-in-error' }, { ...stamp, role: undefined })
  }
  if (rivals.every((each) => isVoid(each) || isVoid(draft.current(each))))
    draft.unmarkPossibleDuplicate(stored)
}
