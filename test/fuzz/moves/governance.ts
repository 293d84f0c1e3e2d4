// The members' votes: on members and keys, on parameters, on the policy, and on the protocol.
import { readGovernance, readNode } from '../../../contracts/index.ts'
import { recoveries } from '../../../contracts/charts/tables.ts'
import { features } from '../../../contracts/features/tables.ts'
import { versionInForce } from '../../../contracts/policy/in-force.ts'
import { keyRecoveryBytes } from '../../../primitives/calls/charts/charts.ts'
import { changeId, yesBallot } from '../../../primitives/calls/features.ts'
import { ballotBytes } from '../../../primitives/calls/index.ts'
import { rebuildBytes } from '../../../primitives/calls/rebuild.ts'
import { recoveryApproval } from '../../../primitives/calls/recovery-approval.ts'
import {
  DEFAULT_PARAMETERS,
  nodeCertificationBytes,
  PRODUCTION_PARAMETERS,
} from '../../../primitives/genesis.ts'
import { IMPLICIT_POLICIES } from '../../../primitives/policy/policy.ts'
import { NEWEST_PROTOCOL, PROTOCOL_CONTRACT } from '../../../primitives/protocol.ts'
import { SETTINGS } from '../../helpers/worlds/coin-world.ts'
import { DEALT } from '../../helpers/worlds/credential-world.ts'
import { sampleSettings } from '../../helpers/worlds/drug-world.ts'
import { demand } from '../finding.ts'
import { POLICIES } from '../model/reading.ts'
import { DAY, keyOf } from '../scene.ts'
import { custody } from './charts.ts'
import { anyOf, institution, often, patient, recent, U32_MAX, until } from './choices.ts'

export const FEATURE_SETTINGS = {
  credentials: DEALT.settings,
  coin: { ...SETTINGS, purchasesPerMonth: U32_MAX },
  claims: { payers: [3, 4] },
  drugs: sampleSettings('drugs'),
}

export const voters = (s) => s.roster.members.map((member) => s.institution(member))

function certified(governance, member, node, keys) {
  const certification = governance.sign(nodeCertificationBytes({ member, node, ...keys }))
  return { node, ...keys, addresses: [], certification }
}

export function changeOf(s, d, replaced) {
  const { nextMember, nextNode } = readGovernance(s.reader)
  const key = (role) => keyOf(`${role} of step ${s.step}`)
  const nodeKeys = {
    transportKey: key('transport').publicKey,
    attestationKey: key('node').publicKey,
  }
  const governance = key('governance')
  const ownKeys = {
    governanceKey: governance.publicKey,
    operatorKey: key('operator').publicKey,
    operatorSealKey: d.bytes(),
  }
  const { member } = replaced ?? (d.chance(0.6) ? s.custodian(patient(s, d)) : institution(s, d))
  const old =
    s.roster.nodes.find((node) => readNode(s.reader, node).member === member) ?? s.roster.nodes[0]
  const { transportKey, attestationKey } = readNode(s.reader, old)
  const changes = {
    remove: () => ({ member }),
    add: () => ({
      member: nextMember,
      name: `new-${s.step}`,
      ...ownKeys,
      node: certified(governance, nextMember, nextNode, nodeKeys),
    }),
    replace: () => ({
      member,
      old,
      node: certified(s.governanceKey(member), member, nextNode, nodeKeys),
    }),
    rotateNode: () => certified(s.governanceKey(member), member, old, nodeKeys),
    rotateMember: () => ({
      member,
      ...ownKeys,
      certification: certified(governance, member, old, { transportKey, attestationKey })
        .certification,
    }),
    parameters: () => ({
      ...d.of(DEFAULT_PARAMETERS, PRODUCTION_PARAMETERS),
      blockCostMax: d.of(2_500_000, 4_000_000),
    }),
  }
  if (replaced) return { kind: 'replace', value: changes.replace() }
  const kind =
    s.roster.members.length > 2 && d.chance(0.4) ? 'remove' : d.of(...Object.keys(changes).slice(1))
  return { kind, value: changes[kind]() }
}

const proposal = (s, by, change) => ({
  call: 'membership.propose',
  by,
  args: { change, until: s.now + DAY },
  done: ({ id }) => s.add('proposal', { id, by, change }),
})

export function ballot(s, by, id, vote = 'yes', text = null) {
  const content = { proposal: id, vote, reason: 'agreed', text }
  return {
    ballot: content,
    signature: s.governanceKey(by.member).sign(ballotBytes(s.chain, content)),
  }
}

function memberVote(s, by, { id, change }, vote) {
  function done({ events }) {
    if (events.decided?.state === 'passed' && change.kind === 'add')
      s.addInstitution(change.value.member)
  }
  return { call: 'membership.vote', by, args: ballot(s, by, id, vote), done }
}

/** Returns whether the change passed. */
function decide(s, by, change) {
  const { id, code } = s.send(proposal(s, by, change))
  const passes = (voter) =>
    s.send(memberVote(s, voter, { id, change })).events.decided?.state === 'passed'
  return code === 'OK' && voters(s).some(passes)
}

/** Votes for the newest protocol, and runs the empty blocks of the notice. */
export function upgrade(s, d) {
  if (s.facts.protocol === NEWEST_PROTOCOL) return
  const height = s.replicas.height + 110n
  const value = { contract: PROTOCOL_CONTRACT, version: NEWEST_PROTOCOL, height }
  if (!decide(s, d.pick(voters(s)), { kind: 'activate', value })) return
  while (s.replicas.height < height) s.block([])
}

export const membership = {
  'membership.propose': often(0.3, (s, d) => ({
    ...proposal(s, institution(s, d), changeOf(s, d)),
    isExact: true,
  })),
  'membership.vote': (s, d) =>
    memberVote(s, institution(s, d), recent(s, d, 'proposal'), d.of('yes', 'yes', 'no')),
  'membership.withdraw'(s, d) {
    const { id, by } = d.pick(s.all('proposal').slice(-1))
    return { by, args: { proposal: id } }
  },
  'membership.announce': often(0.3, (s, d) => {
    const node = d.of('https://a.example', 'https://b.example:8545', 'https://b.example:0')
    const record = d.of(null, { v: 1, node, portal: d.of(null, node), authorities: [] })
    return { by: institution(s, d), args: { record } }
  }),
  'the members decide a change': (s, d) => decide(s, institution(s, d), changeOf(s, d)),
}

/** Now and then, the request is signed by its sender, or altered after it was signed. */
function rebuild(s, d, lost, text) {
  const by = institution(s, d)
  const operator = {
    operatorKey: keyOf(`operator of step ${s.step}`).publicKey,
    operatorSealKey: d.bytes(),
  }
  const request = { replacement: changeOf(s, d, lost).value, operator, text, until: s.now + DAY }
  const signer = s.governanceKey(d.chance(0.9) ? lost.member : by.member)
  const signature = signer.sign(rebuildBytes(s.chain, request))
  const isAltered = d.chance(0.1)
  if (isAltered) operator.operatorKey = keyOf(`sender of step ${s.step}`).publicKey
  const isForged = isAltered || signer !== s.governanceKey(lost.member)
  return {
    call: 'membership.proposeRebuild',
    by,
    args: { request, signature },
    isExact: true,
    done({ id }) {
      demand(!isForged, 'authority', () => 'a rebuild was proposed without its governance key')
      s.add('proposal', { id, by, change: { kind: 'replace', value: request.replacement } })
    },
  }
}

export const restoring = {
  'membership.proposeRebuild': often(0.3, (s, d) => rebuild(s, d, institution(s, d), null)),
  'the members vote on a rebuild'(s, d) {
    const lost = d.pick(voters(s))
    const oldKey = s.row(lost).signKeys[0].key
    const number = (s.reader.get(recoveries, lost.member)?.number ?? 0) + 1
    const key = d.bytes()
    const text = recoveryApproval(s.chain, lost.member, number, key)
    const { id, code } = s.send(rebuild(s, d, lost, d.chance(0.8) ? text : null))
    for (const by of code === 'OK' ? voters(s) : []) {
      const args = ballot(s, by, id, d.chance(0.9) ? 'yes' : 'no', d.chance(0.9) ? text : null)
      s.send({ call: 'membership.vote', by, args })
    }
    s.send({ call: 'membership.announce', by: lost, args: { record: null }, signKey: oldKey })
    const statement = keyRecoveryBytes(s.chain, lost.member, number, key)
    const signature = s.governanceKey(lost.member).sign(statement)
    s.send({ call: 'charts.startRecovery', by: lost, args: { number, key, signature } })
    s.send({ call: 'charts.endRecoveryDelay', by: lost, args: { proposal: id } })
  },
  'charts.startRecovery': custody['charts.startRecovery'],
  'charts.endRecovery': custody['charts.endRecovery'],
  'the members vote on a restore'(s, d) {
    const by = d.pick(voters(s).filter(({ member }) => s.reader.get(recoveries, member)))
    const { number, key } = s.reader.get(recoveries, by.member)
    const { id } = s.send(proposal(s, by, changeOf(s, d, by)))
    for (const voter of voters(s)) {
      const text = recoveryApproval(s.chain, by.member, number, d.chance(0.9) ? key : d.bytes())
      const args = ballot(s, voter, id, d.chance(0.9) ? 'yes' : 'no', text)
      s.send({ call: 'membership.vote', by: voter, args })
    }
    if (d.chance(0.6)) s.send({ call: 'charts.endRecoveryDelay', by, args: { proposal: id } })
  },
  'charts.endRecoveryDelay': often(2, (s, d) => {
    const { id, by } = recent(s, d, 'proposal')
    return { by, args: { proposal: id } }
  }),
}

function policyProposal(s, d) {
  const by = institution(s, d)
  const attributes = [{ name: 'employment', values: ['staff', 'locum'] }]
  const policy = {
    text: d.of(...Object.keys(POLICIES)),
    implicit: d.of(...IMPLICIT_POLICIES),
    attributes,
  }
  const args = { policy, replaces: versionInForce(s.reader), until: s.now + DAY }
  return { call: 'policy.propose', by, args, done: ({ id }) => s.add('policy', { id, by }) }
}

const policyVote = (s, by, { id, by: proposer }, vote) => ({
  call: 'policy.vote',
  by,
  args: { proposer: proposer.member, ...ballot(s, by, id, vote) },
})

function declared(s, d, args = {}) {
  const account = anyOf(s, d, 'clinician')
  const version = versionInForce(s.reader)
  return { by: s.custodian(account), args: { account: account.id, version, attribute: 0, ...args } }
}

export function featureVote(s, by, kind, on = true, value = FEATURE_SETTINGS[kind]) {
  const revision = (s.reader.get(features, kind)?.revision ?? 0) + 1
  const change = { revision, on, settings: { kind, value } }
  const signature = s.governanceKey(by.member).sign(yesBallot(s.chain, changeId(change)))
  return { call: 'features.vote', by, args: { change, signature } }
}

export const policy = {
  'policy.propose': policyProposal,
  'policy.vote': (s, d) =>
    policyVote(s, institution(s, d), recent(s, d, 'policy'), d.of('yes', 'no')),
  'policy.withdraw'(s, d) {
    const { id, by } = recent(s, d, 'policy')
    return { by, args: { proposal: id } }
  },
  'the members decide a policy'(s, d) {
    const made = s.send(policyProposal(s, d))
    if (made.code === 'OK') voters(s).some((by) => s.send(policyVote(s, by, made)).events.decided)
  },
  'policy.certify': (s, d) => declared(s, d, { value: d.below(2), until: until(s, d) }),
  'policy.decertify': (s, d) => declared(s, d),
  'features.voteOnSwitch': (s, d) => ({
    ...featureVote(s, institution(s, d), 'trailDeletion', d.chance(0.5), { years: 6 }),
    call: 'features.voteOnSwitch',
  }),
  'features.vote': (s, d) =>
    featureVote(s, institution(s, d), d.of(...Object.keys(FEATURE_SETTINGS)), d.chance(0.5)),
}
