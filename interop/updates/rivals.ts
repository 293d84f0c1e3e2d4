/** Keeps two versions of a result side by side if neither may replace the other. */
import { CANDIDATES_MAX, type ChartDraft, type Item } from './draft.ts'
import { idOf, typeOf, valueOf } from './elements.ts'
import { ALL_FIELDS, stampOf } from './merge.ts'
import { digestOf, type Stamp } from './state.ts'
import { compareStamps, RANK, rankOf, reopens } from './versions.ts'
import type { Resource } from './view.ts'

interface Claim {
  readonly stamp: Stamp
  /** Empty if it was cleared, and undefined if nothing was said of it. */
  readonly value: string | undefined
}

const shown = (of: Resource): string => valueOf(of).replace(/,"unit":[^}]*/, '')

const claimOf = (record: Resource): Claim => ({
  stamp: stampOf(record, 'status') ?? stampOf(record, 'value') ?? {},
  value: shown(record) || ((stampOf(record, 'value') ?? stampOf(record, ALL_FIELDS)) && ''),
})

/** A correction without a value may withdraw the old one, or only change its comment. */
function questions(a: Claim, b: Claim): boolean {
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
  const differs = own.value && shown(stored) && own.value !== shown(stored)
  const isTie = differs && order === 0 && stamp.rank !== RANK.void
  if (isTie || conflicts(stored)) {
    item.state.rival = rival
    item.stored = isTie
      ? rivals.find((each) => shown(each) === own.value)
      : open.find((each) => !conflicts(each))
    item.doubts = [stored]
  } else if (order > 0 && own.value !== undefined && open.length > 0) {
    for (const each of open.filter((one) => !conflicts(one)))
      draft.amend(each, { status: 'entered-in-error' }, stamp)
    if (open.every((each) => rankOf(draft.current(each)) === RANK.void)) draft.mark(stored, false)
  }
}
