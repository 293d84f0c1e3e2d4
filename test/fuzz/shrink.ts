// Shrinks a failing run: removes halves, quarters and then single steps while the same check fails.
import { play } from './run.ts'
import { Tally } from './tally.ts'

/** Runs with huge charts are slow, so shrinking ends after this many steps have been replayed. */
const REPLAYED_MAX = 20_000

export function shrink(plan, failed) {
  const stepsOf = ({ played }) => played.filter(({ log }) => log.length > 0).map(({ step }) => step)
  let best = failed
  let replayed = 0
  function stillFails(keep) {
    const tried = play(plan, new Tally(), keep)
    replayed += tried.played.length + 20
    if (tried.finding?.check !== failed.finding.check) return false
    best = tried
    return true
  }
  const without = (isRemoved) => stepsOf(best).filter((step, at) => !isRemoved(step, at))

  // Most moves have nothing to do with a finding, so first try without each kind.
  for (const name of new Set(failed.played.map(({ names }) => names[0]))) {
    const keep = without((step) => plan.steps[step][0] === name)
    if (keep.length < stepsOf(best).length) stillFails(keep)
  }
  for (let size = Math.ceil(stepsOf(best).length / 2); size > 0 && replayed < REPLAYED_MAX;) {
    const before = stepsOf(best).length
    for (let from = 0; from < stepsOf(best).length && replayed < REPLAYED_MAX;)
      if (!stillFails(without((_, at) => at >= from && at < from + size))) from += size
    if (size > 1 || stepsOf(best).length === before) size = Math.floor(size / 2)
  }
  return best
}
