/** Compares two lists of outcomes, to find outcome switching. */
import { OUTCOME_RANKS } from '../../../primitives/trial-protocol.ts'
import type { Outcome, OutcomeChange } from '../../../primitives/trial-protocol.ts'

/** Case, spacing and a closing full stop make no difference. Any other rewording does. */
const plain = (text = ''): string =>
  text.normalize('NFKC').toLowerCase().replaceAll(/\s+/g, ' ').trim().replace(/ ?\.$/, '')

/** One measure is often listed for several time frames, so the closest pairs are made first. */
const PAIRINGS = [
  ['measure', 'timeFrame', 'rank', 'description'],
  ['measure', 'timeFrame', 'rank'],
  ['measure', 'timeFrame'],
  ['measure', 'rank'],
  ['measure'],
] as const

function changesOf(before: Outcome, after: Outcome): OutcomeChange[] {
  const kinds: OutcomeChange['kind'][] = []
  const rise = OUTCOME_RANKS.indexOf(before.rank) - OUTCOME_RANKS.indexOf(after.rank)
  if (rise !== 0) kinds.push(rise > 0 ? 'promoted' : 'demoted')
  if (plain(before.timeFrame) !== plain(after.timeFrame)) kinds.push('time-frame')
  // Results often leave the description out.
  const old = plain(before.description)
  const now = plain(after.description)
  if (old !== '' && now !== '' && old !== now) kinds.push('redefined')
  return kinds.map((kind) => ({ kind, before, after }))
}

export function outcomeChanges(
  registered: readonly Outcome[],
  later: readonly Outcome[],
): OutcomeChange[] {
  const changes: OutcomeChange[] = []
  let left = registered
  let right = later
  for (const fields of PAIRINGS) {
    const keyOf = (outcome: Outcome): string =>
      fields.map((field) => plain(outcome[field])).join('\n')
    const unpaired = Map.groupBy(right, keyOf)
    left = left.filter((before) => {
      const after = unpaired.get(keyOf(before))?.shift()
      if (after !== undefined) changes.push(...changesOf(before, after))
      return after === undefined
    })
    right = [...unpaired.values()].flat()
  }
  return [
    ...changes,
    ...left.map((before) => ({ kind: 'dropped' as const, before })),
    ...right.map((after) => ({ kind: 'added' as const, after })),
  ]
}
