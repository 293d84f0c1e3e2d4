// One vote replaces the node and the operator key of a member that has only its governance key.
import t from 'tap'
import { rebuildFingerprint, requestText, typedRequest } from '../../cli/support/rebuild-request.ts'
import { recoveries } from '../../contracts/charts/tables.ts'
import { readGovernance, readMember } from '../../contracts/index.ts'
import { keyRecoveryBytes } from '../../primitives/calls/charts/charts.ts'
import { rebuildBytes, signedRebuild } from '../../primitives/calls/rebuild.ts'
import { recoveryApproval } from '../../primitives/calls/recovery-approval.ts'
import { decode, encode } from '../../primitives/codec.ts'
import { SteleError } from '../../primitives/error.ts'
import { bytes32, signerOf } from '../helpers/contract-world.ts'
import { DAY_MS } from '../helpers/worlds/chart-world.ts'
import { PlanWorld, removal } from '../helpers/worlds/plan-world.ts'
import { NEW_OPERATOR, rebuildRequest } from '../helpers/worlds/rebuild-request.ts'

const LOST = 1
const SENDER = 2

function propose(world, args = rebuildRequest(world, LOST), by = SENDER) {
  const transaction = world.signed(by, 'membership.proposeRebuild', args)
  return { id: transaction.id, code: world.run(transaction).code }
}

const rebuilt = (world) => ({ ...world.institution(LOST), signer: NEW_OPERATOR })
const announce = (world, actor) =>
  world.call(actor, 'membership', 'announce', { record: null }).code

t.test('the deciding vote ends the old operator key, and the new node takes over', async (t) => {
  const world = new PlanWorld(4)
  const { id, code } = propose(world)
  t.equal(code, 'OK')
  t.equal(world.vote(LOST, id, { vote: 'no' }), 'ALREADY_VOTED')
  t.equal(world.send(LOST, 'membership.withdraw', { proposal: id }), 'NOT_PROPOSER')
  world.vote(SENDER, id)
  t.equal(world.stateOf(id), 'open')
  t.throws(() => announce(world, rebuilt(world)), /SIGNER_NOT_ACTIVE/)
  t.equal(announce(world, world.institution(LOST)), 'OK')

  world.vote(3, id)
  t.equal(world.stateOf(id), 'passed')
  t.throws(() => announce(world, world.institution(LOST)), /SIGNER_NOT_ACTIVE/)
  t.equal(announce(world, rebuilt(world)), 'OK')
  t.equal(world.send(SENDER, 'membership.withdraw', { proposal: id }), 'NOT_PROPOSER')
  world.activate()
  t.has(readMember(world.reader, LOST), {
    governanceKey: signerOf(`governance ${LOST}`).publicKey,
    operatorKey: NEW_OPERATOR.publicKey,
    operatorSealKey: bytes32('rebuilt seal'),
    nodes: [5],
  })
  t.same(world.roster.nodes, [2, 3, 4, 5])
})

t.test('a rebuild that does not pass changes no key, and cannot be sent again', async (t) => {
  const endings = {
    withdrawn: (world, proposal) => world.send(SENDER, 'membership.withdraw', { proposal }),
    rejected: (world, id) => [3, 4].map((voter) => world.vote(voter, id, { vote: 'no' })),
  }
  for (const [state, end] of Object.entries(endings)) {
    const world = new PlanWorld(4)
    const args = rebuildRequest(world, LOST)
    const { id } = propose(world, args)
    world.vote(SENDER, id)
    end(world, id)
    t.equal(world.stateOf(id), state)
    t.equal(announce(world, world.institution(LOST)), 'OK')
    t.equal(propose(world, args, 3).code, 'REQUEST_USED')
    t.equal(propose(world, rebuildRequest(world, LOST), 3).code, 'OK', 'a new request can')
  }
})

t.test('the sender can change no byte of what was signed', async (t) => {
  const world = new PlanWorld(4)
  const bytes = encode(signedRebuild, rebuildRequest(world, LOST, { text: bytes32('text') }))
  const codes = new Set()
  for (let at = 0; at < bytes.length; at += 3) {
    let altered
    try {
      altered = decode(signedRebuild, bytes.with(at, bytes[at] ^ 1))
    } catch (error) {
      if (error instanceof SteleError) continue
      throw error
    }
    codes.add(propose(world, altered).code)
  }
  t.ok(codes.has('BALLOT_INVALID'))
  t.notOk(codes.has('OK'))
  t.equal(propose(world, decode(signedRebuild, bytes)).code, 'OK')
})

t.test('a request counts only on its own terms', async (t) => {
  const world = new PlanWorld(4)
  const { request } = rebuildRequest(world, LOST)
  const signedBy = (key, chain) => ({
    request,
    signature: signerOf(key).sign(rebuildBytes(chain, request)),
  })
  const withKey = (operatorKey) =>
    rebuildRequest(world, LOST, { operator: { ...request.operator, operatorKey } })
  const cases = [
    ['BALLOT_INVALID', signedBy(`governance ${SENDER}`, world.chain)],
    ['BALLOT_INVALID', signedBy(`operator ${LOST}`, world.chain)],
    ['BALLOT_INVALID', signedBy(`governance ${LOST}`, bytes32('another chain'))],
    ['UNTIL_INVALID', rebuildRequest(world, LOST, { until: world.timeMs })],
    ['KEY_TAKEN', withKey(signerOf(`operator ${LOST}`).publicKey)],
    ['KEY_TAKEN', withKey(signerOf(`operator ${SENDER}`).publicKey)],
    ['KEY_TAKEN', withKey(request.replacement.node.transportKey)],
    ['REBUILD_INVALID', rebuildRequest(world, SENDER)],
  ]
  for (const [code, args] of cases) t.equal(propose(world, args).code, code)
  t.equal(propose(new PlanWorld(3)).code, 'REBUILD_INVALID')
})

t.test(
  "the recovery's delay ends only if a quorum and the request have approved that",
  async (t) => {
    const key = bytes32('recovery key')
    for (const approving of [[1, 2, 3], [1, 2], [2, 3], []]) {
      const world = new PlanWorld(4)
      const textOf = (member) =>
        approving.includes(member) ? recoveryApproval(world.chain, LOST, 1, key) : null
      const { id: proposal } = propose(world, rebuildRequest(world, LOST, { text: textOf(LOST) }))
      for (const voter of [2, 3]) world.vote(voter, proposal, { text: textOf(voter) })
      t.equal(world.reader.get(recoveries, LOST), undefined)
      const statement = keyRecoveryBytes(world.chain, LOST, 1, key)
      const signature = signerOf(`governance ${LOST}`).sign(statement)
      world.call(rebuilt(world), 'charts', 'startRecovery', { number: 1, key, signature })
      const { code } = world.call(rebuilt(world), 'charts', 'endRecoveryDelay', { proposal })
      t.equal(code, approving.length === 3 ? 'OK' : 'RECOVERY_NOT_APPROVED', `${approving}`)
    }
  },
)

t.test('a rebuild overtakes a planned change, and any member drops its absent node', async (t) => {
  const world = new PlanWorld(5)
  const departure = world.decide(removal(5), {})
  const { id } = propose(world)
  for (const voter of [2, 3, 4]) world.vote(voter, id)
  t.same([world.stateOf(id), world.plan.proposal], ['passed', departure])
  world.block([], DAY_MS)
  t.equal(world.send(SENDER, 'membership.withdraw', { proposal: id }), 'OK')
  world.activate()
  t.equal(readGovernance(world.reader).change, null)
  t.equal(announce(world, rebuilt(world)), 'OK', 'the new operator key stays')
})

t.test('a request survives the mail, and its fingerprint covers every key', async (t) => {
  const signed = rebuildRequest(new PlanWorld(4), LOST)
  const text = requestText(signed)
  t.same(typedRequest(text.replaceAll(/.{60}/g, '$&\r\n ')), signed)
  for (let length = 0; length < text.length; length += 7)
    t.throws(() => typedRequest(text.slice(0, length)), /the whole request/)

  const { replacement, operator } = signed.request
  const other = bytes32('other')
  const fingerprintWith = (ofNode, ofOperator) =>
    rebuildFingerprint(
      { kind: 'replace', value: { ...replacement, node: { ...replacement.node, ...ofNode } } },
      { ...operator, ...ofOperator },
    )
  const fingerprints = [
    fingerprintWith({}, {}),
    fingerprintWith({ transportKey: other }, {}),
    fingerprintWith({ attestationKey: other }, {}),
    fingerprintWith({ addresses: ['/dns4/thief.example/tcp/8603'] }, {}),
    fingerprintWith({}, { operatorKey: other }),
    fingerprintWith({}, { operatorSealKey: other }),
  ]
  t.equal(new Set(fingerprints).size, fingerprints.length)
})
