/** Keeps two versions of a result side by side if neither may replace the other. */
import { CANDIDATES_MAX, type ChartDraft, type Item } from './draft.ts'
import { idOf, typeOf, valueOf, wordsOf } from './elements.ts'
import { ALL_FIELDS, inferState, stampOf } from './merge.ts'
import { rulingOn } from './owners.ts'
import { halvesAgree } from './halves.ts'
import { digestOf, stateOf, type Stamp } from './state.ts'
import { compareStamps, RANK, rankOf, reopens } from './versions.ts'
import type { Resource } from './view.ts'

interface Reading {
  readonly stamp: Stamp
  /** Empty if it was cleared, and undefined if nothing was said of it. */
  readonly value: string | undefined
}

const shown = (of: Resource): string => valueOf(of).replace(/,"unit":[^}]*/g, '')

const claimOf = (record: Resource): Reading => ({
  stamp: stampOf(record, 'status') ?? stampOf(record, 'value') ?? {},
  value: shown(record) || ((stampOf(record, 'value') ?? stampOf(record, ALL_FIELDS)) && ''),
})

/** A correction without a value may withdraw the old one, or only change its comment. */
function questions(a: Reading, b: Reading): boolean {
  if (!b.value || a.value === b.value || b.stamp.rank === RANK.void) return false
  if (a.value !== undefined) return a.value !== '' && reopens(a.stamp, b.stamp)
  return a.stamp.rank === RANK.corrected && compareStamps(a.stamp, b.stamp) >= 0
}

/** A version that is newer than both replaces both. */
export async function separateRival(draft: ChartDraft, item: Item): Promise<void> {
  const { resource, stored, stamp, hints } = item
  if (!stored || typeOf(stored) !== 'Observation') return
  const clears = item.isSnapshot || hints.cleared?.includes('value') || stamp.rank === RANK.void
  const own = { stamp, value: shown(resource) || (clears ? '' : undefined) }
  const conflicts = (record: Resource): boolean =>
    questions(own, claimOf(record)) || questions(claimOf(record), own)
  const rival = digestOf(`rival ${idOf(stored)}`)
  const rivals = await draft.find('Observation', [rival], CANDIDATES_MAX)
  const open = rivals.filter((each) => rankOf(each) !== RANK.void)
  const order = compareStamps(stamp, stampOf(stored, 'value') ?? claimOf(stored).stamp)
  const differs =
    own.value && shown(stored) && own.value !== shown(stored) && !halvesAgree(resource, stored)
  // An earlier release stored the first line of this text by itself.
  const isLine =
    hints.text && !stateOf(stored)?.text && wordsOf(resource).startsWith(wordsOf(stored))
  const isTie = differs && !isLine && order === 0 && stamp.rank !== RANK.void
  const { standing } = rulingOn(stored, inferState(stored), item)
  if (standing(stamp) > standing(claimOf(stored).stamp)) return
  // Another sender's correction may be a stale copy, or come from the laboratory under a new name.
  const isForeign = standing(stamp) < 0
  const isWithdrawal = stamp.rank === RANK.void && rankOf(stored) !== RANK.void
  const disputes =
    isForeign && order > 0 && (isWithdrawal || (differs && stamp.rank === RANK.corrected))
  if (isForeign && !disputes && !isTie) return
  if (isTie || disputes || conflicts(stored)) {
    item.state.rival = rival
    item.stored =
      isTie || disputes
        ? rivals.find((each) => shown(each) === own.value)
        : open.find((each) => !conflicts(each))
    item.doubts = [stored]
  } else if (order > 0 && own.value !== undefined && rivals.length > 0) {
    for (const each of rivals.filter((one) => !conflicts(one))) {
      // A forwarded correction has overtaken this one.
      const isForwarded =
        claimOf(each).stamp.by !== stamp.by && (shown(each) === own.value || !open.includes(each))
      if (isForwarded) draft.retire(each)
      else if (open.includes(each))
        draft.amend(each, { status: 'entered-in-error' }, { ...stamp, role: undefined })
    }
    if (open.every((each) => rankOf(draft.current(each)) === RANK.void)) draft.mark(stored, false)
  }
}
