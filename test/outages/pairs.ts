// Pairs of faults: one node is away, and another institution's machine fails meanwhile.
import { SeededRandom } from '../helpers/raft-random.ts'
import { DISK_MIB, FAULTS } from './cases.ts'
import { leaveFree } from './namespace.ts'

/** Longer than a write waits for the last holder. */
const SLOW_MS = { stopped: 2_600, running: 400 }

/** What happens to the node. Each begins a fault, and returns its cure. */
export const ABSENCES = {
  freeze: (net, member) => FAULTS.freeze(net, member, 'node'),
  cut: (net, member) => FAULTS.cut(net, member, 'node'),
  slow(net, member) {
    const { process } = net.child(member, 'node')
    let timer
    function toggle(isStopping) {
      process.kill(isStopping ? 'SIGSTOP' : 'SIGCONT')
      timer = setTimeout(toggle, isStopping ? SLOW_MS.stopped : SLOW_MS.running, !isStopping)
    }
    toggle(true)
    return () => {
      clearTimeout(timer)
      process.kill('SIGCONT')
    }
  },
  full(net, member) {
    const disk = net.nodeDisks[member]
    leaveFree(disk.path, 8)
    disk.fill()
    // A node ends when its ledger cannot grow.
    return async () => {
      await net.kill(member, 'node')
      disk.free()
      leaveFree(disk.path, DISK_MIB)
      await net.start(member, 'node')
    }
  },
}

/**
 * What happens to the institution. `destroy` restores the backup from just before the faults.
 * `rewind` restores the run's first backup, and the node is away again while the shares are repaired.
 */
export const LOSSES = ['kill', 'destroy', 'rewind']
/** What the network does at that moment. */
export const ACTIVITIES = ['writes', 'compaction', 'repair', 'joining']

/** All pairs, in the seed's order. The seed also chooses the members and the moment of the loss. */
export function pairsOf(seed) {
  const random = new SeededRandom(seed)
  const pairOf = (absence, loss, activity) => ({
    name: `pair-${absence}-${loss}-${activity}`,
    absence,
    loss,
    activity,
    victim: random.pick([1, 1, 2]),
    away: random.pick([3, 4]),
    delayMs: random.below(1_500),
    order: random.next(),
    needsNamespace: absence === 'cut' || absence === 'full',
    serving: [],
  })
  return Object.keys(ABSENCES)
    .flatMap((absence) =>
      LOSSES.flatMap((loss) => ACTIVITIES.map((activity) => pairOf(absence, loss, activity))),
    )
    .sort((a, b) => a.order - b.order)
}
