// Faults at each step of the feed's queue.
import { SeededRandom } from '../../helpers/raft-random.ts'

/** A message is stored but not acknowledged, waits, is on its way, or is charted but not destroyed. */
const STEPS = ['stored', 'waiting', 'applying', 'applied']
const ROLES = ['gateway', 'custodian', 'node']
/** A lost machine comes back from a backup made while the messages waited, or from the run's first. */
const BACKUPS = ['fresh', 'old']
const APPLYING_MS_MAX = 400

/** The seed chooses the node that is away, and how far the applying has come. */
export function queueCases(seed) {
  const random = new SeededRandom(seed)
  const faults = STEPS.flatMap((step) => [
    ...ROLES.map((role) => ({ name: `kill-${step}-${role}`, step, role })),
    ...BACKUPS.map((backup) => ({ name: `lose-${step}-${backup}`, step, backup })),
  ])
  const cases = [
    ...faults,
    ...faults.map((each) => ({ ...each, name: `away-${each.name}`, away: random.pick([3, 4]) })),
    { name: 'gap', step: 'waiting', backup: 'old', away: 4, hasGap: true },
  ]
  return cases.map((each) => ({
    ...each,
    name: `queue-${each.name}`,
    delayMs: random.below(APPLYING_MS_MAX),
    serving: [],
  }))
}
