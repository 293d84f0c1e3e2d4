// Goal: one crash of a leader is no unsteady leader to `SteleLeaderUnsteady`, which warns above three an hour.
import t from 'tap'
import { LeaderChanges } from '../../../node/replication/leader-changes.ts'

t.test('an election counts once, whatever a node goes through in it, and the first leader after the start is no change', (t) => {
  const changes = new LeaderChanges()
  const after = (...steps: readonly (readonly [leader: number, term: number])[]): number => {
    for (const [leader, term] of steps) changes.see({ leader, term })
    return changes.count
  }
  t.equal(after([0, 1], [0, 4], [2, 4]), 0)
  t.equal(after([0, 4], [0, 5], [0, 6], [3, 6], [0, 6], [3, 6]), 1, 'follower, candidate, follower again')
  t.equal(after([0, 6], [0, 7], [3, 7]), 2, 'the same one, elected anew')
  t.end()
})
