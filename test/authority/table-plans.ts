// The cases of planned changes and successions. Members 1 to 3 are left when they begin.
import { openSuccessions, successors } from '../../contracts/charts/tables.ts'
import { writerOf } from '../../contracts/runtime/table.ts'
import { riskAcceptanceBytes, successionKeyBytes } from '../../primitives/calls/planned-change.ts'
import { DAY_MS } from '../helpers/worlds/chart-world.ts'
import { bytes32, signerOf } from '../helpers/contract-world.ts'

export function* plannedChange(world, keyOf) {
  const signed = (args, message) => (caller) => ({
    ...args,
    signature: keyOf(caller).sign(message),
  })
  // Member 4 kept no chart, so no vote would open its succession.
  writerOf(world.state).put(successors, [4], 1)
  writerOf(world.state).put(openSuccessions, [4], world.timeMs)
  const named = { departed: 4, number: 1, key: bytes32('succession key') }
  yield ['charts.nameSuccessionKey', signed(named, successionKeyBytes(world.chain, named))]
  yield ['charts.endSuccession', { departed: 4 }, { orElse: ['SUCCESSION_INVALID'] }]

  const change = { kind: 'remove', value: { member: 3 } }
  const terms = { isPlanned: true, successor: null }
  const proposal = yield [
    'membership.proposeWithTerms',
    { change, until: world.timeMs + DAY_MS, terms },
  ]
  for (const voter of [1, 2]) {
    const ballot = world.ballot(proposal, signerOf(`governance ${voter}`))
    world.must(world.institution(voter), 'membership.vote', ballot)
  }
  yield [
    'membership.acceptRisk',
    signed({ proposal, member: 2 }, riskAcceptanceBytes(world.chain, proposal, 2)),
  ]
  yield ['membership.confirmDealt', { proposal, height: world.height }]
}
