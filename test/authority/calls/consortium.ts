// The cases of anonymous credentials, and of the members' votes.
import { versionInForce } from '../../../contracts/policy/in-force.ts'
import { openingId } from '../../../primitives/calls/credentials.ts'
import { changeId, yesBallot } from '../../../primitives/calls/features.ts'
import { parsePolicyFile } from '../../../primitives/policy/policy-file.ts'
import { DAY_MS } from '../../helpers/worlds/chart-world.ts'
import { KEYS } from '../../helpers/worlds/credential-world.ts'
import { ballotBy } from '../../helpers/worlds/features.ts'
import { enactIn } from '../../helpers/worlds/policy.ts'
import { orElse, hash, keyOf } from './common.ts'

export function* credentials(world) {
  const { account } = world.callers['anonymous account']
  const keys = {
    credentialKey: KEYS.credential.publicKey,
    attestationKey: KEYS.attestation.publicKey,
  }
  yield ['credentials.publish', keys]
  yield ['credentials.present', world.prove(world.issue('second holder')).args]
  const vote = (signature) => ({ account, reason: 'abuse', signature })
  const ballot = yesBallot(world.chain, openingId(account))
  yield ['credentials.voteToOpen', (caller) => vote(keyOf(caller).sign(ballot))]
  for (const member of [2, 3])
    world.must(
      world.institution(member),
      'credentials.voteToOpen',
      vote(ballotBy(world, member, openingId(account))),
    )
  yield ['credentials.open', { account, point: new Uint8Array(48), proof: hash }]
}

export function* votes(world) {
  const until = world.timeMs + DAY_MS
  const change = { kind: 'remove', value: { member: 4 } }
  const proposal = yield ['membership.propose', { change, until }]
  yield ['membership.vote', (caller) => world.ballot(proposal, keyOf(caller))]
  yield ['membership.withdraw', { proposal }]
  const record = { v: 1, node: 'https://node.example', portal: null, authorities: [] }
  yield ['membership.announce', { record }]
  const off = { revision: 2, on: false, settings: { kind: 'claims', value: { payers: [4] } } }
  const ballot = yesBallot(world.chain, changeId(off))
  for (const call of ['features.vote', 'features.voteOnSwitch'])
    yield [call, (caller) => ({ change: off, signature: keyOf(caller).sign(ballot) })]
  const optIn = { revision: 1, on: true, settings: { kind: 'emergencyOptIn', value: {} } }
  const forOptIn = yesBallot(world.chain, changeId(optIn))
  yield [
    'features.voteOnRule',
    (caller) => ({ change: optIn, signature: keyOf(caller).sign(forOptIn) }),
  ]

  const source =
    '// stele:attribute employment = staff, locum\n@id("all")\npermit (principal, action, resource);'
  const { policy } = parsePolicyFile(source)
  const id = yield ['policy.propose', { policy, replaces: versionInForce(world.reader), until }]
  yield ['policy.vote', (caller) => ({ proposer: 1, ...world.ballot(id, keyOf(caller)) })]
  yield ['policy.withdraw', { proposal: id }, orElse('POLICY_PROPOSAL_CLOSED')]
  enactIn(world, source)
  const fact = {
    account: world.callers.clerk.account,
    version: versionInForce(world.reader),
    attribute: 0,
  }
  yield ['policy.certify', { ...fact, value: 0, until }]
  yield ['policy.decertify', fact]
}
