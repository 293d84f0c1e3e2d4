// The `policy` contract: proposals, votes, declared attributes and a policy in the genesis.
import t from 'tap'
import { genesisState, readerOf } from '../../contracts/index.ts'
import { parameters, rosterTable } from '../../contracts/membership/tables.ts'
import { policyJudge } from '../../contracts/policy/judge.ts'
import { certified, current, proposals, versions } from '../../contracts/policy/tables.ts'
import { writerOf } from '../../contracts/runtime/table.ts'
import { LICENCES } from '../../primitives/calls/attributes.ts'
import { decode, encode, fromJson, toJson } from '../../primitives/codec.ts'
import {
  chainIdOf,
  checkGenesis,
  DEFAULT_PARAMETERS,
  genesisSchema,
  nodeCertificationBytes,
} from '../../primitives/genesis.ts'
import { parsePolicyFile } from '../../primitives/policy/policy-file.ts'
import { policyKeys } from '../../primitives/policy/policy-keys.ts'
import { bytes32, ContractWorld, signerOf, testGenesis } from '../helpers/contract-world.ts'
import { Scene, TERMS } from '../helpers/dataset-scene.ts'
import { MemoryState } from '../helpers/memory-state.ts'
import { enactIn, proposeIn, voteIn } from '../helpers/worlds/policy.ts'

const ALL = 'permit (principal, action, resource);'
const ICU = `// stele:attribute shift = day, night
// stele:attribute ward = surgery, icu
permit (principal, action, resource) when { principal.ward == Ward::"icu" };`

const newWorld = () => new ContractWorld(4, DEFAULT_PARAMETERS, 2)
const row = (world, table, ...key) => readerOf(world.state).get(table, ...key)
const judge = (world, { account }) =>
  policyJudge(
    { reader: readerOf(world.state), timeMs: world.timeMs, parameters: DEFAULT_PARAMETERS },
    { requester: account, action: 'read', purpose: 'TREAT', emergency: false, custodian: 1 },
  )

t.test('three of four members put a policy in force, and earlier versions stay', async (t) => {
  const world = newWorld()
  const doctor = world.enroll(2, 'clinician', 'doctor')
  const { tx } = proposeIn(world, 2, `// stele:implicit basic-normal\n${ALL}`)
  for (const member of [1, 2]) t.equal(voteIn(world, member, 2, tx).code, 'OK')
  t.equal(voteIn(world, 3, 2, tx, 'no').code, 'OK')
  t.notOk(judge(world, doctor).onAny().allowed)
  t.match(voteIn(world, 4, 2, tx).events, [{ name: 'voted' }, { name: 'decided' }])
  t.match(judge(world, doctor), { version: 1, implicit: 'basic-normal' })
  t.ok(judge(world, doctor).onAny().allowed)
  t.equal(row(world, current).height, world.height)
  enactIn(world, ICU)
  t.notOk(judge(world, doctor).onAny().allowed)
  t.equal(row(world, versions, 1).policy.text, `${ALL}\n`)
  t.strictSame(row(world, versions, 2), row(world, current))
})

t.test("a vote needs the member's governance key, and counts once", async (t) => {
  const world = newWorld()
  const { tx } = proposeIn(world, 1, ALL)
  t.equal(voteIn(world, 2, 1, tx, 'yes', 'operator 2').code, 'BALLOT_INVALID')
  t.equal(voteIn(world, 2, 1, tx, 'yes', 'governance 1').code, 'BALLOT_INVALID')
  t.equal(voteIn(world, 2, 1, bytes32('another')).code, 'POLICY_PROPOSAL_CLOSED')
  t.equal(voteIn(world, 2, 1, tx, 'no').code, 'OK')
  t.equal(voteIn(world, 2, 1, tx).code, 'ALREADY_VOTED')
  voteIn(world, 3, 1, tx, 'no')
  t.equal(row(world, proposals, 1).state, 'rejected')
  t.equal(voteIn(world, 4, 1, tx).code, 'POLICY_PROPOSAL_CLOSED')
  t.equal(row(world, current), undefined)
})

t.test('only active members act, and the vote of one that has left no longer counts', async (t) => {
  const world = newWorld()
  const args = { policy: parsePolicyFile(ALL).policy, replaces: 0, until: world.timeMs + 9000n }
  const clerk = world.enroll(1, 'clinician', 'clerk')
  t.equal(world.call(clerk, 'policy', 'propose', args).code, 'CALLER_NOT_MEMBER')
  const { tx } = proposeIn(world, 1, ALL)
  voteIn(world, 4, 1, tx)
  writerOf(world.state).put(rosterTable, [], { ...row(world, rosterTable), members: [1, 2, 3] })
  t.equal(proposeIn(world, 4, ALL).code, 'CALLER_NOT_MEMBER')
  voteIn(world, 1, 1, tx)
  t.equal(row(world, proposals, 1).state, 'open')
  t.strictSame(row(world, proposals, 1).yes, [1])
})

t.test('a proposal ends when it expires, is withdrawn, or another one passes', async (t) => {
  const world = newWorld()
  const withdraw = (member, proposal) =>
    world.call(world.institution(member), 'policy', 'withdraw', { proposal }).code
  t.equal(proposeIn(world, 2, ALL, { until: world.timeMs }).code, 'UNTIL_INVALID')
  t.equal(
    proposeIn(world, 2, ALL, { until: world.timeMs + 31n * 86_400_000n }).code,
    'UNTIL_INVALID',
  )
  const expired = proposeIn(world, 2, ALL).tx
  t.equal(proposeIn(world, 2, ICU).code, 'POLICY_PROPOSAL_OPEN')
  world.block([], 60_000n)
  t.equal(voteIn(world, 1, 2, expired).code, 'POLICY_PROPOSAL_CLOSED')
  const withdrawn = proposeIn(world, 2, ALL).tx
  t.equal(
    voteIn(world, 1, 2, expired).code,
    'POLICY_PROPOSAL_CLOSED',
    'its ballot fits no later one',
  )
  t.strictSame([withdraw(3, withdrawn), withdraw(2, withdrawn)], ['POLICY_PROPOSAL_CLOSED', 'OK'])
  t.equal(voteIn(world, 1, 2, withdrawn).code, 'POLICY_PROPOSAL_CLOSED')
  const superseded = proposeIn(world, 2, ALL).tx
  enactIn(world, ICU)
  t.equal(voteIn(world, 1, 2, superseded).code, 'POLICY_PROPOSAL_CLOSED')
  t.equal(proposeIn(world, 2, ALL, { replaces: 0 }).code, 'POLICY_REPLACED')
  t.equal(proposeIn(world, 2, ALL).code, 'OK')
})

t.test('the contract refuses what a client with no checks could send', async (t) => {
  const world = newWorld()
  const send = (changes) =>
    proposeIn(world, 1, ALL, {
      policy: { text: ALL, implicit: 'deny', attributes: [], ...changes },
    })
  const when = (condition) => ALL.replace(';', ` when { ${condition} };`)
  for (const text of [
    '',
    `${ALL} // Ana Lima`,
    when('"Ana Lima" == "x"'),
    when('true &&'),
    when(`${'('.repeat(15_000)}true${')'.repeat(15_000)}`),
    when(`1${'+1'.repeat(2500)} > 0`),
    ALL.repeat(129),
  ]) {
    t.equal(send({ text }).code, 'POLICY_MALFORMED', text.slice(0, 60))
  }
  t.equal(send({ attributes: [{ name: 'role', values: ['physician'] }] }).code, 'POLICY_MALFORMED')
  const largest = send({ text: when(`[${'1,'.repeat(2990)}1].isEmpty()`).padEnd(32_768) })
  t.equal(largest.code, 'OK')
  t.ok(largest.cost < 1_000_000)
})

t.test('the enrolling institution certifies and decertifies declared attributes', async (t) => {
  const world = newWorld()
  const nurse = world.enroll(2, 'clinician', 'nurse')
  const ward = { account: nurse.account, version: 1, attribute: 1 }
  const certify = (changes = {}, actor = world.institution(2)) =>
    world.call(actor, 'policy', 'certify', {
      ...ward,
      value: 1,
      until: world.timeMs + 100n,
      ...changes,
    }).code
  const decertify = (member) =>
    world.call(world.institution(member), 'policy', 'decertify', ward).code
  const admitted = () => judge(world, nurse).onAny().allowed
  t.equal(certify(), 'POLICY_REPLACED')
  enactIn(world, ICU)
  t.equal(certify({}, world.institution(1)), 'CERTIFIER_NOT_ENROLLER')
  t.equal(certify({}, nurse), 'CERTIFIER_NOT_ENROLLER')
  t.equal(certify({ account: bytes32('nobody') }), 'ACCOUNT_NOT_FOUND')
  t.equal(certify({ value: 2 }), 'ATTRIBUTE_VALUE_UNKNOWN')
  t.equal(certify({ attribute: 2 }), 'ATTRIBUTE_VALUE_UNKNOWN')
  t.equal(certify({ until: world.timeMs }), 'UNTIL_PASSED')
  t.strictSame([certify({ value: 0 }), admitted()], ['OK', false])
  t.strictSame([certify(), certify({ attribute: 0 }), admitted()], ['OK', 'OK', true])
  t.strictSame([decertify(1), admitted()], ['CERTIFIER_NOT_ENROLLER', true])
  t.strictSame([decertify(2), admitted(), decertify(2)], ['OK', false, 'ATTRIBUTE_NOT_FOUND'])

  certify()
  enactIn(world, ICU.replace(/.*shift.*/, '').replace('surgery, icu', 'icu'))
  t.ok(admitted(), 'a certification outlives a change of positions')
  t.equal(certify({ version: 2, attribute: 0, value: 0 }), 'OK')
  t.strictSame(
    row(world, certified, nurse.account).map(({ name }) => name),
    ['ward'],
  )
  world.block([], 100n)
  t.notOk(admitted(), 'until it expires')
})

t.test('under protocol 2 the policy decides requests for data sets', async (t) => {
  const decisionWhenLapsed = (world) => {
    const scene = new Scene(4, TERMS, world)
    t.equal(scene.decision(), 'permit')
    world.certify(2, scene.researcher.account, 'licence', LICENCES.lapsed)
    return scene.decision()
  }
  t.equal(decisionWhenLapsed(new ContractWorld()), 'permit')
  t.equal(decisionWhenLapsed(newWorld()), 'deny')

  const scene = new Scene(4, TERMS, newWorld())
  const rule = (custodian) => `permit (principal, action == Action::"export", resource)
    when { resource.class == Class::"research" && resource.custodian == ${custodian} };`
  enactIn(scene.world, rule(1))
  const earlier = scene.request()
  t.equal(scene.decision(), 'permit')
  enactIn(scene.world, rule(2))
  t.equal(scene.decision(), 'deny')
  t.equal(scene.select(1, earlier.id), 'REQUEST_NOT_OPEN')
})

t.test('protocol 1 has no policy contract', async (t) => {
  t.equal(proposeIn(new ContractWorld(), 1, ALL).code, 'CONTRACT_UNKNOWN')
})

t.test('a genesis may hold a policy', async (t) => {
  const plain = { ...testGenesis(1), v: 2 }
  const [
    {
      member,
      nodes: [node],
    },
  ] = plain.members
  const { transportKey, attestationKey } = node
  node.certification = signerOf('governance 1').sign(
    nodeCertificationBytes({ member, node: 1, transportKey, attestationKey }),
  )
  const { policy } = parsePolicyFile(ICU)
  const full = { ...plain, policy }
  for (const genesis of [plain, full]) {
    checkGenesis(genesis)
    t.strictSame(decode(genesisSchema, encode(genesisSchema, genesis)), genesis)
    t.strictSame(fromJson(genesisSchema, toJson(genesisSchema, genesis)), genesis)
  }
  t.notSame(chainIdOf(full), chainIdOf(plain))
  t.throws(() => encode(genesisSchema, { ...plain, policy: null }), { code: 'CODEC_VALUE_INVALID' })
  const state = new MemoryState()
  genesisState(state, full)
  t.strictSame(readerOf(state).get(versions, 1), { version: 1, height: 0n, policy })

  const withText = (text) => ({ ...full, policy: { ...policy, text } })
  t.throws(() => checkGenesis({ ...full, v: 1 }), { code: 'GENESIS_INVALID' })
  t.throws(() => checkGenesis(withText('// a note')), { code: 'GENESIS_INVALID' })
  t.throws(() => genesisState(new MemoryState(), withText('permit (a);')), {
    code: 'GENESIS_STATE_INVALID',
  })
})

t.test('clients compute the keys of the tables', async (t) => {
  const account = bytes32('account')
  t.strictSame(
    [
      policyKeys.parameters,
      policyKeys.current,
      policyKeys.version(7),
      policyKeys.certified(account),
      policyKeys.proposal(3),
    ],
    [
      parameters.keyOf(),
      current.keyOf(),
      versions.keyOf(7),
      certified.keyOf(account),
      proposals.keyOf(3),
    ],
  )
})
