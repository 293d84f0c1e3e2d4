// One well-formed request for each contract call, in an order in which each finds its object.
//
// A case is `[name, args, options]`. `args` may be a function of the caller. The option `at` lists
// the members that are "the institution" (default: 1), and `permits` tells whether an `OK` receipt
// gave anything. `orElse` adds codes that mean, for this call, that the caller has no such object.
// The `yield` returns the id of the transaction by which the story went on.
import { successionBytes } from '../../primitives/calls/charts/charts.ts'
import { DAY_MS } from '../helpers/worlds/chart-world.ts'
import { rebuildRequest } from '../helpers/worlds/rebuild-request.ts'
import { announceRecovery, voteOnReplacement } from '../helpers/worlds/replacement-vote.ts'
import { trials, coin, claims, drugs, studies } from './calls/add-ons.ts'
import { reading, charts } from './calls/charts.ts'
import { orElse, hash, keyOf } from './calls/common.ts'
import { credentials, votes } from './calls/consortium.ts'
import { identity, persons, merges, consent, family } from './calls/people.ts'
import { plannedChange } from './table-plans.ts'

export function* contractCases(world) {
  for (const part of [
    identity,
    persons,
    merges,
    consent,
    reading,
    charts,
    trials,
    coin,
    claims,
    drugs,
    credentials,
  ])
    yield* part(world)
  const release = yield* studies(world)
  yield* votes(world)
  const petition = yield* family(world)
  // The anonymous account ends with this wait, so everything that can come before it does.
  world.wait(2n * DAY_MS)
  yield ['guardians.complete', { petition }]
  const subject = world.patient.account
  const erasure = world.must(world.hospital, 'charts.erase', {
    subject,
    records: [world.recordId('lab')],
  })
  const compacted = world.compact()
  world.wait(60n * DAY_MS)
  yield ['charts.completeCompaction', { pack: compacted }]
  yield ['charts.completeErasure', { erasure }]
  yield ['charts.eraseAll', { subject }]
  yield ['anonymization.end', { release }]
  const approval = announceRecovery(world, hash)
  const proposal = voteOnReplacement(
    world,
    [1, 2, 3].map((voter) => [voter, approval]),
  )
  yield ['charts.endRecoveryDelay', { proposal }, orElse('RECOVERY_NOT_WAITING')]
  const rebuild = yield [
    'membership.proposeRebuild',
    ({ member }) => rebuildRequest(world, member === 2 ? 3 : 2),
  ]
  world.must(world.hospital, 'membership.withdraw', { proposal: rebuild })
  world.remove(4)
  const succession = successionBytes(world.chain, 4, 2)
  yield [
    'charts.voteSuccessor',
    (caller) => ({ departed: 4, successor: 2, signature: keyOf(caller).sign(succession) }),
  ]
  yield* plannedChange(world, keyOf)
}
