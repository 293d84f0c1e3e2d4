import t from 'tap'
import type { RaftStatus } from '../../../consensus/core/effects.ts'
import type { ChangeSet } from '../../../consensus/core/reconfiguration.ts'
import { BareNode } from '../../helpers/raft-node.ts'

// Goal: corner cases of configuration changes end as in etcd-io/raft. Each was found by random scripts that ran on both.

function matchOf({ peers }: RaftStatus, node: number): number | undefined {
  return peers.find(({ id }) => id === node)?.match
}

t.test('who is removed and added again by one change is a new node: nothing it acknowledged before counts', async (t) => {
  const replace: ChangeSet = { transition: 'auto', changes: [{ kind: 'remove', node: 3 }, { kind: 'learner', node: 3 }] }
  const node = new BareNode({ terms: [1], voters: [1, 2], configuration: { voters: [1, 2], outgoing: [], learners: [3], learnersNext: [], autoLeave: false } })
  node.lead(2)
  for (const from of [2, 3]) node.receive('appendAck', { from, term: 2, index: 2 })
  t.equal(matchOf(node.status, 3), 2)
  node.step({ type: 'reconfigured', change: replace })
  t.equal(matchOf(node.status, 3), 0)
  t.equal(matchOf(node.status, 2), 2, 'who stays keeps its progress')
})

t.test('a voter that is replaced within a joint configuration still votes in the old half, and keeps its progress', async (t) => {
  const node = new BareNode({ terms: [1] })
  node.lead(2)
  node.receive('appendAck', { from: 2, term: 2, index: 2 })
  node.step({ type: 'reconfigured', change: { transition: 'explicit', changes: [{ kind: 'remove', node: 2 }, { kind: 'voter', node: 2 }] } })
  t.equal(matchOf(node.status, 2), 2)
})

t.test('a leader without a place in a joint configuration does not append the change that leaves it', async (t) => {
  const configuration = { voters: [2, 3], outgoing: [], learners: [1], learnersNext: [], autoLeave: false }
  const removal: ChangeSet = { transition: 'implicit', changes: [{ kind: 'remove', node: 1 }] }
  const node = new BareNode({ terms: [1], stepDownOnRemoval: false })
  node.lead(2)
  node.receive('appendAck', { from: 2, term: 2, index: 2 })
  node.step({ type: 'reconfigured', change: { transition: 'auto', changes: [{ kind: 'learner', node: 1 }] } })
  t.same([node.status.role, node.status.configuration], ['leader', configuration])
  node.step({ type: 'reconfigured', change: removal })
  node.step({ type: 'applied', index: 2 })
  t.match(node.status, { configuration: { autoLeave: true }, lastIndex: 2 })
})
